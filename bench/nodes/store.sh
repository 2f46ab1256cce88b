#!/bin/bash
# ShardStore on three nodes beside three Orleans silos: on the embedded store, in memory, and on one PostgreSQL that syncs
# its commits. CALLERS (64) and KEYS (1000) set the load. COLD=1 measures the first read of stored keys after a restart.
# ONLY=writes omits reads. The kinds divvy-entities and divvy-entities-postgres use entities. With them, ONLY=reads
# compares read-only turns with plain calls, and PHASE=timers measures KEYS timers.
# usage: [PORT=23400] [NO_BUILD=1 | BENCH=FOLDER] bench/nodes/store.sh [SECONDS [KIND...]]      needs PostgreSQL's server programs
set -eu
cd "$(dirname "$0")"
seconds=${1:-5} port=${PORT:-23400} kinds=${*:2} pids=()
[ -n "${NO_BUILD:-}${BENCH:-}" ] || dotnet build -c Release -v quiet --nologo
bench=${BENCH:-$PWD/bin/Release/net10.0}/store-bench schema=$PWD/orleans.sql folder=$(mktemp -d)
PATH=$PATH:$(echo /usr/lib/postgresql/*/bin | tr ' ' :)
cd "$folder"

database() { if [ "$(id -u)" = 0 ]; then runuser -u postgres -- "$@"; else "$@"; fi >/dev/null; }
stop_processes() {
  [ ${#pids[@]} = 0 ] || { kill -9 "${pids[@]}"; wait; } 2>/dev/null || true
  pids=()
  rm -f ./*.log
}
stop() {
  stop_processes
  [ ! -e db/postmaster.pid ] || database pg_ctl -D db stop -m immediate
}
trap 'stop; rm -rf "$folder"' EXIT

start_database() {
  [ "$(id -u)" != 0 ] || chown postgres .
  database initdb -D db -U bench -A trust
  database pg_ctl -D db -l db/log -o "-k $folder -h '' -N 350" start
  database psql -h "$folder" -U bench postgres <"$schema"
}

run() {
  for number in 0 1; do
    "$bench" "$1" $number "$port" "$folder" "$seconds" >"$1-$number.log" 2>&1 &
    pids+=($!)
    # A silo needs the first one to be there.
    until [[ $1 = divvy* ]] || grep -qs '^started' "$1-$number.log"; do
      kill -0 $! || { cat "$1-$number.log"; exit 1; }
      sleep 0.2
    done
  done
  "$bench" "$1" 2 "$port" "$folder" "$seconds" | { grep --line-buffered -v '^started' || true; }
  stop_processes
}

for kind in ${kinds:-divvy orleans-memory divvy-postgres orleans-postgres}; do
  [[ $kind != *-postgres ]] || start_database
  if [ -n "${COLD:-}" ]; then PHASE=fill run "$kind"; PHASE=read run "$kind"; else run "$kind"; fi
  stop
  rm -rf db ./*-node-*
  port=$((port + 3))
done
