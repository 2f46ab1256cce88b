#!/usr/bin/env bash
# Replaces Divvy's libraries in build outputs with the ReadyToRun copies that eng/pack.sh has compiled for this platform.
# The tests then run the code that the packages ship, and their many short-lived processes compile much less.
#
#   eng/use-precompiled.sh DIRECTORY ...
#
# The next build restores the portable libraries.
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
case "$(uname -sm)" in
  "Linux x86_64") platform=linux-x64 ;;
  "Linux aarch64") platform=linux-arm64 ;;
  *) exit 0 ;;
esac
for library in "$root"/src/*/obj/Release/net11.0/precompiled/"$platform"/*.dll; do
  for directory in "$@"; do
    copy=$directory/${library##*/}
    if [ -f "$copy" ]; then cp "$library" "$copy"; fi
  done
done
