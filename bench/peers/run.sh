#!/usr/bin/env bash
# The same keyed counter on five processes of each system: orleans, akka, calls (Divvy's), divvy (over HTTP/1.1), h2c (the same
# over HTTP/2), multiplex (the same with Multiplex)
# and bare (HttpClient and Kestrel alone; f, g and h only). With web- before its name (f only), a plain HttpClient asks a
# random process, which calls the owner or (web-divvy) forwards the request; Divvy's processes are nodes then, without a server.
# SYSTEM@VERSION runs another build, such as the release that bench/run.py app publishes.
#   run.sh build                           builds them; needs the package registry, and redis-server for Orleans' membership
#   run.sh SCENARIOS [ROUNDS] [SYSTEM...]  runs the systems in turns, 5 rounds by default, and prints the medians
# Scenarios are letters. f (or "table"): a closed loop. At 500 requests/s, a: SIGTERM of one, b: rolling restart, c: kill -9,
# d: SIGSTOP for 20 s, e: 5 to 6, g: 25 s beside busy loops, h: 25 s beside compilers and writers to the disk.
# Variables: CALLERS (64), WARM (5 s) and CLOSED (8 s) of f; WORK, megabytes hashed a request (0); BUSY, the loops of g (250);
# BURSTS, how often f loads for 1 s and rests before all that, so that the compiler is done (0); f then also
# reports its first 10 s;
# ATTEMPT, milliseconds after which the load tries again; SERVER, more options of `divvy server`.
# Uses loopback ports 16379, 21000 to 22100 and 24000 to 24400. Settings stand at the top of each Program.cs and in drive.py.
set -eu
here=$(cd "$(dirname "$0")" && pwd); DIVVY=$(cd "$here/../.." && pwd); PEERS=${PEERS:-${TMPDIR:-/tmp}/divvy-peers}
export DIVVY PEERS PYTHONDONTWRITEBYTECODE=1 AWS_EC2_METADATA_DISABLED=true
DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}; export DOTNET_ROOT
what=${1:?build or scenarios: see the head of this file}; shift
case $what in
build)
  "$DIVVY/divvy" --version >/dev/null
  for peer in divvy bare orleans akka; do dotnet publish "$here/$peer" -c Release -o "$PEERS/$peer" -v quiet --nologo -clp:NoSummary; done ;;
*)
  [ "$what" != table ] || what=f
  rounds=5; case ${1:-} in [0-9]*) rounds=$1; shift ;; esac
  [ $# -gt 0 ] || set -- calls orleans akka divvy
  for round in $(seq "$rounds"); do for system in "$@"; do
    run=$PEERS/runs/$system-$what-$round
    python3 "$here/drive.py" "$system" "$what" "$round" >"$PEERS/$system.log" 2>&1 \
      && python3 "$here/judge.py" "$run" >"$run/report.txt" || tail -3 "$PEERS/$system.log" >&2
  done; done
  python3 "$here/table.py" "$PEERS/runs" "$what" "$rounds" "$@"
  echo; echo "Each run's logs and report.txt are in $PEERS/runs." ;;
esac
