"""Processes of one application on loopback, their load, and what it costs."""
import concurrent.futures, contextlib, glob, pathlib, random, re, selectors, shutil, signal, socket, statistics, subprocess, time
from harness.builds import APPS, BENCH
from harness.cluster import Cluster
from harness.network import ask, now, until
from harness.postgres import Postgres
from harness.processes import megabytes, processor_seconds


def is_complete(response):
    head, _, body = response.partition(b"\r\n\r\n")
    length = re.search(rb"Content-Length: (\d+)", head)
    return len(body) == int(length[1]) if length else response.endswith(b"\r\n0\r\n\r\n")


class Counters(Cluster):
    """The processes of one of the systems, with a database if it needs one."""

    def __init__(self, system, count, flags=()):
        super().__init__(count, APPS / system / "app.dll", flags, as_in_readme=True)
        self.system, self.size = system, count
        self.postgres = self.enter_context(Postgres()) if system.startswith(("orleans", "postgres")) else None
        if system == "orleans":
            self.postgres.ask((BENCH / "writes/orleans.sql").read_text())
            self.flags += [f"--primary={self.nodes[0].raft}",
                           f"--database={self.postgres.socket_connection};Max Auto Prepare=8;No Reset On Close=true"]
            for node in self.nodes:
                node.flags.append(f"--silo={node.raft}")
        elif self.postgres:
            self.flags.append(f"--Divvy:Store:ConnectionString={self.postgres.socket_connection}")

    @property
    def processes(self):
        return [node.process for node in self.nodes]

    def time_start(self, number):
        """Returns the seconds until its first successful response."""
        node, began = self.nodes[number], now()
        request = ("GET", "/") if self.system == "empty" else ("POST", "/players/first/score")

        def responds():
            assert node.process.poll() is None, f"{node.name} has exited"
            return ask(node.port, *request)[0] == 200

        self.start(node)
        until(responds, f"a response of {node.name}", delay=0.01)
        return now() - began

    def start_all(self):
        for number in range(self.size):
            self.time_start(number)
        time.sleep(5)

    def start_together(self):
        """After all were killed, none responds alone."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.time_start, range(self.size)))

    def load(self, seconds, key="math.random(1000)", connections=64, route="score"):
        """Returns the successful requests per second, and fails if more than one in a thousand are not. The routes "keyed" and
        "at" get a new idempotency key each time. "at" has entities of its own, as it has where no request with a record calls them."""
        script = pathlib.Path(self.directory, "load.lua")
        headers = "nil" if route == "score" else "{['Idempotency-Key'] = %r .. part .. '-' .. made}" % f"{time.time_ns()}-"
        prefix = "keeper" if route == "at" else "player"
        script.write_text("made = 0\nfunction init(args) part = args[1] end\nfunction request() made = made + 1\n"
                          f"return wrk.format('POST', '/players/{prefix}-' .. {key} .. '/{route}', {headers}, '') end\n")
        loads = [subprocess.Popen(
            ["wrk", "-t1", f"-c{(connections + number) // self.size}", f"-d{seconds}s", "--timeout", "10s", "-s", script,
             f"http://127.0.0.1:{self.nodes[number].port}", "--", f"{time.time_ns() % 9973}-{number}"], stdout=subprocess.PIPE, text=True)
            for number in range(self.size)]
        report = "".join(load.communicate()[0] for load in loads)
        made, failed = (sum(map(int, re.findall(pattern, report))) for pattern in (r"(\d+) requests in", r"responses: (\d+)"))
        assert failed <= made / 1000, report
        return (made - failed) / seconds

    def post(self, number, path):
        return self.nodes[number].ask(path, "POST")

    def post_to_all(self, path_of):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda number: self.post(number, path_of(number)), range(self.size)))

    def latencies(self, rate, seconds):
        """Sends requests at a fixed rate, whether or not earlier ones are answered. Returns their milliseconds, in order."""
        idle, found, waiting = [[] for _ in range(self.size)], [], selectors.SelectSelector()
        began, sent = now(), 0
        while len(found) < rate * seconds:
            if sent < rate * seconds and now() >= began + sent / rate:
                number, sent = sent % self.size, sent + 1
                connection = idle[number].pop() if idle[number] else self.enter_context(socket.create_connection(("127.0.0.1", self.nodes[number].port)))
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
        return [process.pid for process in self.processes] + (self.postgres.pids() if self.postgres else [])

    def switches(self):
        """The context switches of each thread so far."""
        found = {}
        for status in (path for pid in self.pids() for path in glob.glob(f"/proc/{pid}/task/*/status")):
            with contextlib.suppress(OSError):
                found[status] = sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", open(status).read())))
        return found

    def allocated(self):
        files = [pathlib.Path(self.directory, f"allocated-{process.pid}") for process in self.processes]
        for file, process in zip(files, self.processes):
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
        return {"system calls": calls, "commits": sum(syncs) / (1 if self.system == "orleans" else self.size)} if calls else {}

    def peak_megabytes(self):
        """The most that any of the processes has had."""
        return max(megabytes(process, "VmHWM") for process in self.processes)

    def processor_seconds(self):
        return statistics.mean(map(processor_seconds, self.processes))

    def megabytes(self):
        return statistics.mean(map(megabytes, self.processes))
