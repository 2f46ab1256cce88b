"""Records of a log into 1,000 entities, in an application that is built from packages, on three nodes.

usage: bench/run.py sources build                     builds it
       bench/run.py sources rate ENGINE [ROUNDS]      records from memory against durable calls; ENGINE is embedded or postgres
       bench/run.py sources memory ENGINE [RECORDS]   the heaps while a backlog is read, and then one of ten times its size
       bench/run.py sources rabbit [RECORDS]          through RabbitMQ, with kills, a restart of the broker and a recreated stream

Exits with 1 if a target is missed. `rabbit` needs eng/install-peers.sh, and the built divvy command or its path in DIVVY.
"""
import os, signal, statistics, subprocess, time
from harness.builds import DIVVY, ROOT, build_app
from harness.cluster import Cluster
from harness.figures import record
from harness.network import call, free_port, now, until
from harness.postgres import Postgres

STREAMS = ["orders-0", "orders-1", "orders-2"]


def ask_any(cluster, method, path, **options):
    return next(filter(None, (call(node.port, method, path, **{"timeout": 40, **options}) for node in cluster.nodes)), None)


def statuses(cluster, partitions):
    return [ask_any(cluster, "GET", f"/partitions/{name}") or {} for name in partitions]


def offsets(cluster, partitions):
    return sum(status.get("offset") or 0 for status in statuses(cluster, partitions))


def audit(cluster, count):
    """An order's amount is its number, so a lost record and a repeated one do not cancel out."""
    totals = [total for tenant in "ab" for total in until(lambda: ask_any(cluster, "GET", "/totals", headers={"Authorization": f"Bearer ann@{tenant}"}), "the totals")]
    found = tuple(sum(total[name] for total in totals) for name in ("count", "sum", "outOfOrder"))
    print(f"{found[0]:,} of {count:,} records are counted; their sum is off by {found[1] - count * (count - 1) // 2}; {found[2]} out of order", flush=True)
    return found == (count, count * (count - 1) // 2, 0)


class MemoryCluster(Cluster):
    def __init__(self, engine):
        super().__init__()
        self.total = 0
        if engine == "postgres":
            connection = self.enter_context(Postgres()).connection
            for node in self.nodes:
                node.flags += [f"--Divvy:Store:ConnectionString={connection}", "--Divvy:Node:Diskless=false"]
        (self.directory / "end").touch()
        self.start_all()

    def read(self, records, meanwhile=lambda: None):
        """Adds a backlog, and returns the rate at which it is committed and checkpointed."""
        began = now()
        self.total += records
        os.truncate(self.directory / "end", self.total // 4000)
        for partition in "0123":
            until(lambda: meanwhile() or offsets(self, partition) == self.total // 4, "the end of the backlog", 1800)
        return records / (now() - began)


def rate(engine, rounds=5):
    with MemoryCluster(engine) as cluster:
        calls = lambda callers, seconds: call(cluster.nodes[0].port, "POST", f"/calls?callers={callers}&seconds={seconds}")
        measure = lambda: (cluster.read(400_000), calls(64, 3), calls(256, 3))
        print("cold: {:,.0f} records per second; {:,.0f} calls with 64 callers, {:,.0f} with 256".format(*measure()), flush=True)
        for _ in range(3):
            measure()
        results = [measure() for _ in range(rounds)]
        record("records/s", *(result[0] for result in results))
        ratios = [statistics.median(result[0] / result[column] for result in results) for column in (1, 2)]
        medians = map(statistics.median, zip(*results))
        print("warm: {:,.0f} records per second; {:,.0f} calls with 64 callers, {:,.0f} with 256; ratios {:.1f} and {:.1f}".format(*medians, *ratios))
        return audit(cluster, cluster.total) and ratios[0] >= 5


def memory(engine, records=400_000):
    with MemoryCluster(engine) as cluster:
        def largest_heap(backlog):
            heaps = []
            cluster.read(backlog, lambda: (heaps.append(sum(call(node.port, "GET", "/heap") for node in cluster.nodes)), time.sleep(1)) and None)
            print(f"backlog of {backlog:,}: the three heaps have up to {max(heaps) / 1e6:.0f} MB, and {statistics.median(heaps) / 1e6:.0f} MB as their median", flush=True)
            return max(heaps)
        small, large = largest_heap(records), largest_heap(10 * records)
        return audit(cluster, cluster.total) and large < 1.5 * small


class Broker:
    def __init__(self, cluster):
        self.cluster, self.port, self.directory = cluster, free_port(), cluster.directory / "rabbitmq"
        self.environment = {**os.environ, "RABBITMQ_DIST_PORT": str(free_port()), "ERL_EPMD_PORT": str(free_port())}

    def start(self):
        log = self.cluster.directory / "rabbitmq.log"
        log.write_text("")
        self.process = self.cluster.spawn("rabbitmq", ROOT / "eng/rabbitmq.sh", self.directory, self.port, env=self.environment)
        self.cluster.callback(lambda process=self.process: (process.terminate(), process.wait()))
        until(lambda: "completed with" in log.read_text(), "the broker")

    def kill(self):
        os.kill(int((self.directory / "pid").read_text()), signal.SIGKILL)
        self.process.wait()


def rabbit(records=1_000_000):
    with Cluster() as cluster:
        broker, first = Broker(cluster), cluster.nodes[0]
        divvy = lambda *words: subprocess.run([DIVVY, *words, "--server", f"127.0.0.1:{first.admin}"], capture_output=True, text=True).stdout.strip()
        entities = lambda *words: divvy("entities", *words, "-n", "platform")
        broker.start()
        for node in cluster.nodes:
            node.flags.append(f"--Broker=127.0.0.1:{broker.port}")
        cluster.start_all()
        # The pause builds up a backlog, so that every fault meets batches in flight.
        divvy("ns", "pause", "platform")
        for start in range(0, records, 100_000):
            assert call(first.port, "POST", f"/publish?first={start}&count={min(100_000, records - start)}") is not None
        divvy("ns", "resume", "platform")
        for step, victim in enumerate([cluster.nodes[0], broker, cluster.nodes[1], cluster.nodes[2]], 1):
            read = until(lambda: (found := offsets(cluster, STREAMS)) >= step * records // 8 and found, "more records", 600)
            print(f"killing {getattr(victim, 'name', 'the broker')} at {read:,} records", flush=True)
            if victim is broker:
                broker.kill()
                broker.start()
            else:
                victim.stop()
                cluster.start(victim)
                until(lambda: cluster.owners(victim), f"{victim.name} again", 300)
        until(lambda: offsets(cluster, STREAMS) == records, "all records", 900)
        is_exact = audit(cluster, records)
        print(f"{cluster.count('repeats from')} logged cases of repeats")

        assert call(first.port, "DELETE", "/stream") is not None
        assert call(first.port, "POST", f"/publish?first={records}&count=10000") is not None
        until(lambda: "(replaced)" in divvy("safe") and entities("status").count("replaced") == len(STREAMS), "the report")
        print(divvy("safe"), entities("status"), statuses(cluster, STREAMS)[0]["cause"], sep="\n")
        is_exact &= audit(cluster, records)
        for name in STREAMS:
            entities("replay", "orders", name, "--yes")
        until(lambda: offsets(cluster, STREAMS) == 10_000, "the records of the new stream")
        return audit(cluster, records + 10_000) and is_exact


COMMANDS = {"build": lambda: build_app("sources"), "rate": rate, "memory": memory, "rabbit": rabbit}
