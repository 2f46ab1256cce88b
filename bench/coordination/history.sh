#!/usr/bin/env bash
# Measures what the history costs each of three servers on the embedded store: their processor time and memory without
# and with the traffic reports of instances that each get 2,000 requests a second, spread over all their shards.
#
#   bench/coordination/history.sh                  100,000 shards on 100 instances
#   bench/coordination/history.sh 10000 100        so many shards, so many instances
#   MEMBERS=1 WINDOW=60 bench/coordination/history.sh      one server, windows of 60 s
#
# Needs Linux and curl. Builds nothing: build src/Divvy.Cli and bench/Divvy.Benchmarks before.
set -eu
shards=${1:-100000} instances=${2:-100} port=${PORT:-23790} members=${MEMBERS:-3} window=${WINDOW:-30}
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd)
divvy=$root/src/Divvy.Cli/bin/Release/net10.0/divvy
logs=$(mktemp -d) children=() servers=() peers= addresses=
trap 'kill -9 "${children[@]}" 2> /dev/null || true; wait 2> /dev/null; rm -rf "$logs"' EXIT

ticks() { for pid in "${servers[@]}"; do awk '{ sub(/.*\) /, ""); print $12 + $13 }' "/proc/$pid/stat"; done; }
megabytes() { for pid in "${servers[@]}"; do awk '/^VmRSS/ { print int($2 / 1000) }' "/proc/$pid/status"; done; }
revision() { curl -s "$admin/metrics" | awk '$1 == "etcd_debugging_mvcc_current_revision" { print int($2) }'; }
measure() {
    local from before
    from=$(revision) before=$(ticks)
    sleep "$window"
    paste <(echo "$before") <(ticks) <(megabytes) | awk -v what="$1" -v seconds="$window" '
        { cpu += ($2 - $1) / seconds; memory += $3 }
        END { printf "%-20s %5.2f %% of a core, %4d MB (mean of %d servers)", what, cpu / NR, memory / NR, NR }'
    # Many writes mean that shards are still moving, and the window says nothing about the history.
    echo ", $(($(revision) - from)) writes"
}

for ((n = 1; n <= members; n++)); do
    peers+=${peers:+,}n$n=http://127.0.0.1:$((port + 20 + n))
    addresses+=${addresses:+,}http://127.0.0.1:$((port + n))
done
for ((n = 1; n <= members; n++)); do
    "$divvy" server --name "n$n" --data-dir "$logs/n$n" --peers "$peers" --listen "127.0.0.1:$((port + n))" \
        --http "127.0.0.1:$((port + 10 + n))" --namespace big --shards "$shards" --session-ttl 60s > "$logs/n$n.log" 2>&1 &
    servers+=($!) children+=($!)
done
admin=http://127.0.0.1:$((port + 11))
until curl -sf "$admin/ready" > /dev/null; do sleep 0.5; done
"$divvy" client --server "$addresses" --namespace big --clients "$instances" --duration 0s > "$logs/client.log" 2>&1 &
children+=($!)
until curl -s "$admin/metrics" | grep -q "phase=\"stable\"} $shards\$"; do sleep 1; done
# After a slow start, the planner is still evening out the shards.
until last=$(revision); sleep 5; [ $(($(revision) - last)) -lt 10 ]; do :; done
sleep "$window"
measure "idle instances:"
"$root/bench/Divvy.Benchmarks/bin/Release/net10.0/Divvy.Benchmarks" traffic "$addresses" big "$instances" "$shards" &
children+=($!)
measure "reports, at first:"
measure "reports:"
measure "reports:"
echo "the first server's last sample: $(curl -s "$admin/api/v1/namespaces/big/traffic?seconds=8" | cut -d'}' -f1)}"
