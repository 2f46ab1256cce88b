"""What a platform does to a service: a starved thread pool, busy processors, CPU limits, proxies, a read-only root.

usage: bench/run.py platform build                    builds the application from packages
       bench/run.py platform starve [RUNS [WHO...]]   blocks the pool for STARVE_SECONDS (10) on: follower, leader, all, memberless
       bench/run.py platform dead [RUNS [WHO...]]     blocks it for ever on: follower, leader
       bench/run.py platform loops [RUNS]             BUSY (250) busy loops run for BUSY_SECONDS (25) beside the nodes
       bench/run.py platform quota [RUNS]             control groups limit each node; needs root
       bench/run.py platform readonly                 no home directory, and only the data directory is writable; needs root
       bench/run.py platform swap                     two nodes restart with each other's address
       bench/run.py platform restart [SETUP...]       a rolling restart behind proxies, such as nginx or haproxy-tls
       bench/run.py platform speed [RUNS [SETUP...]]  calls per second behind them

Exits with 1 if a session is lost, an election happens or a call fails. Needs Linux; the last two need nginx, haproxy and openssl.
"""
import busy, containers, proxies
from harness.builds import build_app

COMMANDS = {
    "build": lambda: build_app("platform"),
    "starve": lambda runs=20, *who: busy.in_parallel(busy.starve, runs, who or ["follower", "leader", "all", "memberless"]),
    "dead": lambda runs=3, *who: busy.in_parallel(busy.dead, runs, who or ["follower", "leader"]),
    "loops": lambda runs=20: busy.loops(runs),
    "quota": lambda runs=20: busy.quota(runs),
    "readonly": containers.read_only,
    "swap": containers.swap,
    "restart": lambda *setups: all([proxies.restart(setup) for setup in setups or ["nginx", "nginx-tls", "haproxy", "haproxy-tls"]]),
    "speed": lambda runs=9, *setups: proxies.speed(runs, setups or ["direct", "nginx-open", "nginx", "haproxy"]),
}
