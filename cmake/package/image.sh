#!/usr/bin/env bash
# Builds an OCI archive from the Debian package, without a base image from a registry. Needs root.
# Usage: image.sh PACKAGE ARCHIVE
set -euo pipefail
package="$(realpath "$1")" archive="$(realpath -m "$2")"
version="$(dpkg-deb --field "$package" Version)"
# The package depends on the libraries of the Debian release that built it.
suite="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"

work="$(mktemp -d /var/tmp/millrace-image.XXXXXX)"
trap 'rm -rf --one-file-system "$work"' EXIT
chmod 755 "$work"  # apt reads the package as an unprivileged user
mkdir "$work/context"
install -m 644 "$package" "$work/millrace.deb"

# The user exists before the package is installed, so that its number is the same in every image.
# shellcheck disable=SC2016
mmdebstrap --quiet --variant=essential --include=passwd --include="$work/millrace.deb" --hook-dir=/usr/share/mmdebstrap/hooks/file-mirror-automount \
  --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  --essential-hook='echo "millrace:x:8480:" >>"$1/etc/group"' \
  --essential-hook='echo "millrace:*:8480:8480:Millrace node:/var/lib/millrace:/usr/sbin/nologin" >>"$1/etc/passwd"' \
  --customize-hook='install -d -o 8480 -g 8480 "$1/etc/millrace"' \
  --customize-hook='rm -f "$1/etc/hostname" "$1/etc/resolv.conf"' \
  "$suite" "$work/context/root.tar"

# Storage of its own leaves the machine's images alone. vfs and chroot also work inside a container.
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }
buildah bud --quiet --isolation chroot --build-arg "VERSION=$version" --file "$(dirname "$0")/Containerfile" --tag millrace "$work/context" >/dev/null
buildah push --quiet millrace "oci-archive:$work/image.tar:localhost/millrace:$version"
install -m 644 "$work/image.tar" "$archive"
