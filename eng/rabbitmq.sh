#!/usr/bin/env bash
# Runs a RabbitMQ broker with streams on loopback, in the foreground, for the sample, its test and its benchmark.
#
#   eng/rabbitmq.sh DIRECTORY [PORT]      the default port is 5552, and Erlang takes the next two
#
# eng/install-peers.sh installs it. Set RABBITMQ_PREFIX for another installation from conda-forge.
set -eu
mkdir -p "${1:?usage: eng/rabbitmq.sh DIRECTORY [PORT]}"
directory=$(cd "$1" && pwd) port=${2:-5552}
prefix=${RABBITMQ_PREFIX:-$HOME/.cache/divvy/rabbitmq}
[ -x "$prefix/bin/rabbitmq-server" ] || { echo "rabbitmq.sh: RabbitMQ is missing: run eng/install-peers.sh" >&2; exit 1; }

echo '[rabbitmq_stream].' >"$directory/plugins"
cat >"$directory/rabbitmq.conf" <<END
listeners.tcp = none
stream.listeners.tcp.1 = 127.0.0.1:$port
stream.advertised_host = 127.0.0.1
distribution.listener.interface = 127.0.0.1
log.console = true
log.console.level = warning
END

export PATH=$prefix/bin:$PATH HOME=$directory
export RABBITMQ_NODENAME=divvy$port@localhost RABBITMQ_DIST_PORT=${RABBITMQ_DIST_PORT:-$((port + 1))}
export RABBITMQ_CONFIG_FILE=$directory/rabbitmq.conf RABBITMQ_ENABLED_PLUGINS_FILE=$directory/plugins
export RABBITMQ_MNESIA_BASE=$directory/data RABBITMQ_LOG_BASE=$directory/log RABBITMQ_PID_FILE=$directory/pid
export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=${ERL_EPMD_PORT:-$((port + 2))}
# Waiting schedulers would spin, and take the processors from the application.
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+sbwt none +sbwtdcpu none +sbwtdio none'

# Erlang would otherwise start its port mapper as a daemon, which stays behind.
epmd &
trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT
trap 'exit 0' INT TERM
rabbitmq-server &
wait $!
