"""Processes of one application on loopback, their load, and what it costs."""
import concurrent.futures, contextlib, glob, http.client, json, os, pathlib, random, re, selectors, shutil, signal, socket, statistics
import subprocess, tempfile, time
from build import APPS, HERE, run

PORT = 23500
now = time.monotonic
os.environ["PATH"] += "".join(f":{path}" for path in glob.glob("/usr/lib/postgresql/*/bin"))


def is_complete(response):
    head, _, body = response.partition(b"\r\n\r\n")
    length = re.search(rb"Content-Length: (\d+)", head)
    return len(body) == int(length[1]) if length else response.endswith(b"\r\n0\r\n\r\n")


class Cluster(contextlib.ExitStack):
    def __init__(self, system, count, port=PORT, flags=()):
        super().__init__()
        self.system, self.count, self.port, self.flags, self.processes = system, count, port, flags, {}
        self.folder = self.enter_context(tempfile.TemporaryDirectory(prefix="divvy-app-"))
        self.has_database = system.startswith(("orleans", "postgres"))
        if self.has_database:
            self.start_database()
        if system.startswith("postgres"):
            self.flags = [f"--Divvy:Store:ConnectionString=Host={self.folder};Username=bench;Database=postgres", *flags]
        if system != "orleans":
            shutil.copy(APPS / system / "appsettings.json", self.folder)
        self.callback(lambda: [self.kill(number) for number in list(self.processes)])

    def start_database(self):
        user = ["runuser", "-u", "postgres", "--"] if os.getuid() == 0 else []
        if user:
            shutil.chown(self.folder, "postgres")
        ask = lambda *command, **options: run(*user, *command, cwd=self.folder, **options)
        ask("initdb", "-D", "db", "-U", "bench", "-A", "trust", "-E", "UTF8")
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
            flags += [f"--Divvy:Node:Port={self.port + 10}", *self.flags]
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

    def start_together(self):
        """After all were killed, none responds alone."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.start, range(self.count)))

    def responds(self, number, key):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port + number)) as connection:
            with contextlib.suppress(OSError):
                connection.request(*(("GET", "/") if self.system == "empty" else ("POST", f"/players/{key}/score")))
                return connection.getresponse().status == 200

    def kill(self, number, gently=False):
        process = self.processes.pop(number)
        process.terminate() if gently else process.kill()
        process.wait()

    def load(self, seconds, key="math.random(1000)", connections=64, is_keyed=False):
        """Returns the successful requests per second, and fails if more than one in a thousand are not."""
        script = pathlib.Path(self.folder, "load.lua")
        route, headers = ("keyed", "{['Idempotency-Key'] = %r .. part .. '-' .. made}" % f"{time.time_ns()}-") if is_keyed else ("score", "nil")
        script.write_text("made = 0\nfunction init(args) part = args[1] end\nfunction request() made = made + 1\n"
                          f"return wrk.format('POST', '/players/player-' .. {key} .. '/{route}', {headers}, '') end\n")
        loads = [subprocess.Popen(
            ["wrk", "-t1", f"-c{(connections + number) // self.count}", f"-d{seconds}s", "--timeout", "10s", "-s", script,
             f"http://127.0.0.1:{self.port + number}", "--", f"{time.time_ns() % 9973}-{number}"], stdout=subprocess.PIPE, text=True)
            for number in range(self.count)]
        report = "".join(load.communicate()[0] for load in loads)
        made, failed = (sum(map(int, re.findall(pattern, report))) for pattern in (r"(\d+) requests in", r"responses: (\d+)"))
        assert failed <= made / 1000, report
        return (made - failed) / seconds

    def post(self, number, path):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port + number, timeout=900)) as connection:
            connection.request("POST", path)
            response = connection.getresponse()
            body = response.read()
            assert response.status == 200, f"{path}: {response.status} {body} {open(f'{self.folder}/{number}.log').read()[-3000:]}"
            return json.loads(body or "null")

    def post_to_all(self, path_of):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda number: self.post(number, path_of(number)), range(self.count)))

    def latencies(self, rate, seconds):
        """Sends requests at a fixed rate, whether or not earlier ones are answered. Returns their milliseconds, in order."""
        idle, found, waiting = [[] for _ in range(self.count)], [], selectors.SelectSelector()
        began, sent = now(), 0
        while len(found) < rate * seconds:
            if sent < rate * seconds and now() >= began + sent / rate:
                number, sent = sent % self.count, sent + 1
                connection = idle[number].pop() if idle[number] else self.enter_context(socket.create_connection(("127.0.0.1", self.port + number)))
                waiting.register(connection, selectors.EVENT_READ, (number, now(), bytearray()))
                connection.sendall(b"POST /players/player-%d/score HTTP/1.1\r\nHost: bench\r\nContent-Length: 0\r\n\r\n" % random.randrange(1000))
            for key, _ in waiting.select(began + sent / rate - now() if sent < rate * seconds else 10):
                number, at, response = key.data
                response += key.fileobj.recv(4096)
                assert response.startswith(b"HTTP/1.1 200"), response
                if is_complete(response):
                    found.append((now() - at) * 1000)
                    idle[number].append(waiting.unregister(key.fileobj).fileobj)
        return sorted(found)

    def pids(self):
        """The applications' processes, and the database's."""
        found = [process.pid for process in self.processes.values()]
        if self.has_database:
            main = int(open(f"{self.folder}/db/postmaster.pid").readline())
            found += [main, *map(int, run("pgrep", "-P", main).split())]
        return found

    def switches(self):
        """The context switches of each thread so far."""
        found = {}
        for status in (path for pid in self.pids() for path in glob.glob(f"/proc/{pid}/task/*/status")):
            with contextlib.suppress(OSError):
                found[status] = sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", open(status).read())))
        return found

    def allocated(self):
        files = [pathlib.Path(self.folder, f"allocated-{process.pid}") for process in self.processes.values()]
        for file, process in zip(files, self.processes.values()):
            file.write_text("")
            process.send_signal(signal.SIGHUP)
        while not all(file.read_text().endswith("\n") for file in files):
            time.sleep(0.01)
        return sum(int(file.read_text()) for file in files)

    def counted(self, load):
        """Runs a load that returns its number of requests. Returns that, and what each has cost."""
        allocated, switches = self.allocated(), self.switches()
        made = load()
        switched = sum(count - switches.get(thread, 0) for thread, count in self.switches().items())
        return made, {"bytes allocated": (self.allocated() - allocated) / made, "context switches": switched / made}

    def traced(self, load):
        """Counts system calls, which slows them down. A commit is a sync of each copy of the log. Empty without perf."""
        events = ["raw_syscalls:sys_enter", "syscalls:sys_enter_fsync", "syscalls:sys_enter_fdatasync"]
        if not shutil.which("perf") or subprocess.run(["perf", "stat", "-e", events[0], "true"], capture_output=True).returncode:
            return {}
        command = ["perf", "stat", "-x,", "-e", ",".join(events), "-p", ",".join(map(str, self.pids()))]
        perf = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        time.sleep(0.5)
        made = load()
        perf.send_signal(signal.SIGINT)
        counts = dict((event, int(count)) for count, event in re.findall(r"^(\d+),,([\w:]+)", perf.communicate()[1], re.M))
        calls, *syncs = (counts.get(event, 0) / made for event in events)
        return {"system calls": calls, "commits": sum(syncs) / (1 if self.system == "orleans" else self.count)} if calls else {}

    def peak_megabytes(self):
        """The most that any of the processes has had."""
        return max(int(re.search(r"VmHWM:\s+(\d+)", open(f"/proc/{process.pid}/status").read())[1])
                   for process in self.processes.values()) * 1024 / 1e6

    def processor_seconds(self):
        return statistics.mean(sum(map(int, open(f"/proc/{process.pid}/stat").read().split()[13:15]))
                               for process in self.processes.values()) / os.sysconf("SC_CLK_TCK")

    def megabytes(self):
        return statistics.mean(int(open(f"/proc/{process.pid}/statm").read().split()[1])
                               for process in self.processes.values()) * os.sysconf("SC_PAGE_SIZE") / 1e6
