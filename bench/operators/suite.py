"""What operators see of a billing service that is built from packages, on three nodes.

usage: bench/run.py operators build                             builds it
       bench/run.py operators outage [MESSAGES [MINUTES]]       parks messages through a kill, restarts all nodes, waits, and retries them
       bench/run.py operators errors                            how soon a method is named of which 5 % of the turns throw
       bench/run.py operators scale ENGINE [ENTITIES [PARKED]]  counts through kills and splits, and the times of the pages;
                                                                ENGINE is embedded or postgres
       bench/run.py operators turns NEW OLD [ROUNDS]            turns per second of two builds of bench/effects, given by their directories
       bench/run.py operators backlog [PARKED [ROUNDS]]         turns per second with parked messages, against a cluster without
       bench/run.py operators database                          what divvy doctor says about bloat and an asynchronous replica
       bench/run.py operators alerts [NAME ...]                 every shipped alert in 15 minutes, or some, such as WorkIsParked

Exits with 1 if a target is missed. `outage` and `scale` drive Chromium: set PLAYWRIGHT to the directory of playwright-core, and PICTURES to one
for screenshots. `alerts` needs Prometheus, PostgreSQL's programs, and the built divvy command or its path in DIVVY.
"""
import json, os, pathlib, re, subprocess, tempfile, threading, time
from concurrent.futures import ThreadPoolExecutor
from alerts import SPACE, alerts
from harness.builds import BENCH, ROOT, build_app
from harness.cluster import Cluster
from harness.comparing import report_ratio, take_turns
from harness.network import call, now, until
from harness.postgres import Postgres

BUILT_PLAYWRIGHT = ROOT / "test/Divvy.WebConsole.Tests/bin/Release/net11.0/.playwright/package"


def browse(node, scenario):
    environment = {"PLAYWRIGHT": str(BUILT_PLAYWRIGHT), **os.environ}
    return subprocess.run(["node", BENCH / "operators/browse.js", f"http://127.0.0.1:{node.admin}/console/", scenario], env=environment).returncode == 0


def parked(node):
    """None while the counts are incomplete."""
    status = call(node.admin, "GET", f"{SPACE}/entities")
    if status and not status["whyIncomplete"]:
        return sum(work["count"] for work in status["work"] if work["state"] == "parked")


def await_count(cluster, count, what, seconds=120):
    began = now()
    until(lambda: all(parked(node) == count for node in cluster.nodes), f"{count} parked {what}", seconds)
    print(f"all nodes count {count} parked messages {now() - began:.0f} s {what}", flush=True)


def kill_and_start(cluster, nodes):
    for node in nodes:
        node.stop()
    for node in nodes:
        cluster.start(node)
    for node in nodes:
        until(lambda: cluster.owners(node), f"{node.name} again", 300)


def check_charges(cluster, count):
    charges = call(cluster.nodes[0].port, "GET", f"/charged?count={count}")
    print(f"invoices by their number of charges: {charges}")
    return charges == {"1": count}


def outage(messages=500, minutes=0):
    def bill(number):
        headers = {"Authorization": f"Bearer user{number % 20}@{'ab'[number % 2]}", "Idempotency-Key": f"bill-{number // 2}"}
        until(lambda: any(call(node.port, "POST", f"/bills/{number}", headers=headers, timeout=10) is not None for node in cluster.nodes), "a bill")

    with Cluster() as cluster, ThreadPoolExecutor(8) as customers:
        cluster.start_all()
        (cluster.directory / "down").touch()
        bills = [customers.submit(bill, number) for number in range(messages)]
        bills[messages // 3].result()
        kill_and_start(cluster, cluster.nodes[:1])
        for one in bills:
            one.result()
        await_count(cluster, messages, "after the last bill")
        kill_and_start(cluster, cluster.nodes)
        cluster.wait_until_balanced()
        (cluster.directory / "down").unlink()
        await_count(cluster, messages, "after the restart of all")
        time.sleep(60 * minutes)
        print(call(cluster.nodes[1].admin, "GET", "/api/v1/safety")["sentence"], flush=True)
        return browse(cluster.nodes[1], "repair") and check_charges(cluster, messages)


def errors():
    with Cluster() as cluster:
        cluster.start_all()
        stopped, fails = threading.Event(), threading.Event()

        def load():
            for number in range(10**9):
                call(cluster.nodes[0].port, "POST", f"/check/k{number % 97}?fails={fails.is_set() and number % 20 == 0}")
                if stopped.wait(0.01):
                    return
        threading.Thread(target=load, daemon=True).start()
        time.sleep(12)
        fails.set()
        began = now()
        sentence = lambda: call(cluster.nodes[1].admin, "GET", "/api/v1/safety")["sentence"]
        until(lambda: "Account.Check in platform fail with System.FormatException" in sentence(), "the method's name")
        seconds = now() - began
        print(f"after {seconds:.1f} s: {sentence()}")
        stopped.set()
        return seconds < 10


def scale(engine, entities=1_000_000, messages=100_000):
    with Postgres() as postgres, Cluster() as cluster:
        for node in cluster.nodes:
            node.flags += ["--Divvy:Node:SplitHotShards=true", "--Divvy:Store:MaxBytes=2000000000"]
            if engine == "postgres":
                node.flags += [f"--Divvy:Store:ConnectionString={postgres.connection}", "--Divvy:Node:Diskless=false", "--Divvy:Store:Loading=OnDemand"]
        cluster.start_all()
        first = cluster.nodes[0]
        assert call(first.port, "POST", f"/seed?count={entities}", timeout=1800) is not None
        (cluster.directory / "down").touch()
        assert call(first.port, "POST", f"/bills?senders={messages // 100}&each=100", timeout=1800) is not None
        await_count(cluster, messages, "after the last bill", 900)
        kill_and_start(cluster, cluster.nodes[2:])
        await_count(cluster, messages, "after a killed node is back")
        for shard in call(first.admin, "GET", f"{SPACE}/shards")[:3]:
            until(lambda: call(first.admin, "POST", f"{SPACE}/shards/{shard['id']}/split", {}) is not None, "a split")
        until(lambda: all(shard["phase"] == "stable" for shard in call(first.admin, "GET", f"{SPACE}/shards")), "the end of the moves", 300)
        await_count(cluster, messages, "after three splits")
        return browse(first, "time")


def compare(first, second, path, warm_ups, rounds):
    rate = lambda cluster, seconds: call(cluster.nodes[0].port, "POST", f"{path}seconds={seconds}")
    for cluster in [first, second] * warm_ups:
        rate(cluster, 15)
    pairs = take_turns(lambda cluster: rate(cluster, 2), [second, first], rounds)
    return report_ratio("turns per second", pairs) >= 0.97


def turns(new, old, rounds=21):
    with Cluster() as first, Cluster() as second:
        for cluster, build in (first, new), (second, old):
            for node in cluster.nodes:
                cluster.start(node, pathlib.Path(build).resolve() / "app.dll")
            cluster.wait_until_balanced()
        return compare(first, second, "/turns?kind=items&keys=1000&", 8, rounds)


def backlog(messages=100_000, rounds=21):
    with Cluster() as first, Cluster() as second:
        first.start_all()
        (first.directory / "down").touch()
        assert call(first.nodes[0].port, "POST", f"/bills?senders={messages // 100}&each=100", timeout=1800) is not None
        await_count(first, messages, "after the last bill", 900)
        second.start_all()
        # The marks of the messages are cleaned up meanwhile, which takes six minutes.
        return compare(first, second, "/turns?", 12, rounds)


def database():
    """An open snapshot keeps the vacuum from removing dead rows."""
    with Postgres() as postgres, Cluster() as cluster:
        for node in cluster.nodes:
            node.flags += [f"--Divvy:Store:ConnectionString={postgres.connection}", "--Divvy:Node:Diskless=false"]
        cluster.start_all()
        address = ["-h", "127.0.0.1", "-p", postgres.port, "-U", "postgres"]
        cluster.spawn("snapshot", "psql", *address, "-c", "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_sleep(600) FROM pg_class LIMIT 1")
        cluster.spawn("replica", "pg_receivewal", *address, "--no-sync", "-D", tempfile.mkdtemp(dir=cluster.directory))
        expected = ["dead rows", "replicas are asynchronous", "belongs to the cluster"]

        def is_reported():
            call(cluster.nodes[0].port, "POST", "/turns?seconds=10")
            report = json.dumps(call(cluster.nodes[1].admin, "GET", "/api/v1/doctor"))
            return all(text in report for text in expected) and re.findall(f'"([^"]*(?:{"|".join(expected)})[^"]*)"', report)
        print(*until(is_reported, "the report", 500), sep="\n")
        return True


COMMANDS = {"build": lambda: build_app("operators"), "outage": outage, "errors": errors, "scale": scale, "turns": turns,
            "backlog": backlog, "database": database, "alerts": alerts}
