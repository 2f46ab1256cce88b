#!/usr/bin/env bash
# Builds and runs the soak: generated programs on real processes, amid faults and rolling upgrades. Linux only.
#
#   sim/soak.sh [OPTIONS]                 starts on an earlier release, upgrades to this checkout, rolls back, and so on
#   sim/soak.sh --no-upgrades [OPTIONS]   runs only this checkout
#   sim/soak.sh --survivor [OPTIONS]      the same, but never stops the first node, so that a slow leak shows
#   sim/soak.sh --mutant NAME [OPTIONS]   runs only this checkout with sim/mutants/NAME.mutant planted, which should fail
#
# It runs copies of the builds, so you can build again or start another soak meanwhile.
set -euo pipefail
release=f54430f5
root=$(cd "$(dirname "$0")/.." && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/divvy-tests
output=bin/Release/net11.0
node=Divvy.Programs.Node

reject() { echo "soak.sh: $1" >&2; exit 2; }

# Compiler servers outlive the build, and must not inherit the lock.
build() {
  echo "Building $1" >&2
  dotnet build "$@" -c Release -p:RunAnalyzers=false --nologo -v quiet >"$copies/build.log" 9>&- || { cat "$copies/build.log" >&2; exit 2; }
}

# precompile SOURCES COPY: gives a copy the libraries that the packages ship. Otherwise, nodes that restart every minute
# spend most of their time compiling.
precompile() {
  echo "Precompiling $1" >&2
  RunAnalyzers=false "$1/eng/pack.sh" "$copies/packages" >"$copies/build.log" 9>&- || { cat "$copies/build.log" >&2; exit 2; }
  "$1/eng/use-precompiled.sh" "$2"
}

# Compiles this checkout's interpreter with the release's libraries and generator, which stay in the cache.
build_release() {
  local sources=$cache/sources-$release
  if [ ! -d "$sources" ]; then
    git -C "$root" cat-file -e "$release" 2>/dev/null || reject "This clone lacks commit $release: fetch its history, or pass --no-upgrades."
    "$root/eng/extract-release.sh" "$release" "$sources.partial"
    mv "$sources.partial" "$sources"
  fi
  rm -rf "$sources/sim"
  tar -c -C "$root" --exclude=bin --exclude=obj sim | tar -x -C "$sources"
  build "$sources/sim/$node" -p:SourceRevisionId=$release -p:IsFormerRelease=true
  cp -R "$sources/sim/$node"/bin/Release/net* "$copies/previous"
  SourceRevisionId=$release precompile "$sources" "$copies/previous"
  options+=(--previous "$copies/previous/$node")
}

build_mutant() {
  local sources
  build "$root/sim/Divvy.Simulation"
  sources=$(cd "$root" && "sim/Divvy.Simulation/$output/divvy-sim" mutants "$mutant" --plant)
  build "$sources/sim/$node" -p:SourceRevisionId=mutant
  cp -R "$sources/sim/$node/$output" "$copies/mutant"
  options+=(--node "$copies/mutant/$node")
}

upgrades=true
mutant=
options=()
while [ $# -gt 0 ]; do
  case $1 in
    --no-upgrades) upgrades=false ;;
    --mutant)
      mutant=${2:-}
      [ -f "$root/sim/mutants/$mutant.mutant" ] || reject "There is no mutant '$mutant' in sim/mutants."
      upgrades=false
      shift ;;
    --previous | --survivor) upgrades=false; options+=("$1") ;;
    -h | --help) sed -n '2,9s/^# \?//p' "$0"; upgrades=false; options+=("$1") ;;
    *) options+=("$1") ;;
  esac
  shift
done

copies=$(mktemp -d -t divvy-soak-builds-XXXXXX)
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$copies"' EXIT
mkdir -p "$cache"
{
  flock 9
  build "$root/test/Divvy.Soak"
  cp -R "$root/test/Divvy.Soak/$output" "$copies/current"
  precompile "$root" "$copies/current"
  if $upgrades; then build_release; fi
  if [ -n "$mutant" ]; then build_mutant; fi
} 9>"$cache/soak.lock"

# Nodes that restart every minute would spend much of their time on optimizing code. 2000 is hexadecimal.
export DOTNET_TC_CallCountThreshold=2000 DOTNET_EnableWriteXorExecute=0
# In a session of its own, Ctrl+C does not reach the nodes and PostgreSQL. The trap tells the soak, which stops them.
setsid "$copies/current/Divvy.Soak" "${options[@]}" &
wait $!
