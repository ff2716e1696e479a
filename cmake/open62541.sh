#!/usr/bin/env bash
# Unpacks Debian 13's open62541 packages into DIR, for a system that has none (Debian 12).
# apt verifies them against Debian's archive key, with package lists of its own. Nothing is installed.
# Usage: open62541.sh DIR
set -euo pipefail
target="$1"
work="$(mktemp -d)"
trap 'rm -rf "$work" "$target.partial"' EXIT
# The first enabled Debian mirror. Other vendors' repositories may end in /debian too, but not with this component.
# shellcheck disable=SC2016
mirror="$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Component: main' | grep -m 1 '/debian/$' || true)"
mkdir -p "$work/lists/partial" "$work/cache" "$work/none" "$target.partial"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} trixie main" >"$work/sources.list"
private_apt() {
  timeout 180 apt-get -qq -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts="$work/none" \
    -o Dir::Etc::PreferencesParts="$work/none" -o Dir::State::Lists="$work/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="$work/cache" \
    -o Acquire::Languages=none -o Acquire::Retries=1 -o APT::Sandbox::User="$(id -un)" "$@"
}
private_apt --error-on=any update
(cd "$work" && private_apt download libopen62541-1.4 libopen62541-1.4-dev libmbedcrypto16 libmbedx509-7)
for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$target.partial"; done
rm -rf "$target"
mv "$target.partial" "$target"
