#!/usr/bin/env python3
"""What a platform does to a service: a starved thread pool, busy processors, CPU limits, proxies, a read-only root.

usage: bench/platform/run.py build [FEED]             builds the application from packages, by default this checkout's
       bench/platform/run.py starve [RUNS [WHO...]]   blocks the pool for STARVE_SECONDS (10) on: follower, leader, all, memberless
       bench/platform/run.py dead [RUNS [WHO...]]     blocks it for ever on: follower, leader
       bench/platform/run.py loops [RUNS]             BUSY (250) busy loops run for BUSY_SECONDS (25) beside the nodes
       bench/platform/run.py quota [RUNS]             control groups limit each node; needs root
       bench/platform/run.py readonly                 no home directory, and only the data directory is writable; needs root
       bench/platform/run.py swap                     two nodes restart with each other's address
       bench/platform/run.py restart [SETUP...]       a rolling restart behind proxies, such as nginx or haproxy-tls
       bench/platform/run.py speed [RUNS [SETUP...]]  calls per second behind them

Exits with 1 if a session is lost, an election happens or a call fails. Needs Linux; the last two need nginx, haproxy and openssl.
APP names the directory of the built application, and LOG one in which the logs are kept.
"""
import pathlib, sys
sys.dont_write_bytecode = True
import busy, cluster, containers, proxies

HERE = pathlib.Path(__file__).resolve().parent

ROWS = {
    "build": lambda feed=None: cluster.build_app(HERE, feed),
    "starve": lambda runs=20, *who: busy.in_parallel(busy.starve, int(runs), who or ["follower", "leader", "all", "memberless"]),
    "dead": lambda runs=3, *who: busy.in_parallel(busy.dead, int(runs), who or ["follower", "leader"]),
    "loops": lambda runs=20: busy.loops(int(runs)),
    "quota": lambda runs=20: busy.quota(int(runs)),
    "readonly": containers.read_only,
    "swap": containers.swap,
    "restart": lambda *setups: all([proxies.restart(setup) for setup in setups or ["nginx", "nginx-tls", "haproxy", "haproxy-tls"]]),
    "speed": lambda runs=9, *setups: proxies.speed(int(runs), setups or ["direct", "nginx-open", "nginx", "haproxy"]),
}

if __name__ == "__main__":
    row = ROWS.get(sys.argv[1] if len(sys.argv) > 1 else "") or sys.exit(__doc__)
    sys.exit(0 if row(*sys.argv[2:]) else 1)
