"""The activation, planning and moves of many shards.

usage: bench/run.py coordination build                            builds Divvy.Benchmarks, for planner, history and ROUTERS
       bench/run.py coordination moves [RUNS [STORE...]]          the times of `divvy lab failover`; STORE is embedded or etcd
       bench/run.py coordination builds REFERENCE OTHER [RUNS]    its first three scenarios for two directories with a divvy
                                                                  command, at RATE (500) requests a second
       bench/run.py coordination scale [SHARDS [INSTANCES]]       a server in memory activates all shards, and drains an instance
       bench/run.py coordination history [SHARDS [INSTANCES [SERVERS [SECONDS]]]]
                                                                  what the instances' reports of traffic cost a server
       bench/run.py coordination planner                          plans for 100,000 shards on 1,000 instances

For scale, SERVER has more options of the server, ROUTERS connects that many routers before the drain, and KILL=1 kills a
further instance when a tenth of the shards is active.
"""
import contextlib, json, os, pathlib, re, statistics, tempfile, time
from failover import builds, moves
from harness.builds import BENCH, DIVVY, require, run
from harness.comparing import report
from harness.network import ask, call, free_port, now, until
from harness.processes import Processes, megabytes, processor_seconds

BENCHMARKS = BENCH / "Divvy.Benchmarks/bin/Release/net11.0/Divvy.Benchmarks"


class Servers(Processes):
    """The servers of the namespace "big"."""

    def __init__(self, count):
        require(DIVVY)
        super().__init__()
        self.ports = [(free_port(), free_port()) for _ in range(count)]
        self.admin = self.ports[0][1]
        self.addresses = ",".join(f"http://127.0.0.1:{port}" for port, _ in self.ports)

    def start(self, shards, flags_of):
        started = [self.spawn(f"n{number}", DIVVY, "server", "--listen", f"127.0.0.1:{port}", "--http", f"127.0.0.1:{admin}",
                              "--namespace", "big", "--shards", shards, *flags_of(f"n{number}"))
                   for number, (port, admin) in enumerate(self.ports)]
        until(lambda: ask(self.admin, "GET", "/ready")[0] == 200, "the servers")
        return started

    def add_instances(self, name, count, *flags):
        """They share one process."""
        return self.spawn(name, DIVVY, "client", "--server", self.addresses, "--namespace", "big", "--clients", count, "--duration", "0s", *flags)

    def metric(self, pattern):
        found = re.search(rf"^{pattern}\S* (\S+)", ask(self.admin, "GET", "/metrics")[1], re.M)
        return float(found[1]) if found else 0

    def wait_until_active(self, shards):
        until(lambda: self.metric(r'divvy_shards\{\S*phase="stable"') >= shards, f"{shards} active shards", 600, 0.2)


@contextlib.contextmanager
def timed(what, server):
    began, used = now(), processor_seconds(server)
    yield
    report(f"{what}, s", [now() - began])
    report(f"{what}, the server's processor time, s", [processor_seconds(server) - used])
    report(f"{what}, the server's MB", [megabytes(server)])


def scale(shards=100_000, instances=100):
    with Servers(1) as servers:
        [server] = servers.start(shards, lambda _: os.environ.get("SERVER", "").split())
        with timed("all active", server):
            servers.add_instances("instances", instances)
            if os.environ.get("KILL"):
                # Its name sorts first, so it is among the first to get shards.
                victim = servers.add_instances("killed", 1, "--id", "a")
                servers.wait_until_active(shards // 10)
                with timed("first takeover", server):
                    victim.kill()
                    until(lambda: servers.metric(r'divvy_steps_total\{kind="takeover"'), "a takeover", 600, 0.2)
            servers.wait_until_active(shards)
        assert not re.search("^(?!.*unhealthy: a/).*has lost its session", servers.log_of("n0").read_text(), re.M), "a session has expired"
        assert "not renewed in time" not in servers.log_of("instances").read_text(), "a session was not renewed"
        with timed("at rest", server):
            time.sleep(5)
        if count := os.environ.get("ROUTERS"):
            with timed("all routers have the table", server):
                routers = servers.spawn("routers", BENCHMARKS, "routers", servers.addresses, "big", count)
                servers.wait_for_log("routers", routers, f"routers have {shards} routes", 600)
        with timed("drain", server):
            run(DIVVY, "drain", "instance-1", "--namespace", "big", "--server", f"http://127.0.0.1:{servers.admin}")
            until(lambda: '"shards":0' in ask(servers.admin, "GET", "/api/v1/namespaces/big/instances/instance-1")[1], "the drain", 600, 0.2)
            servers.wait_until_active(shards)


def history(shards=100_000, instances=100, count=3, seconds=30):
    """Each instance reports 2,000 requests a second, spread over all its shards."""
    require(BENCHMARKS)
    with Servers(count) as servers:
        peers = ",".join(f"n{number}=http://127.0.0.1:{free_port()}" for number in range(count))
        started = servers.start(shards, lambda name: ["--name", name, "--data-dir", name, "--peers", peers, "--session-ttl", "60s"])
        mean = lambda measure: statistics.mean(map(measure, started))

        def count_writes(lasts):
            before = servers.metric("etcd_debugging_mvcc_current_revision")
            time.sleep(lasts)
            return servers.metric("etcd_debugging_mvcc_current_revision") - before

        def observe(what):
            before = mean(processor_seconds)
            # Many writes mean that shards are still moving, and the period says nothing about the history.
            report(f"{what}, writes", [count_writes(seconds)])
            report(f"{what}, % of a core", [(mean(processor_seconds) - before) * 100 / seconds])
            report(f"{what}, MB", [mean(megabytes)])

        servers.add_instances("instances", instances)
        servers.wait_until_active(shards)
        until(lambda: count_writes(5) < 10, "the end of the moves", 600)
        time.sleep(seconds)
        observe("without reports")
        servers.spawn("traffic", BENCHMARKS, "traffic", servers.addresses, "big", instances, shards)
        for what in "with reports, at first", "with reports", "with reports":
            observe(what)
        print("the first server's samples:", str(call(servers.admin, "GET", "/api/v1/namespaces/big/traffic?seconds=8"))[:300])


def planner():
    require(BENCHMARKS)
    with tempfile.TemporaryDirectory() as folder:
        run(BENCHMARKS, "--filter", "*PlannerBench.Full*", "*PlannerBench.OneLost*", "--job", "short", "--inProcess",
            "--exporters", "json", "--artifacts", folder)
        for one in json.loads(next(pathlib.Path(folder).glob("results/*.json")).read_text())["Benchmarks"]:
            strategy = re.search(r"Strategy: [\w.]*?(\w+)\)", one["FullName"])[1]
            report(f"{strategy}: {one['Method']}, ms", [one["Statistics"]["Median"] / 1e6])


def build():
    run("dotnet", "build", BENCH / "Divvy.Benchmarks", "-c", "Release")


COMMANDS = {command.__name__: command for command in (build, moves, builds, scale, history, planner)}
