#!/usr/bin/env bash
# Measures the lab's own tools against three members of the etcd on the PATH, in turns, and prints medians:
# 'divvy bench put' against etcd's benchmark, and members behind bridges without a fault against members without.
#
#   bench/store/tools.sh [BENCHMARK]      BENCHMARK: etcd's tools/benchmark, built; without it only the bridge
#
# ROUNDS (5) and TOTAL (40000 puts a run) set its length, DIVVY another build. Leave the machine alone while it runs.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd)
divvy=${DIVVY:-$root/divvy} benchmark=${1:-} rounds=${ROUNDS:-5} total=${TOTAL:-40000}
[ -z "$benchmark" ] || command -v "$benchmark" >/dev/null || { echo "tools.sh: cannot run '$benchmark'" >&2; exit 2; }
work=$(mktemp -d)
labs=()
trap 'kill "${labs[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT

up() { # CLUSTER FLAG...
  "$divvy" lab etcd up --etcd etcd --free-ports --no-prometheus "${@:2}" >"$work/$1.up" &
  labs+=($!)
  until grep -qs 'lab is up' "$work/$1.up"; do kill -0 $!; sleep 0.2; done
}

put() { # SERIES CLUSTER CLIENTS TOTAL TOOL...
  if ! "${@:5}" --endpoints="$(awk '/^endpoints/ { print $2 }' "$work/$2.up")" --clients="$3" --conns="$3" \
      put --sequential-keys --key-space-size=100000 --total="$4" >"$work/last" 2>&1 \
      || grep -q 'Error distribution' "$work/last"; then
    tail "$work/last" >&2
    exit 1
  fi
  awk '/Requests\/sec/ { print $2 }' "$work/last" >>"$work/$1"
}

direct() { put direct direct 1000 "$total" "$divvy" bench; }
bridged() { put bridged bridged 1000 "$total" "$divvy" bench; }
direct_1() { put direct_1 direct 1 $((total / 40)) "$divvy" bench --target-leader; }
bridged_1() { put bridged_1 bridged 1 $((total / 40)) "$divvy" bench --target-leader; }
ours() { put ours direct 1000 "$total" "$divvy" bench; }
theirs() { put theirs direct 1000 "$total" "$benchmark"; }

spread() { sort -g | awk -v f="$1" '{ v[NR] = $1 } END { printf f " (" f " to " f ")", v[int((NR + 1) / 2)], v[1], v[NR] }'; }

compare() { # TITLE A B
  for round in $(seq "$rounds"); do
    if ((round % 2)); then $2; $3; else $3; $2; fi
  done
  echo "| $1 | $(spread %.0f <"$work/$2") | $(spread %.0f <"$work/$3") |" \
    "$(paste "$work/$2" "$work/$3" | awk '{ print $1 / $2 }' | spread %.3f) |"
}

up direct
up bridged --bridge
for cluster in direct bridged; do put warm $cluster 1000 "$total" "$divvy" bench; done
printf '| A against B | A, puts/s | B, puts/s | A / B, round by round |\n|---|---|---|---|\n'
compare "bridges against none, 1000 clients" bridged direct
compare "bridges against none, 1 client" bridged_1 direct_1
[ -z "$benchmark" ] || compare "divvy bench against etcd's, 1000 clients" ours theirs
