#!/usr/bin/env bash
# Builds every package into a directory, and fails if one is incompatible with the same package of the last release.
#
#   eng/validate-packages.sh DIRECTORY
#
# The last release is built from its commit, unless BASELINE names a directory with its packages.
set -eu
[ $# -eq 1 ] || { sed -n '2,6s/^# \{0,1\}//p' "$0"; exit 2; }
root=$(cd "$(dirname "$0")/.." && pwd)
version=0.4.0 commit=f54430f5

if [ -z "${BASELINE:-}" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  "$root/eng/extract-release.sh" "$commit" "$work"
  BASELINE=$work/packages
  "$work/eng/pack.sh" "$BASELINE" >/dev/null
fi
[ -f "$BASELINE/Divvy.Sdk.$version.nupkg" ] || { echo "$BASELINE does not have the packages of $version" >&2; exit 1; }

# Directory.Build.props turns on the SDK's package validation for these two properties.
BaselinePackages=$(cd "$BASELINE" && pwd) BaselineVersion=$version "$root/eng/pack.sh" "$1"
