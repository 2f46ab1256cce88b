#!/usr/bin/env bash
# Installs the real peers that the tests talk to, where a package manager is at hand: etcd and etcdctl, Node and npm (for
# @grpc/grpc-js and the emulators of Kinesis and DynamoDB), procps (for pkill), Chromium, Patroni and the Python clients of etcd.
# For samples and deployments: curl, PostgreSQL, PgBouncer, promtool, Helm, nginx, HAProxy and RabbitMQ. For disk faults and Windows: gcc and Wine.
# What stays missing is said, and the tests that need it skip themselves.
#
#   eng/install-peers.sh --essential   leaves out what only ./test.sh --all needs
set -u
all=true
[ "${1:-}" != --essential ] || all=false

missing=()
need() { command -v "$1" >/dev/null || missing+=("$2"); }
need etcd etcd-server
need etcdctl etcd-client
need pkill procps
need curl curl
need gcc gcc
need openssl openssl
need python3 python3
[ -e /usr/include/stdio.h ] || missing+=(libc6-dev)
if $all; then
  need chromium chromium
  need promtool prometheus
  need systemd-analyze systemd
  [ -x /usr/sbin/nginx ] || need nginx nginx-light
  [ -x /usr/sbin/haproxy ] || need haproxy haproxy
  # The Windows test runs win-x64 programs.
  if [ "$(uname -m)" = x86_64 ]; then need wine wine; need wine wine64; fi
fi
compgen -G "/usr/lib/postgresql/*/bin/initdb" >/dev/null || missing+=(postgresql)
[ -x /usr/sbin/pgbouncer ] || need pgbouncer pgbouncer
need_module() { [ -d "/usr/lib/python3/dist-packages/$1" ] || missing+=("$2"); }
need_module patroni patroni
need_module etcd python3-etcd
need_module etcd3 python3-etcd3
need_module etcd3gw python3-etcd3gw

if [ ${#missing[@]} -gt 0 ]; then
  if command -v apt-get >/dev/null && [ "$(id -u)" -eq 0 ]; then
    echo "== installing ${missing[*]}"
    # The service that Debian's etcd would start holds port 2379; the tests start their own.
    policy=/usr/sbin/policy-rc.d
    if [ ! -e "$policy" ]; then
      printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod +x "$policy"
      trap 'rm -f "$policy"' EXIT
    fi
    log=$(mktemp)
    export DEBIAN_FRONTEND=noninteractive
    { apt-get update -qq && apt-get install -y -qq --no-install-recommends "${missing[@]}"; } >"$log" 2>&1 \
      || { tail -n 5 "$log"; echo "!! could not install ${missing[*]}"; }
    rm -f "$log"
  else
    echo "!! ${missing[*]} missing: install them (Debian: apt-get install ${missing[*]}), or their tests are skipped"
  fi
fi

# Debian's Node.js is too old.
nodejs=$HOME/.cache/divvy/nodejs
if ! command -v node >/dev/null && command -v micromamba >/dev/null && [ -w /usr/local/bin ]; then
  echo "== installing nodejs"
  micromamba create -y -q -p "$nodejs" -c conda-forge 'nodejs>=26' >/dev/null 2>&1 && ln -s "$nodejs"/bin/{node,npm} /usr/local/bin
fi
if command -v node >/dev/null && [ "$(node -p 'parseInt(process.versions.node)')" -lt 26 ]; then
  echo "!! Node.js $(node --version) is on PATH, but the tests need 26 or later"
fi

# Debian has no Helm.
if $all && ! command -v helm >/dev/null && command -v micromamba >/dev/null && [ -w /usr/local/bin ]; then
  echo "== installing helm"
  prefix=$(mktemp -d)
  micromamba create -y -q -p "$prefix/helm" -c conda-forge kubernetes-helm >/dev/null 2>&1 && install "$prefix/helm/bin/helm" /usr/local/bin
  rm -rf "$prefix"
fi

# Debian's RabbitMQ is too old to create super streams for a client.
rabbitmq=${RABBITMQ_PREFIX:-$HOME/.cache/divvy/rabbitmq}
if $all && [ ! -x "$rabbitmq/bin/rabbitmq-server" ] && command -v micromamba >/dev/null; then
  echo "== installing rabbitmq"
  micromamba create -y -q -p "$rabbitmq" -c conda-forge rabbitmq-server >/dev/null 2>&1
fi
! $all || [ -x "$rabbitmq/bin/rabbitmq-server" ] || echo "!! RabbitMQ is missing, and needs micromamba: its test is skipped"

peers=(etcd etcdctl node npm gcc)
if $all; then peers+=(chromium wine helm); fi
for peer in "${peers[@]}"; do
  command -v "$peer" >/dev/null || echo "!! $peer is not on PATH: the tests that need it are skipped"
done

if command -v node >/dev/null && command -v npm >/dev/null; then
  emulators=$(dirname "$0")/emulators
  if [ ! "$emulators/node_modules/.package-lock.json" -nt "$emulators/package-lock.json" ]; then
    echo "== installing kinesalite and dynalite"
    log=$(mktemp)
    npm ci --prefix "$emulators" --no-audit --no-fund >"$log" 2>&1 || {
      tail -n 5 "$log"
      echo "!! could not install the emulators of Kinesis and DynamoDB into $emulators: the tests that need them FAIL"
    }
    rm -f "$log"
  fi
fi
exit 0
