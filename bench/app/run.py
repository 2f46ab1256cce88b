#!/usr/bin/env python3
"""The README's program as a user builds it, beside the same on Orleans with PostgreSQL and an empty web application.

usage: bench/app/run.py build                      packs Divvy and publishes the applications
       bench/app/run.py ROW [RUNS [SYSTEM...]]     runs the systems in turns, 5 times by default, and prints the medians
       bench/app/run.py all [RUNS]                 all rows, which takes about two hours

start   from process start to the first response, with a new data directory and with an existing one
http    64 connections to each of three processes in equal parts, 1,000 keys: the first 10 s, and warm
writes  durable writes by call (bench/nodes/store.sh), also beside Orleans in memory
calls   typed calls and a routed HttpClient (bench/peers), beside Orleans and a bare HttpClient
forward RequireShard through a random node (bench/peers), beside Orleans behind an endpoint
scale   100,000 shards on 100 instances (bench/coordination/scale.sh)
gateway beside HAProxy (bench/gateway/compare.sh)
size    the application's assemblies
rest    processor time and memory of a node of three, a minute after its start
keys    memory of a node of three with KEYS (1,000,000) keys, and the time from its restart until it serves them

Needs wrk, haproxy, redis-server and PostgreSQL's server programs.
Uses loopback ports from 23500. APPS names the folder of the applications.
"""
import contextlib, glob, http.client, os, pathlib, re, shutil, statistics, subprocess, sys, tempfile, time

HERE = pathlib.Path(__file__).resolve().parent
ROOT, PORT = HERE.parents[1], 23500
APPS = pathlib.Path(os.environ.get("APPS", f"{tempfile.gettempdir()}/divvy-apps"))
now = time.monotonic
os.environ["PATH"] += "".join(f":{path}" for path in glob.glob("/usr/lib/postgresql/*/bin"))


def run(*command, **options):
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def build():
    shutil.rmtree(APPS, ignore_errors=True)
    run(ROOT / "eng/pack.sh", APPS / "feed")
    for name in "empty", "divvy":
        run("dotnet", "new", "web", "-n", "app", "-o", source := APPS / "source" / name, "--no-restore")
        if name == "divvy":
            shutil.copy(ROOT / "samples/Scores/Program.cs", source)
            run("dotnet", "add", source, "package", "Divvy.Sdk", "--version", "0.*", "--no-restore")
        run("dotnet", "publish", source, "-o", APPS / name, "-p:NuGetAudit=false",
            f"-p:RestoreAdditionalProjectSources={APPS / 'feed'}", f"-p:RestorePackagesPath={APPS / 'packages'}")
    run("dotnet", "publish", HERE / "orleans", "-o", APPS / "orleans")
    # Peers are compiled ahead as a whole. Divvy has only the precompiled assemblies that its packages bring.
    for name, source in ("writes/divvy", "nodes"), ("peers/divvy", "peers/divvy"):
        run("dotnet", "publish", HERE.parent / source, "-o", APPS / name, "-p:PublishReadyToRun=false")
        shutil.copytree(next(APPS.glob("divvy/runtimes/linux-x64/lib/*")), APPS / name, dirs_exist_ok=True)
    for name, source in ("writes/orleans", "nodes"), ("peers/orleans", "peers/orleans"), ("peers/bare", "peers/bare"):
        run("dotnet", "publish", HERE.parent / source, "-o", APPS / name, "-p:PublishReadyToRun=true")
    run("dotnet", "build", HERE.parent / "gateway/Peer", "-c", "Release")
    run(ROOT / "divvy", "--version")


class Cluster(contextlib.ExitStack):
    def __init__(self, system, count, port=PORT):
        super().__init__()
        self.system, self.count, self.port, self.processes = system, count, port, {}
        self.folder = self.enter_context(tempfile.TemporaryDirectory(prefix="divvy-app-"))
        if system == "orleans":
            self.start_database()
        else:
            shutil.copy(APPS / system / "appsettings.json", self.folder)
        self.callback(lambda: [self.kill(number) for number in list(self.processes)])

    def start_database(self):
        user = ["runuser", "-u", "postgres", "--"] if os.getuid() == 0 else []
        if user:
            shutil.chown(self.folder, "postgres")
        ask = lambda *command, **options: run(*user, *command, cwd=self.folder, **options)
        ask("initdb", "-D", "db", "-U", "bench", "-A", "trust")
        ask("pg_ctl", "-D", "db", "-l", "db/log", "-o", f"-k {self.folder} -h '' -N 350", "start")
        self.callback(ask, "pg_ctl", "-D", "db", "stop", "-m", "immediate")
        ask("psql", "-h", self.folder, "-U", "bench", "postgres", input=(HERE.parent / "nodes/orleans.sql").read_text())

    def start(self, number):
        """Returns the seconds until its first successful response."""
        began, flags = now(), ["--urls", f"http://127.0.0.1:{self.port + number}"]
        if self.system == "orleans":
            flags += [f"--silo={self.port + 10 + number}", f"--primary={self.port + 10}",
                      f"--database=Host={self.folder};Username=bench;Database=postgres;Max Auto Prepare=8;No Reset On Close=true"]
        else:
            flags += [f"--Divvy:Node:Port={self.port + 10}"]
        with open(f"{self.folder}/{number}.log", "a") as log:
            self.processes[number] = subprocess.Popen(
                [APPS / self.system / "app", *flags], stdout=log, stderr=log, cwd=self.folder)
        while not self.responds(number, "first"):
            assert self.processes[number].poll() is None and now() - began < 120, open(log.name).read()
            time.sleep(0.01)
        return now() - began

    def start_all(self):
        for number in range(self.count):
            self.start(number)
        time.sleep(5)

    def responds(self, number, key):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port + number)) as connection:
            with contextlib.suppress(OSError):
                connection.request(*(("GET", "/") if self.system == "empty" else ("POST", f"/players/{key}/score")))
                return connection.getresponse().status == 200

    def kill(self, number, gently=False):
        process = self.processes.pop(number)
        process.terminate() if gently else process.kill()
        process.wait()

    def load(self, seconds, key="math.random(1000)", connections=64):
        """Returns the successful requests per second, and fails if more than one in a thousand are not."""
        script = pathlib.Path(self.folder, "load.lua")
        script.write_text("made = 0\nfunction init(args) part = args[1] end\nfunction request() made = made + 1\n"
                          f"return wrk.format('POST', '/players/player-' .. {key} .. '/score', nil, '') end\n")
        loads = [subprocess.Popen(
            ["wrk", "-t1", f"-c{(connections + number) // self.count}", f"-d{seconds}s", "--timeout", "10s", "-s", script,
             f"http://127.0.0.1:{self.port + number}", "--", f"{time.time_ns() % 9973}-{number}"], stdout=subprocess.PIPE, text=True)
            for number in range(self.count)]
        report = "".join(load.communicate()[0] for load in loads)
        made, failed = (sum(map(int, re.findall(pattern, report))) for pattern in (r"(\d+) requests in", r"responses: (\d+)"))
        assert failed <= made / 1000, report
        return (made - failed) / seconds

    def processor_seconds(self):
        return statistics.mean(sum(map(int, open(f"/proc/{process.pid}/stat").read().split()[13:15]))
                               for process in self.processes.values()) / os.sysconf("SC_CLK_TCK")

    def megabytes(self):
        return statistics.mean(int(open(f"/proc/{process.pid}/statm").read().split()[1])
                               for process in self.processes.values()) * os.sysconf("SC_PAGE_SIZE") / 1e6


def start(system):
    with Cluster(system, 1) as cluster:
        first = cluster.start(0)
        cluster.kill(0, gently=True)
        return {"first start, s": first, "restart, s": cluster.start(0)}


def requests(system):
    with Cluster(system, 3) as cluster:
        cluster.start_all()
        cold = cluster.load(10)
        # The runtime optimises hot code in the background, and needs pauses for that on a small machine.
        for _ in range(int(os.environ.get("BURSTS", 10))):
            cluster.load(1)
            time.sleep(2)
        return {"first 10 s, /s": cold, "warm, /s": cluster.load(8)}


def writes(system):
    report = run("env", "ONLY=writes", f"BENCH={APPS}/writes/{system.split('-')[0]}", HERE.parent / "nodes/store.sh", 8, system)
    return {f"{what}, /s": int(rate.replace(",", "")) for what, rate in re.findall(r"writes, (.+?) +([\d,]+) /s", report)}


def rest(system):
    with Cluster(system, 3) as cluster:
        cluster.start_all()
        time.sleep(int(os.environ.get("WAIT", 55)))
        before = cluster.processor_seconds()
        time.sleep(20)
        return {"% of a core": (cluster.processor_seconds() - before) * 5, "MB": cluster.megabytes()}


def keys(system):
    with Cluster(system, 3) as cluster:
        cluster.start_all()
        stored, wanted, rate = 0, int(os.environ.get("KEYS", 1_000_000)), 0
        while stored < wanted:
            seconds = 2 if wanted - stored < 10 * rate else 10
            stored += seconds * (rate := cluster.load(seconds, "part .. '-' .. made", 384))
        loaded = cluster.megabytes()
        time.sleep(30)
        rested = cluster.megabytes()
        cluster.kill(2, gently=True)
        restarted = cluster.start(2)
        time.sleep(10)
        cluster.kill(1)
        return {"keys": stored, "MB at once": loaded, "MB after 30 s": rested, "restart, s": restarted, "after kill -9, s": cluster.start(1)}


def scale(_):
    report = run(HERE.parent / "coordination/scale.sh")
    assert "expired" not in report, report
    active, _, drained = (int(ms) / 1000 for ms in re.findall(r"(\d+) ms, server", report))
    return {"all active, s": active, "drain, s": drained}


def size(system):
    return {f"{name}, MB": sum(file.stat().st_size for file in (APPS / system).glob(pattern)) / 1e6
            for name, pattern in (("portable", "*.dll"), ("precompiled", "runtimes/**/*.dll"))}


PEERS = [f"PEERS={APPS}/peers", "WARM=1", "CLOSED=5", HERE.parent / "peers/run.sh", "f"]
# These take turns and print medians themselves. A command is followed by the number of runs, and by its arguments.
SCRIPTS = {"calls": (["BURSTS=5", *PEERS], "calls orleans multiplex bare divvy"),
           "forward": (["BURSTS=15", *PEERS], "web-divvy web-orleans"),
           "gateway": ([f"DIVVY={ROOT}/divvy", HERE.parent / "gateway/compare.sh"], "3")}
ROWS = {"start": (start, "divvy empty"), "http": (requests, "divvy orleans"), "rest": (rest, "divvy"), "keys": (keys, "divvy"),
        "writes": (writes, "divvy orleans-postgres orleans-memory"), "scale": (scale, "divvy"), "size": (size, "divvy")}


def report_row(row, runs, systems):
    if row in SCRIPTS:
        command, usual = SCRIPTS[row]
        return print(run("env", *command, runs, *(systems or usual.split())))
    measure, usual = ROWS.get(row) or sys.exit(__doc__)
    results = {system: [] for system in systems or usual.split()}
    for _ in range(int(runs)):
        for system, found in results.items():
            found.append(measure(system))
    show = lambda value: f"{value:,.0f}" if value >= 100 else f"{value:.2f}"
    for system, found in results.items():
        for name in found[0]:
            values = [one[name] for one in found]
            print(f"{system:18}{name:18}{show(statistics.median(values)):>10}  ({show(min(values))} to {show(max(values))})")


if __name__ == "__main__":
    chosen, count, *named = sys.argv[1:] + ["5"] if len(sys.argv) == 2 else sys.argv[1:] or sys.exit(__doc__)
    if chosen == "build":
        sys.exit(build())
    for one in [*ROWS, *SCRIPTS] if chosen == "all" else [chosen]:
        print(f"== {one}", flush=True)
        report_row(one, count, named)
