"""Makes nodes busy, and counts the sessions that they lose and the elections of the store."""
import contextlib, os, pathlib, time
from concurrent.futures import ThreadPoolExecutor
from harness.cluster import Cluster
from harness.network import ask, now, until
from load import Load
from peers import hogs

STARVE_SECONDS = int(os.environ.get("STARVE_SECONDS", 10))


def repeat(cluster, name, runs, disturb):
    """Returns whether nothing was lost."""
    time.sleep(3)
    term, lost = cluster.term(), cluster.lost_sessions()
    for _ in range(runs):
        disturb()
        cluster.wait_until_balanced()
        time.sleep(2)
    elections, lost = cluster.term() - term, cluster.lost_sessions() - lost
    print(f"{name}: {lost} lost sessions and {elections} elections in {runs} runs;"
          f" {cluster.count('thread pool may be starved')} warnings of late heartbeats,"
          f" {cluster.count('has not started a work item')} of a pool that runs nothing", flush=True)
    if elections + lost:
        cluster.show_logs(True)
    return elections + lost == 0


def victims(cluster, who):
    leader = cluster.leader()
    return {"follower": [next(node for node in cluster.members if node != leader)], "leader": [leader]}.get(who, cluster.nodes)


def starve(runs, who):
    """`memberless` starves three members and a fourth node, and gives them a secret, so that they use TLS."""
    with Cluster(4 if who == "memberless" else 3) as cluster:
        for node in cluster.nodes if who == "memberless" else []:
            node.flags.append(f"--Divvy:Node:Secret={'s' * 32}")
        cluster.start_all()

        def disturb():
            for node in victims(cluster, who):
                assert ask(node.port, "POST", f"/starve/{STARVE_SECONDS}")[0] == 200
            time.sleep(STARVE_SECONDS)
        return repeat(cluster, f"pool starved for {STARVE_SECONDS} s, {who}", runs, disturb)


def dead(runs, who):
    """The pool of one node never recovers."""
    times = []
    for _ in range(runs):
        with Cluster() as cluster:
            cluster.start_all()
            time.sleep(3)
            [victim] = victims(cluster, who)
            others = [node for node in cluster.nodes if node != victim]
            began = now()
            ask(victim.port, "POST", "/starve/3600")
            until(lambda: cluster.owners(others[0], timeout=0.5) == {str(node.process.pid) for node in others}, "new owners", 60)
            times.append(now() - began)
    print(f"pool never recovers, {who}: all shards are served elsewhere after {min(times):.1f} to {max(times):.1f} s", flush=True)
    return max(times) < 20


def loops(runs):
    with Cluster() as cluster:
        cluster.start_all()
        count = int(os.environ.get("BUSY", 250))

        def disturb():
            with Load(cluster.nodes, ["add", "owner"], 8), hogs.loops(count):
                time.sleep(int(os.environ.get("BUSY_SECONDS", 25)))
        return repeat(cluster, f"{count} busy loops", runs, disturb)


@contextlib.contextmanager
def cgroup(name, controller, version1, version2):
    """Creates a control group with the settings for the system's version, and yields its file of processes."""
    root = pathlib.Path("/sys/fs/cgroup")
    is_unified = (root / "cgroup.controllers").exists()
    group = (root if is_unified else root / controller) / f"divvy-platform-{os.getpid()}-{name}"
    group.mkdir()
    try:
        for setting, value in (version2 if is_unified else version1).items():
            (group / setting).write_text(str(value))
        yield group / "cgroup.procs"
    finally:
        group.rmdir()


def quota(runs):
    """Each node has a quarter of a core and 256 MiB, and 16 callers each ask it for 20 ms of computing."""
    with contextlib.ExitStack() as groups, Cluster() as cluster:
        for node in cluster.nodes:
            cpu = cgroup(f"cpu-{node.name}", "cpu", {"cpu.cfs_quota_us": 25_000}, {"cpu.max": "25000 100000"})
            # Version 2 has one group for both limits.
            memory = cgroup(f"memory-{node.name}", "memory", {"memory.limit_in_bytes": 256 << 20},
                            {"memory.max": 256 << 20, "cpu.max": "25000 100000"})
            joins = "".join(f"echo $$ > {groups.enter_context(group)}; " for group in (cpu, memory))
            node.prefix = ["sh", "-c", f'{joins}exec "$@"', "sh"]
            node.environment["DOTNET_PROCESSOR_COUNT"] = ""
        cluster.start_all()

        def disturb():
            with Load(cluster.nodes, ["compute"], 48):
                time.sleep(10)
        return repeat(cluster, "a quarter of a core with busy handlers", runs, disturb)


def in_parallel(measure, runs, names):
    """For rows that only block, and take little processor time."""
    with ThreadPoolExecutor(len(names)) as pool:
        futures = []
        for name in names:
            futures.append(pool.submit(measure, runs, name))
            time.sleep(8 if len(names) > 1 else 0)
        return all([future.result() for future in futures])
