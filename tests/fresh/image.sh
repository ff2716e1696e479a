#!/usr/bin/env bash
# Runs the demo and a node from the OCI archive, with the user, entry point and volumes that the image declares. Needs root.
# Usage: image.sh ARCHIVE
set -Eeuo pipefail
# In a process namespace of its own, `stop` cannot reach the machine's own containers.
[ $$ = 1 ] || exec unshare --pid --fork --kill-child --mount-proc "$0" "$@"
trap 'echo "fresh: line $LINENO failed: $BASH_COMMAND" >&2' ERR
work="$(mktemp -d /var/tmp/millrace-image.XXXXXX)"
# buildah forwards no signals, so this finds the program by its name.
stop() { pkill -TERM --oldest --exact millrace && wait $!; }
trap 'rm -rf --one-file-system "$work"' EXIT

step() { echo "fresh: $*" >&2; }
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }
declared() { buildah inspect --format "{{range .OCIv1.Config.$1}}{{.}} {{end}}" "$container"; }
create_container() {
  container="$(buildah from --quiet "oci-archive:$1")"
  test "$(buildah inspect --format '{{.OCIv1.Config.Volumes}}' "$container")" = 'map[/etc/millrace:{} /var/lib/millrace:{}]'
  # For a declared volume, buildah 1.28 mounts either its own folder or the one in --volume, at random.
  buildah config --volume /etc/millrace- --volume /var/lib/millrace- "$container"
}
inside() {
  buildah run --isolation chroot --volume "$work/etc:/etc/millrace" --volume "$work/data:/var/lib/millrace" "$container" -- "$@"
}
as_operator() { inside sh -c '. /etc/millrace/operator.env && exec millrace "$@"' - "$@"; }
eventually() {
  for _ in $(seq 240); do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 0.5
  done
  cat "$work/log" >&2
  "$@"
}

create_container "$1"
# A container engine fills a new volume from the image, with its owner.
root="$(buildah mount "$container")"
cp -a "$root/etc/millrace" "$work/etc"
cp -a "$root/var/lib/millrace" "$work/data"
test "$(inside id -u)" = 8480

step "the demo, once"
inside millrace demo --once

step "the default command serves the console, and accepts only its random token"
read -ra default <<<"$(declared Entrypoint) $(declared Cmd)"
inside "${default[@]}" >"$work/log" 2>&1 &
eventually grep -q 'Open the console' "$work/log"
status_with() { curl -s -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $1" http://127.0.0.2:8480/v1/plants; }
test "$(status_with "$(sed -n 's/.*Open the console.*#token=//p' "$work/log")")" = 200
test "$(status_with dev-console)" = 401
stop

step "a node keeps its data in the volume"
inside millrace init --address "127.84.$((RANDOM % 250)).1"
inside millrace node --config /etc/millrace/node.toml >"$work/log" 2>&1 &
eventually as_operator kind plant commission hamburg/hamburg region=eu time_zone=Europe/Berlin
stop
buildah rm "$container" >/dev/null
create_container "$1"
inside millrace node --config /etc/millrace/node.toml >"$work/log" 2>&1 &
eventually as_operator kind plant get hamburg/hamburg
stop
step "the image passes"
