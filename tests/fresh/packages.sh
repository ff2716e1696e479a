#!/usr/bin/env bash
# The life of the Debian packages in /tmp, from installation to purge. run.sh runs this inside an empty root.
set -Eeuo pipefail
trap 'echo "fresh: line $LINENO failed: $BASH_COMMAND" >&2' ERR
export DEBIAN_FRONTEND=noninteractive

step() { echo "fresh: $*" >&2; }
apt_quietly() { apt-get -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "$@" >/dev/null; }
checksums() { find /var/lib/millrace /etc/millrace -type f -exec sha256sum {} + | sort; }
eventually() {
  for _ in $(seq 240); do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 0.5
  done
  cat /tmp/node.log >&2
  "$@"
}
# No systemd runs in a chroot: this starts the unit's command as the unit's user, with systemd's search path.
start_node() {
  local command
  read -ra command < <(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/millrace.service)
  env -i -C /var/lib/millrace PATH=/usr/local/bin:/usr/bin \
    setpriv --reuid millrace --regid millrace --clear-groups --no-new-privs "${command[@]}" >>/tmp/node.log 2>&1 &
  node=$!
  eventually millrace client list
}
stop_node() { kill "$node" && wait "$node"; }

step "install millrace and run the demo without a compiler"
apt_quietly update
apt_quietly install /tmp/millrace_*.deb
test -z "$(command -v cc c++ gcc clang || true)"
millrace demo --once
test -x /usr/share/millrace/endpoints/mqtt.sh
test -f /usr/share/millrace/monitoring/alerts.yml

step "init, and run as the service user"
millrace init --address "127.84.$((RANDOM % 250)).1"
# shellcheck disable=SC1091
. /etc/millrace/operator.env
test "$(stat -c '%U %a' /etc/millrace/operator.env)" = "root 600"
start_node
eventually millrace kind plant commission hamburg/hamburg region=eu time_zone=Europe/Berlin
stop_node

step "purge keeps data and keys"
before="$(checksums)"
apt_quietly purge millrace
test ! -e /usr/bin/millrace
test "$before" = "$(checksums)"

step "install millrace-dev and build a kind and a connector"
apt_quietly install /tmp/millrace_*.deb /tmp/millrace-dev_*.deb
mkdir tools && cd tools
SECONDS=0
millrace new kind tool
millrace new connector acme
cmake -B build >/dev/null
cmake --build build
ctest --test-dir build
step "both were built and tested in $SECONDS s on one core"

step "run the kind on the kept data"
cmake --install build --strip
start_node
register_tool() { millrace cluster upgrade --finish --reason tools && millrace tool register hamburg/T-1 name=Drill; }
eventually register_tool
millrace tool get hamburg/T-1 | grep Drill
stop_node
