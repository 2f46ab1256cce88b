"""Scale, failovers and restores with a real PostgreSQL.

usage: bench/run.py postgres build                  builds it
       bench/run.py postgres faults [ROUNDS]        kills, pauses, splits, merges, restarts, failovers
       bench/run.py postgres scale [KEYS [SECONDS]] memory, moves and a takeover with many keys
       bench/run.py postgres recovery               the server's store is restored, and lost
       bench/run.py postgres bank [ROUNDS]          entities' transfers, timers and events through the faults
       bench/run.py postgres bank-embedded [ROUNDS] the same on the server's store
       bench/run.py postgres nodes [ROUNDS]         nodes with only a connection string are replaced
       bench/run.py postgres silent [SECONDS]       their primary goes silent, and its standby is promoted
       bench/run.py postgres back [ROUNDS]          lossy failovers, restores and changes of the engine
       bench/run.py postgres grow [KILLS]           three nodes grow from 20 to 200 shards under load; 0: no kill
       bench/run.py postgres grow-embedded [KILLS]  the same on their own store
       bench/run.py postgres starved                the lease of a node whose thread pool is blocked

The runs are written in C#, because they use the replicas and proxies of the tests.
"""
import functools, os
from harness.builds import BENCH, DIVVY, app_directory, publish, require

PROGRAM = app_directory() / "Divvy.PostgresBench"
RUNS = "faults", "scale", "recovery", "bank", "bank-embedded", "nodes", "silent", "back", "grow", "grow-embedded", "starved"


def start(name, *arguments):
    require(PROGRAM, DIVVY)
    os.execve(PROGRAM, [PROGRAM, name, *map(str, arguments)], os.environ | {"DIVVY": DIVVY})


COMMANDS = {"build": lambda: publish(BENCH / "postgres", app_directory()), **{name: functools.partial(start, name) for name in RUNS}}
