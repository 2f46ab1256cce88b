#!/usr/bin/env bash
# Runs the tests against the real peers, installing what is missing where it can, and says loudly what was skipped.
#
#   ./test.sh            the fast tests, the simulator's seeds, the five systems, and entities on each engine
#   ./test.sh --all      also analyzers and all slow tests: packages, browsers, Wine, proxies, upgrades (what CI runs)
#   ./test.sh --long     the same, and the longest tests at full length: before a release
#   ./test.sh --quick    only the fast tests, and installs nothing: for daily use
#   ./test.sh NAME ...   only the test projects whose name contains one of the words; all their tests, unless --quick
#   ./test.sh --no-skips with any of these: a skipped test fails the run, as in the hosted workflow
#
# Ends with "N passed, N failed, N skipped" alone on a line; exits 1 when a test failed or a project did not run.
set -u
cd "$(dirname "$0")" || exit 1

quick=false all=false long=false no_skips=false
words=()
for argument in "$@"; do
  case "$argument" in
    --quick) quick=true ;;
    --all) all=true ;;
    --long) all=true long=true ;;
    --no-skips) no_skips=true ;;
    -h|--help) sed -n '2,11s/^# \{0,1\}//p' "$0"; exit 0 ;;
    -*) echo "test.sh: unknown option $argument (try --help)" >&2; exit 2 ;;
    *) words+=("$argument") ;;
  esac
done
$quick && $all && { echo "test.sh: --quick excludes --all and --long" >&2; exit 2; }
$quick || [ ${#words[@]} -eq 0 ] || all=true

command -v dotnet >/dev/null || { echo "test.sh: the .NET 11 SDK is missing: install it and put dotnet on PATH" >&2; exit 1; }
if $all; then eng/install-peers.sh; elif ! $quick; then eng/install-peers.sh --essential; fi

export AWS_EC2_METADATA_DISABLED=true DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
# The compiler and the tests run briefly and share the cores: instrumented code and spinning threads only cost them time.
export DOTNET_TieredPGO=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
results=artifacts/test-results
rm -rf "$results" && mkdir -p "$results"

names=()
for project in test/*.Tests; do
  # The tests of packaging need every sample built, which the default run saves.
  if ! $all && ! $quick && [ "$project" = test/Divvy.Packages.Tests ]; then continue; fi
  for word in "${words[@]:-}"; do
    case "${project#test/}" in *"$word"*) names+=("${project#test/}"); break ;; esac
  done
done
[ ${#names[@]} -gt 0 ] || { echo "test.sh: no project in test/ has ${words[*]} in its name" >&2; exit 2; }
is_chosen() { [[ " ${names[*]} " == *" $1 "* ]]; }

echo "== build"
solution=Divvy.slnx
if ! $all || [ ${#words[@]} -gt 0 ]; then
  solution=artifacts/tests.slnf
  projects=$(for name in "${names[@]}"; do printf '"test/%s/%s.csproj",' "$name" "$name"; done)
  echo "{\"solution\":{\"path\":\"../Divvy.slnx\",\"projects\":[${projects%,}]}}" >"$solution"
fi
# Analyzers take much of the time of a build. What the tests pack is built in the same way.
# The other builds, like that of ./divvy, also leave out the commit's hash, so that a commit does not compile everything again.
if $all; then export EnforceCodeStyleInBuild=true; else export RunAnalyzers=false EnableSourceControlManagerQueries=false; fi
. eng/progress.sh
# The compiler is precompiled. Optimizing one of its methods pays only after thousands of calls (1000 is hexadecimal).
DOTNET_TC_CallCountThreshold=1000 DOTNET_EnableWriteXorExecute=0 with_progress "   building," "$results/build.log" \
  dotnet build "$solution" -c Release -v minimal --nologo -clp:NoSummary -p:ShouldUnsetParentConfigurationAndPlatform=false \
  || { grep -vE ' -> |^ +Restored ' "$results/build.log"; echo "test.sh: the build failed"; echo "0 passed, 1 failed, 0 skipped"; exit 1; }
echo "   built after $SECONDS s"

filter='Category!=Manual'
if $quick; then filter+='&Category!=Slow'; elif ! $all; then filter+='&(Category!=Slow|Category=Essential)'; fi
if $long; then export DIVVY_LONG=1; else filter+='&Category!=Long'; fi
# The tests compile much code that runs only for seconds. So they do not map each page of it twice, and optimize a method
# after 1,024 calls (hexadecimal 400) instead of 30. A long run keeps the runtime's defaults.
$long || export DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCountThreshold=400
# run NAME [COMMAND...]: runs the tests of one project, through the command if there is one.
# NAME.Alone stands for those of its tests that need the machine for themselves.
run() {
  local name=$1 project=${1%.Alone} began=$SECONDS part= hang_timeout=20m TIMEFORMAT='%0U + %0S'
  shift
  # A project that only computes gets little time while the others keep the processors busy.
  if only_computes "$name"; then hang_timeout=60m; fi
  if $long; then hang_timeout=180m; fi
  if [ "$name" != "$project" ]; then part='&Category=Alone'; elif $all; then part='&Category!=Alone'; fi
  # These start hundreds of processes, which then optimize a method only after 8,192 calls (hexadecimal 2000).
  case "$name" in Divvy.Cli.Tests|Divvy.Packages.Tests) set -- env DOTNET_TC_CallCountThreshold=2000 "$@" ;; esac
  { time "$@" dotnet test "test/$project/bin/Release/net11.0/$project.dll" --nologo --logger "trx;LogFileName=$name.trx" \
    --results-directory "$results" --blame-hang-timeout "$hang_timeout" --blame-hang-dump-type none --filter "$filter$part" \
    >"$results/$name.log" 2>&1; } 2>"$results/$name.processor"
  echo $? >"$results/$name.code"
  echo $((SECONDS - began)) >"$results/$name.seconds"
  echo "   $name ended after $SECONDS s"
}

# Packs once for the package tests. The other tests use the packages' precompiled libraries too.
pack() {
  export DIVVY_TEST_FEED=$PWD/$results/feed DIVVY_TEST_COMMAND=$PWD/$results/command
  eng/pack.sh "$DIVVY_TEST_FEED" >"$results/pack.log" 2>&1 || { cat "$results/pack.log"; return 1; }
  cp -R src/Divvy.Cli/bin/Release/net11.0 "$DIVVY_TEST_COMMAND"
  local outputs=("$DIVVY_TEST_COMMAND" {samples/*,test/Divvy.{Deadly,Faulty},sim/Divvy.Programs.Node}/bin/Release/net11.0)
  for name in "${names[@]}"; do only_computes "$name" || outputs+=("test/$name/bin/Release/net11.0"); done
  eng/use-precompiled.sh "${outputs[@]}" && echo "   packed after $SECONDS s"
}

# Most tests wait for real processes and clocks, so three projects run at a time. Those that only compute use the idle
# time meanwhile. Long projects come first, but with --all, Cli comes late, so that it seldom runs beside
# Packages: both start many processes.
only_computes() { case "$1" in Divvy.Consensus.Tests|Divvy.Core.Tests|Divvy.Tidy.Tests) true ;; *) false ;; esac; }
queue=()
$all || ! is_chosen Divvy.Cli.Tests || queue+=(Divvy.Cli.Tests)
for word in Packages WebConsole Simulation Coordination Node PostgreSql Store Cli Client Entities Streams Gateway; do
  is_chosen "Divvy.$word.Tests" && queue+=("Divvy.$word.Tests")
done
queue+=("${names[@]}")
# Each lane takes the next project that no lane has claimed.
claim() { mkdir "$results/$1.claim" 2>/dev/null; }
waiting_lane() { for name in "${queue[@]}"; do only_computes "$name" || ! claim "$name" || run "$name"; done; }
computing_lane() { for name in "${names[@]}"; do ! only_computes "$name" || ! claim "$name" || run "$name" nice -n 19; done; }
echo "== test"
trap 'kill $(jobs -p) 2>/dev/null' EXIT
computing_lane &
if $all && is_chosen Divvy.Packages.Tests; then
  pack || { echo "test.sh: packing failed"; echo "0 passed, 1 failed, 0 skipped"; exit 1; }
fi
for _ in 1 2 3; do { waiting_lane; computing_lane; } & done
wait
for name in "${names[@]}"; do
  if $all && grep -rqF --include='*.cs' '"Category", "Alone"' "test/$name"; then
    run "$name.Alone"
    names+=("$name.Alone")
  fi
done

passed=0 failed=0 skipped=0
count() { grep -o "<Counters [^>]*" "$1" | grep -o " $2=\"[0-9]*\"" | grep -o '[0-9]*'; }

for name in "${names[@]}"; do
  echo "== $name"
  log="$results/$name.log" code=$(cat "$results/$name.code")
  trx="$results/$name.trx"
  if [ ! -f "$trx" ]; then
    tail -n 40 "$log"
    echo "FAILED: $name did not run to its end (exit code $code)"
    failed=$((failed + 1))
    continue
  fi
  total=$(count "$trx" total) ran=$(count "$trx" executed) bad=$(count "$trx" failed) good=$(count "$trx" passed)
  passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + total - ran))
  times="$(cat "$results/$name.seconds") s, with $(($(tail -n 1 "$results/$name.processor"))) s of processor time"
  echo "   $good passed, $bad failed, $((total - ran)) skipped in $times"
  if [ "$code" -ne 0 ]; then
    grep -vE '^\s+at (System|Xunit|Microsoft)\.' "$log" | tail -n 120
    [ "$bad" -gt 0 ] || { echo "FAILED: $name ended with exit code $code"; failed=$((failed + 1)); }
  fi
  if [ "$total" -gt "$ran" ]; then
    echo "!! SKIPPED in $name:"
    grep -oE 'outcome="NotExecuted"[^>]*|testName="[^"]*"[^>]*outcome="NotExecuted"|^.*\[SKIP\].*$' "$trx" "$log" \
      | grep -oE 'testName="[^"]*"' | sort -u | sed 's/^/!!   /' | head -n 30
    grep -oE '<Message>[^<]*(missing|not found|skipped)[^<]*' "$trx" | sed 's/<Message>/!!   because: /' | sort -u | head -n 10
  fi
done

echo "== the ten slowest classes, by the sum of their tests"
eng/slowest-classes.sh "$results"/*.trx
if [ "$failed" -gt 0 ]; then
  echo "== the failed tests"
  grep -hE -A 6 '^  Failed ' "$results"/*.log | cut -c 1-200 | head -n 48
fi
echo "== took $SECONDS s"
$all || echo "   Left out: analyzers, and slow tests such as those of packages, browsers, Wine, proxies and upgrades. ./test.sh --all runs them."
is_incomplete=false
if $no_skips && [ "$skipped" -gt 0 ]; then
  is_incomplete=true
  echo "FAILED: --no-skips allows no skipped test. Install what the lines with !! name."
fi
echo
echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ] && ! $is_incomplete
