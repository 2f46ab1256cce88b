"""A durable counter as a user builds it, beside the last release, the same on Orleans with PostgreSQL, and an empty application.

usage: bench/run.py app build [PART...]            publishes the applications: current, release and peers
       bench/run.py app ROW [RUNS [SYSTEM...]]     runs the systems in turns, 5 times by default, and prints the medians
       bench/run.py app all [RUNS]                 all rows, which takes several hours

start     from process start to the first response, with a new data directory and with an existing one
http      64 connections to three processes in equal parts, 1,000 keys: the first 10 s, warm, the cost of a request, and
          the latency at 500 requests a second. "divvy" uses RequireShard and ShardStore, "entities" an entity.
keyed     the same load on an entity, with a new Idempotency-Key in each request and without, beside Orleans without one.
          Keys are kept in records and at the entity, and expire after 30 s. "postgres" is the application "entities" on PostgreSQL.
cold      the first 10 s of "http" on PostgreSQL
records   memory of a node with the default limits for RECORDS (3,600,000) keyed requests, and the time of its restart.
          With ROUTE=at, they keep their keys at ENTITIES (1,000) entities.
expiry    one node with keys at ENTITIES entities: its rate while they accumulate for two minutes, and while they also expire
waits     WAITERS (10,000) requests wait for an outcome beside other calls, through a rolling deployment and a kill
transfers an entity changes its state and sends a message to another
size      the application's assemblies
rest      processor time and memory of a node of three, a minute after its start, beside an idle silo
keys      memory of a node of three with KEYS (1,000,000) keys, and the time from its restart until it serves them
timers    memory of a node of three with KEYS timers, and their lateness at 1,000 a second
demand    an idle node of three that loads KEYS values on demand, and how soon it deletes expired ones

Needs wrk and PostgreSQL's server programs, and perf to count system calls and commits.
"""
import contextlib, functools, os, statistics, sys, time
from applications import PARTS
from counters import Counters
from harness.builds import APPS, RELEASE, name_versions
from harness.comparing import report, report_ratio, report_turns
from harness.network import now
from harness.processes import wait_until_idle
from waits import waits

KEYS = int(os.environ.get("KEYS", 1_000_000))
RECORDS = int(os.environ.get("RECORDS", 3_600_000))
ENTITY = f"math.random({os.environ.get('ENTITIES', 1000)})"
ROUTES = {"score": "", "keyed": " with a key", "at": " with a key at the entity"}
SHORT_RETENTION = "--Divvy:Entities:IdempotencyRetention=00:00:30"


def start(system):
    with Counters(system, 1) as cluster:
        first = cluster.time_start(0)
        cluster.nodes[0].stop(gently=True)
        return {"first start, s": first, "restart, s": cluster.time_start(0)}


def warm_up(cluster, load):
    """The runtime optimizes hot code in several stages, and needs pauses for that on a small machine."""
    for _ in range(int(os.environ.get("BURSTS", 8))):
        load(1)
        wait_until_idle(cluster.processes, 20)


def measure_latency(cluster, seconds):
    times = cluster.latencies(500, seconds)
    return {"p50 at 500/s, ms": times[len(times) // 2], "p99 at 500/s, ms": times[len(times) * 99 // 100]}


def requests(system):
    with Counters(system, 3) as cluster:
        cluster.start_all()
        cold = cluster.load(10)
        warm_up(cluster, cluster.load)
        made, costs = cluster.counted(lambda: 8 * cluster.load(8))
        costs |= cluster.traced(lambda: 2 * cluster.load(2))
        cluster.latencies(500, 2)
        return {"first 10 s, /s": cold, "warm, /s": made / 8, **costs, **measure_latency(cluster, 6)}


def keyed(rounds=5, *systems):
    """All systems stay up once they are warm, and take turns."""
    with contextlib.ExitStack() as stack:
        loads = {}
        for system in name_versions(systems or ["entities", "entities@", "postgres", "postgres@", "orleans"]):
            cluster = stack.enter_context(Counters(system, 3, [] if system == "orleans" else [SHORT_RETENTION]))
            cluster.start_all()
            routes = ["score"] if system == "orleans" else ["keyed", "score"] if "@" in system else ["at", "keyed", "score"]
            report(f"{system}{ROUTES[routes[0]]}: first 10 s, /s", [cluster.load(10, route=routes[0])])
            warm_up(cluster, lambda seconds: [cluster.load(seconds, route=route) for route in routes])
            loads |= {system + ROUTES[route]: (cluster, route) for route in routes}

        def measure(name):
            cluster, route = loads[name]
            made, costs = cluster.counted(lambda: 4 * cluster.load(4, route=route))
            wait_until_idle(cluster.processes, 20)
            return {"warm, /s": made / 4, **costs, **(measure_latency(cluster, 2) if route == "score" else {})}

        results = report_turns(measure, list(loads), rounds)
    rates = {name: [one["warm, /s"] for one in found] for name, found in results.items()}
    for name in [one for one in rates if "@" not in one and one != "orleans"]:
        system, space, kind = name.partition(" ")
        former = f"{system}@{RELEASE}{space}{kind.removesuffix(' at the entity')}"
        for reference in filter(rates.get, [former, "orleans", *([system] if kind else [])]):
            report_ratio(f"{name} against {reference}", list(zip(rates[reference], rates[name])))


def cold(system):
    with Counters(system, 3) as cluster:
        cluster.start_all()
        return {"first 10 s, /s": cluster.load(10)}


def records(system):
    """One node holds all records, as each member of the embedded store does. The load fails if new keys are rejected."""
    with Counters(system, 1) as cluster:
        cluster.start_all()
        began, made, sizes = now(), 0, []
        for wanted in RECORDS // 10, RECORDS:
            while made < wanted:
                made += 10 * cluster.load(10, ENTITY, connections=512, route=os.environ.get("ROUTE", "keyed"))
            # Meanwhile, the node releases the end of its log, and forgets which keys it has written lately.
            time.sleep(65)
            sizes.append((made, cluster.post(0, "/heap")))
        assert now() - began < 3600, "the first records have expired"
        (early, early_heap), (_, heap) = sizes
        found = {"records": made, "heap bytes a record": (heap - early_heap) / (made - early), "MB": cluster.megabytes(),
                 "MB at most": cluster.peak_megabytes(), "MB counted by the store": cluster.post(0, "/size") / 1e6}
        cluster.nodes[0].stop()
        return found | {"after kill -9, s": cluster.time_start(0)}


def expiry(system):
    with Counters(system, 1, ["--Divvy:Entities:IdempotencyRetention=00:02:00"]) as cluster:
        cluster.start_all()
        # A receipt lasts an eighth longer than the retention.
        rates = [cluster.load(15, ENTITY, connections=512, route="at") for _ in range(13)]
        return {"receipts": 15 * sum(rates[:9]), "before any expires, /s": statistics.median(rates[6:9]),
                "while they expire, /s": statistics.median(rates[10:])}


def transfers(system):
    """A transfer counts when its message is applied. The warm load also pays for the cleanup of earlier ones."""
    with Counters(system, 3) as cluster:
        cluster.start_all()
        sent, taken = 0, []

        def load(seconds):
            nonlocal sent
            began, made = now(), cluster.post(0, f"/transfers?seconds={seconds}")
            sent += made
            while sum(cluster.post(number, "/deposits") for number in range(3)) < sent:
                time.sleep(0.02)
            taken.append(made / (now() - began))
            return made

        load(10)
        warm_up(cluster, load)
        _, costs = cluster.counted(lambda: load(8))
        return {"first 10 s, /s": taken[0], "warm, /s": taken[-1], **costs, **cluster.traced(lambda: load(2))}


def rest(system):
    with Counters(system, 3) as cluster:
        cluster.start_all()
        time.sleep(int(os.environ.get("WAIT", 55)))
        before = cluster.processor_seconds()
        time.sleep(20)
        return {"% of a core": (cluster.processor_seconds() - before) * 5, "MB": cluster.megabytes()}


def keys(system):
    with Counters(system, 3) as cluster:
        cluster.start_all()
        stored, rate, sizes = 0, 0, []
        for wanted in KEYS // 4, KEYS:
            while stored < wanted:
                seconds = 2 if wanted - stored < 10 * rate else 10
                stored += seconds * (rate := cluster.load(seconds, "part .. '-' .. made", 384))
            loaded = cluster.megabytes()
            time.sleep(int(os.environ.get("WAIT", 30)))
            sizes.append((stored, cluster.megabytes()))
        (early, early_size), (_, rested) = sizes
        cluster.nodes[2].stop(gently=True)
        restarted = cluster.time_start(2)
        time.sleep(10)
        cluster.nodes[1].stop()
        return {"keys": stored, "MB at once": loaded, "MB after 30 s": rested, "bytes a further key": (rested - early_size) * 1e6 / (stored - early),
                "restart, s": restarted, "after kill -9, s": cluster.time_start(1)}


def timers(system):
    with Counters(system, 3) as cluster:
        cluster.start_all()
        began, tomorrow, share = now(), int(time.time() + 86_400) * 1000, -(-KEYS // 3)
        cluster.post_to_all(lambda number: f"/timers?prefix=alarm&first={number * share}&count={share}&startMs={tomorrow}")
        found = {"set, /s": KEYS / (now() - began), "MB at once": cluster.megabytes()}
        # Each call has left a receipt, which expires within 190 s.
        time.sleep(int(os.environ.get("WAIT", 215)))
        found["MB at rest"] = cluster.megabytes()
        start = int(time.time() + 15)
        cluster.post(0, f"/timers?prefix=steady&first=0&count=30000&startMs={start * 1000}")
        assert time.time() < start, "the timers were set too late"
        time.sleep(start + 32 - time.time())
        late = sorted(sum(cluster.post_to_all(lambda _: "/lateness"), []))
        assert len(late) == 30_000, f"{len(late)} timers have fired"
        return found | {"p50 late, ms": late[15_000], "p99 late, ms": late[29_700], "MB then": cluster.megabytes(), "MB at most": cluster.peak_megabytes()}


def demand(system):
    with Counters(system, 3, flags=["--Divvy:Store:Loading=OnDemand"]) as cluster:
        cluster.start_all()
        stored = sum(cluster.post_to_all(lambda _: f"/values?prefix=value&count={KEYS}&bytes=8"))
        expires = int(time.time() + 60)
        brief = sum(cluster.post_to_all(lambda _: f"/values?prefix=brief&count=100&bytes=200000&expiresMs={expires * 1000}"))
        # Afterwards, no node has the expiring values in its cache.
        for number in range(3):
            cluster.processes[number].kill()
        for number in range(3):
            cluster.nodes[number].stop()
        cluster.start_together()
        time.sleep(max(0, expires - 22 - time.time()))
        before, allocated = cluster.processor_seconds(), cluster.allocated()
        time.sleep(20)
        found = {"values": stored, "% of a core": (cluster.processor_seconds() - before) * 5, "kB allocated a second": (cluster.allocated() - allocated) / 60_000}
        if size := cluster.post(0, "/size"):
            assert brief == 100 and time.time() < expires, "values are missing, or the nodes have restarted too slowly"
            while cluster.post(0, "/size") > size - (brief - 1) * 200_000 and time.time() < expires + 30:
                time.sleep(0.05)
            found |= {"all expired, s": time.time() - expires, "MB freed": (size - cluster.post(0, "/size")) / 1e6}
        return found


def size(system):
    return {"precompiled, MB": sum(file.stat().st_size for file in (APPS / system).glob("*.dll")) / 1e6}


ROWS = {"start": (start, "divvy divvy@ empty"), "http": (requests, "entities entities@ divvy divvy@ orleans"),
        "cold": (cold, "postgres postgres@"), "records": (records, "entities postgres"),
        "waits": (functools.partial(waits, warm_up=warm_up), "entities"), "transfers": (transfers, "entities entities@"),
        "rest": (rest, "divvy divvy@ orleans"), "keys": (keys, "divvy divvy@"), "timers": (timers, "entities"),
        "demand": (demand, "entities entities@"), "expiry": (expiry, "entities"), "size": (size, "divvy divvy@")}


def report_row(row, runs=5, *systems):
    print(f"== {row}", flush=True)
    measure, usual = ROWS[row]
    report_turns(measure, name_versions(systems or usual.split()), runs)


def report_all(runs=5):
    keyed(runs)
    for row in ROWS:
        report_row(row, runs)


def build(*parts):
    for part in parts or PARTS:
        (PARTS.get(part) or sys.exit(__doc__))()


COMMANDS = {"build": build, "all": report_all, "keyed": keyed, **{row: functools.partial(report_row, row) for row in ROWS}}
