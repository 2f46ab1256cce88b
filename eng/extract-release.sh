#!/usr/bin/env bash
# Writes the sources of an earlier commit into a directory, where they build with this checkout's SDK.
#
#   eng/extract-release.sh COMMIT DIRECTORY
#
# The commit keeps its target framework and its libraries. Its programs run on that framework's runtime if it is
# installed, and otherwise on a newer one.
set -euo pipefail
[ $# -eq 2 ] || { sed -n '2,7s/^# \{0,1\}//p' "$0"; exit 2; }
root=$(cd "$(dirname "$0")/.." && pwd)
mkdir -p "$2"
git -C "$root" archive "$1" | tar -x -C "$2"
cp "$root/global.json" "$2"
# The commit precompiles its libraries against the SDK's runtime, which must be that of its own framework.
for targets in "$2"/eng/Precompile*.targets; do
  [ ! -f "$targets" ] || sed -i.old 's/$(BundledNETCoreAppPackageVersion)/$(TargetFramework.Substring(3)).0/g' "$targets"
done
# A newer SDK has warnings that the commit could not know.
cat >"$2/Directory.Build.targets" <<'TARGETS'
<Project>
  <PropertyGroup>
    <RollForward>Major</RollForward>
    <TreatWarningsAsErrors>false</TreatWarningsAsErrors>
  </PropertyGroup>
</Project>
TARGETS
