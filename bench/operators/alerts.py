"""Makes the alerts in EXPECTED fire in Prometheus, with their real durations. Each kind of fault has a cluster of its own."""
import base64, collections, contextlib, json, re, signal, threading, time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from harness.builds import DIVVY, ROOT
from harness.cluster import Cluster
from harness.network import ask, call, free_port, now, until
from harness.postgres import Postgres

RULES = ROOT / "deploy/prometheus/alerts.yml"
SPACE = "/api/v1/namespaces/platform"
EXPECTED = {
    "entities": "WorkIsParked MessagesAreLate TimersAreLate EffectsKeepFailing ProjectionLags MethodFails NamespaceIsPaused ShardFillsUp HandlersFail",
    "source": "SourceIsStopped",
    "database": "DatabaseFails CommitsFail MovesDoNotEnd ServerDown",
    "full": "StoreFillsUp ShardsUnowned CountsAreIncomplete",
    "quorum": "LeaderChanges NoLeader NoController",
    "server": "SlowDisk StoreNearsQuota TooFewServers NoServer",
}


class Run(contextlib.ExitStack):
    """Prometheus, and what has fired in it."""

    def __init__(self):
        super().__init__()
        self.port, self.targets, self.fired, self.stopped = free_port(), {}, collections.defaultdict(dict), threading.Event()
        self.host, self.began = self.enter_context(Cluster(0)), now()

    def add_cluster(self, job, *flags, **environment):
        cluster = self.enter_context(Cluster())
        for node in cluster.nodes:
            node.flags += ["--Divvy:Node:Shards=12", "--Divvy:Node:SessionTtl=6s", "--Divvy:Node:ElectionTimeout=1s", "--Divvy:Node:DeadAfter=1h", *flags]
            node.environment.update(environment)
        cluster.start_all()
        self.targets[job] = [node.admin for node in cluster.nodes]
        return cluster

    def start_prometheus(self):
        jobs = [{"job_name": f"divvy-{job}", "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports]}]} for job, ports in self.targets.items()]
        config = self.host.directory / "prometheus.yml"
        config.write_text(json.dumps({"global": {"scrape_interval": "15s", "evaluation_interval": "15s"}, "rule_files": [str(RULES)], "scrape_configs": jobs}))
        self.host.spawn("prometheus", "prometheus", f"--config.file={config}", f"--web.listen-address=127.0.0.1:{self.port}", "--storage.tsdb.path=data")
        until(lambda: call(self.port, "GET", "/api/v1/rules"), "Prometheus")
        self.began = now()

    def look(self):
        for alert in (call(self.port, "GET", "/api/v1/alerts") or {"data": {"alerts": []}})["data"]["alerts"]:
            job, name = alert["labels"].get("job", "any").removeprefix("divvy-"), alert["labels"]["alertname"].removeprefix("Divvy")
            if alert["state"] == "firing" and name not in self.fired[job]:
                self.fired[job][name] = now() - self.began
                print(f"{now() - self.began:4.0f} s  {job}: {name}: {alert['annotations']['summary']}", flush=True)

    def repeat(self, action, seconds):
        while not self.stopped.wait(seconds):
            action()


def stay_healthy(run, cluster):
    """It has messages, effects, timers and a projection, and one node after the other is restarted."""
    for number in range(10_000):
        if run.stopped.wait(2):
            return
        node = cluster.nodes[number % 3]
        call(node.port, "POST", f"/remind/r{number % 5}", timeout=20)
        if number in (30, 46, 62):
            node.stop(gently=True)
            cluster.start(node)
            until(lambda: cluster.owners(node), f"{node.name} again")


def fill_a_shard(node):
    """Five of these states take 86 % of a shard's 1 MiB."""
    for number in range(100):
        call(node.port, "POST", f"/fill/large{number}?bytes=180000")
        time.sleep(0.5)
        if call(node.admin, "GET", f"{SPACE}/storage")["total"]["fullestShardPercent"] > 80:
            return


def fail_entities(run, cluster):
    node, other = cluster.nodes[0], cluster.nodes[2]
    other.process.terminate()
    other.process.wait()
    other.flags.append("--FailsToLoad=true")
    cluster.start(other)
    (cluster.directory / "down").touch()
    until(lambda: call(node.port, "POST", "/bills?senders=1&each=3") is not None, "the bills")
    call(node.port, "POST", "/remind/ann")
    fill_a_shard(node)
    time.sleep(15)
    call(node.admin, "POST", f"{SPACE}/pause", {})
    run.repeat(lambda: call(node.port, "POST", "/check/bob?fails=true"), 3)


def fail_database(run, cluster, postgres):
    postgres.crash()
    cluster.nodes[2].process.kill()
    run.repeat(lambda: [call(cluster.nodes[0].port, "POST", f"/fill/k{key}?bytes=1", timeout=1) for key in range(6)], 5)


def fill_store(run, cluster):
    """At 40 kB a second, the last fifth of the 8 MiB lasts 40 s."""
    node = cluster.nodes[0]
    for number in range(10_000):
        if ask(node.port, "POST", f"/fill/k{number}?bytes=40000")[0] == 507:
            break
        if run.stopped.wait(1):
            return
    rejected = now() - run.began
    print(f"{rejected:4.0f} s  full: the first 507; safe: {call(node.admin, 'GET', '/api/v1/safety')['sentence']}", flush=True)
    for one in cluster.nodes:
        call(node.admin, "POST", f"{SPACE}/instances/{one.name}/cordon")
    cluster.nodes[2].process.kill()
    assert run.fired["full"].get("StoreFillsUp", rejected) < rejected, "the alert came after the first 507"


def lose_quorum(run, cluster):
    for _ in range(8):
        leader = cluster.leader()
        leader.process.send_signal(signal.SIGSTOP)
        time.sleep(5)
        leader.process.send_signal(signal.SIGCONT)
        time.sleep(5)
    for node in cluster.nodes[1:]:
        node.process.kill()


def slow_disk(run, server, port, failpoints):
    put = lambda key, size: call(port, "POST", "/v3/kv/put", {"key": base64.b64encode(key.encode()).decode(), "value": "eHh4" * (size // 3)})
    for number in range(34):
        put(f"large{number}", 100_000)
    call(failpoints, "PUT", "/walBeforeFdatasync", text="sleep(600)")
    while "SlowDisk" not in run.fired["server"] and not run.stopped.wait(3):
        put("small", 3)
    server.kill()


def prepare(run, job):
    """Starts the processes of a job, and returns the function that provokes its faults."""
    if job == "server":
        port, failpoints = free_port(), free_port()
        server = run.host.spawn(
            "server", DIVVY, "server", f"--listen=127.0.0.1:{port}", f"--http=127.0.0.1:{free_port()}", f"--failpoints=127.0.0.1:{failpoints}",
            "--data-dir=store", "--quota-bytes=4000000")
        until(lambda: call(port, "POST", "/v3/maintenance/status"), "the server")
        run.targets[job] = [port]
        return partial(slow_disk, run, server, port, failpoints)
    if job in ("healthy", "database"):
        postgres = run.enter_context(Postgres())
        cluster = run.add_cluster(job, f"--Divvy:Store:ConnectionString={postgres.connection}", "--Divvy:Node:Diskless=false")
        return partial(stay_healthy, run, cluster) if job == "healthy" else partial(fail_database, run, cluster, postgres)
    if job == "entities":
        return partial(fail_entities, run, run.add_cluster(job, "--Divvy:Store:MaxBytes=3000000"))
    if job == "source":
        # The pause of the job above would stop the reader, and with it its report.
        return (run.add_cluster(job).directory / "down").touch
    if job == "full":
        # The heap limit of a container with 256 MiB.
        return partial(fill_store, run, run.add_cluster(job, DOTNET_GCHeapHardLimit=f"{192 << 20:x}"))
    return partial(lose_quorum, run, run.add_cluster(job))


def alerts(*chosen):
    jobs = {name: job for job, names in EXPECTED.items() for name in names.split()}
    wanted = chosen or list(jobs)
    shipped = re.findall(r"alert: Divvy(\w+)", RULES.read_text())
    print(f"no fault provokes: {sorted(set(shipped) - set(jobs))}")
    assert set(wanted) <= set(jobs), f"no fault provokes {set(wanted) - set(jobs)}"
    with Run() as run, ThreadPoolExecutor(6) as pool:
        provocations = [prepare(run, job) for job in ["healthy", *{jobs[name] for name in wanted}]]
        run.start_prometheus()
        faults = list(map(pool.submit, provocations))
        missing = lambda: [name for name in wanted if name not in run.fired[jobs[name]]]
        try:
            while missing() and now() < run.began + 16 * 60:
                run.look()
                time.sleep(1)
        finally:
            run.stopped.set()
        print(f"not fired: {missing()}; fired for the healthy cluster: {sorted(run.fired['healthy'])}")
        for fault in faults:
            fault.result()
        return not missing() and not run.fired["healthy"]
