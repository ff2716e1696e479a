#!/usr/bin/env bash
# Runs the README's two commands in an empty Debian root, as a stranger would: nothing but the clone and git is there.
# Usage (as root): tests/fresh/run.sh [package|git] [SUITE]    SUITE: bookworm (default) or trixie. KEEP=1 keeps the root;
# package: runs packages.sh on the files in MILLRACE_PACKAGES (build/packages); SUITE defaults to this machine's.
# git: builds and installs a clone, deletes the clone and runs the demo. FETCH_CONTENT=1 then builds it all again with a kind.
# BASE_ROOT=DIR copies an empty root made earlier;
# SHARED_CCACHE=DIR lends the root a compiler cache, which saves minutes and changes nothing else.
set -euo pipefail
check=readme suite=bookworm
case "${1:-}" in package | git) check="$1"; shift ;; esac
[ "$check" != package ] || suite="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"
suite="${1:-$suite}"
here="$(cd "$(dirname "$0")/../.." && pwd)"
[ "$(id -u)" = 0 ] || { echo "fresh: needs root (it makes a root file system and mounts into it)" >&2; exit 1; }
[ -n "${BASE_ROOT:-}" ] || command -v mmdebstrap >/dev/null || { apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends mmdebstrap >/dev/null; }

root="$(mktemp -d /var/tmp/millrace-fresh.XXXXXX)"
# What still runs inside is ended, and mounts go before files, so that nothing of this machine is deleted.
clean() {
  set +e
  for p in /proc/[0-9]*; do
    [ "$(readlink "$p/root" 2>/dev/null)" = "$root" ] && kill -9 "${p#/proc/}" 2>/dev/null
  done
  umount -R -l "$root/dev" 2>/dev/null; umount -l "$root/proc" "$root/root/.cache/ccache" 2>/dev/null
  [ -n "${KEEP:-}" ] && { echo "fresh: kept $root" >&2; return; }
  mountpoint -q "$root/root/.cache/ccache" || mountpoint -q "$root/proc" || mountpoint -q "$root/dev" || rm -rf --one-file-system "$root"
}
trap clean EXIT

echo "fresh: $suite root in $root" >&2
if [ -n "${BASE_ROOT:-}" ]; then
  cp -a "$BASE_ROOT/." "$root"
else
  mmdebstrap --quiet --variant=minbase "$suite" "$root" http://deb.debian.org/debian
fi
chmod 755 "$root"
cp /etc/resolv.conf "$root/etc/resolv.conf"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev" 2>/dev/null || mount --bind /dev "$root/dev"
mount --make-rslave "$root/dev" 2>/dev/null || true

if [ -n "${SHARED_CCACHE:-}" ]; then
  mkdir -p "$root/root/.cache/ccache"
  mount --bind "$SHARED_CCACHE" "$root/root/.cache/ccache"
fi

# Behind a TLS proxy, npm in the root needs the certificates that it has on this machine.
trust=()
if [ -n "${NODE_EXTRA_CA_CERTS:-}" ]; then
  cp "$NODE_EXTRA_CA_CERTS" "$root/etc/npm-ca.crt"
  trust=(NODE_EXTRA_CA_CERTS=/etc/npm-ca.crt)
fi

inside() { env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "${trust[@]}" chroot "$root" bash -c "cd $workdir && $1"; }
workdir=/root
if [ "$check" = package ]; then
  cp "${MILLRACE_PACKAGES:-$here/build/packages}"/millrace*.deb "$here/tests/fresh/packages.sh" "$root/tmp/"
  inside "bash /tmp/packages.sh"
  echo "fresh: the packages pass on an empty $suite" >&2
  exit
fi

git clone --quiet --bare --no-local "$here" "$root/srv/millrace.git"
inside "apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends ca-certificates git >/dev/null"
inside "git clone --quiet file:///srv/millrace.git"
if [ "$check" = git ]; then
  inside "cd millrace && ./mill build && cmake --install build/release --strip >/dev/null"
  inside "rm -rf millrace && /usr/local/bin/millrace demo --once"
  if [ -n "${FETCH_CONTENT:-}" ]; then
    inside "/usr/local/bin/millrace new kind tool --git file:///srv/millrace.git --git-tag $(git -C "$here" rev-parse HEAD)"
    inside "cmake -B build -G Ninja && cmake --build build -j $(nproc) && ctest --test-dir build && build/millrace demo --once"
  fi
  echo "fresh: an install built from a git URL passes on an empty $suite" >&2
  exit
fi
workdir=/root/millrace
for command in "./mill demo --once" "./mill test"; do
  echo "fresh: $command" >&2
  TIMEFORMAT="fresh: $command took %0R s, with %0U s of user and %0S s of system CPU time"
  time inside "$command"
done
echo "fresh: both commands pass on an empty $suite" >&2
