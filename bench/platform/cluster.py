"""Nodes of an application that is built from packages, on loopback."""
import collections, contextlib, http.client, json, os, pathlib, random, re, shutil, socket, subprocess, tempfile, threading, time

APP = pathlib.Path(os.environ.get("APP", f"{tempfile.gettempdir()}/divvy-platform/app"))
KEYS = [f"k{number}" for number in range(60)]
now = time.monotonic
reservations = []
reserved_ports = []
port_lock = threading.Lock()


def build_app(source, feed=None):
    """Builds an application from the packages in a feed, by default from those of this checkout."""
    work = APP.with_name(f"{APP.name}-build")
    for directory in work, APP:
        shutil.rmtree(directory, ignore_errors=True)
    if not feed:
        subprocess.run([source.parents[1] / "eng/pack.sh", feed := work / "feed"], check=True, stdout=subprocess.DEVNULL)
    return subprocess.run(
        ["dotnet", "publish", source, "-o", APP, "-v", "quiet", "--artifacts-path", work,
         f"-p:RestoreAdditionalProjectSources={feed}", f"-p:RestorePackagesPath={work / 'packages'}"]).returncode == 0


def try_listen(port):
    listener = socket.socket()
    try:
        listener.bind(("127.0.0.1", port))
        listener.listen()
        return listener
    except OSError:
        listener.close()
        return None


def reserve_block():
    """Holds the UDP port with a block's first number until the process exits, as FreePort.cs in Divvy.Commands does."""
    first = 10100 + 100 * random.SystemRandom().randrange(219)
    reservation = socket.socket(type=socket.SOCK_DGRAM)
    with contextlib.suppress(OSError):
        reservation.bind(("127.0.0.1", first))
        reservations.append(reservation)
        reserved_ports.extend(range(first, first + 100))


def free_port():
    """Below the ports that the system gives to outgoing connections, and apart from those of other runs and of tests."""
    with port_lock:
        while True:
            if not reserved_ports:
                reserve_block()
            elif probe := try_listen(port := reserved_ports.pop()):
                probe.close()
                return port


def ask(port, method, path, timeout=40):
    """Returns the status and the body; status 0 if there was no response."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)) as connection:
        try:
            connection.request(method, path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as failure:
            return 0, repr(failure)


def call(port, method, path, body=None, headers={}, timeout=300, text=None):
    """Sends a body as JSON, or a text as it is. Returns the parsed response, or None if the request has failed."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)) as connection:
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.request(method, path, text if body is None else json.dumps(body), {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            text = response.read().decode()
            if response.status < 300:
                return json.loads(text) if "json" in response.getheader("Content-Type", "") else text


def until(condition, what, seconds=120):
    deadline = now() + seconds
    while not (result := condition()):
        assert now() < deadline, f"not within {seconds} s: {what}"
        time.sleep(0.1)
    return result


class Node:
    def __init__(self, number):
        self.name, self.port, self.raft, self.admin = f"n{number}", free_port(), free_port(), free_port()
        self.flags, self.environment, self.prefix, self.urls, self.process = [], {}, [], "", None

    def metric(self, name):
        found = re.search(rf"^{name} (\S+)", ask(self.admin, "GET", "/metrics")[1], re.M)
        return found and float(found[1])


class Cluster(contextlib.ExitStack):
    """Three members, and memberless nodes after them. Stops its processes at the end of a `with`."""

    def __init__(self, count=3):
        super().__init__()
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="divvy-platform-")))
        self.directory.chmod(0o755)
        self.nodes = [Node(number) for number in range(count)]
        self.members = self.nodes[:3]
        self.push(self.show_logs)
        if logs := os.environ.get("LOG"):
            self.callback(lambda: shutil.copytree(self.directory, f"{logs}/{self.directory.name}", ignore=shutil.ignore_patterns("member")))

    def show_logs(self, kind, *_):
        for log in sorted(self.directory.glob("*.log")) if kind else []:
            print(f"== {log.name}", *[line[:400] for line in log.read_text().splitlines() if not line.startswith("   at ")][-25:], sep="\n")

    def spawn(self, name, *command, **options):
        with open(self.directory / f"{name}.log", "a") as log:
            process = subprocess.Popen(list(map(str, command)), stdout=log, stderr=log, cwd=self.directory, **options)
        self.callback(lambda: (process.kill(), process.wait()))
        return process

    def start(self, node, program=APP / "app.dll"):
        settings = {
            "Name": node.name, "Address": f"127.0.0.1:{node.raft}",
            "Peers": ",".join(f"127.0.0.1:{one.raft}" for one in self.members),
            **({"Admin": f"127.0.0.1:{node.admin}", "DataDirectory": self.directory / node.name}
               if node in self.members else {"Memberless": "true"})}
        node.process = self.spawn(
            node.name, *node.prefix, "dotnet", program, f"--urls=http://127.0.0.1:{node.port}{node.urls}",
            *(f"--Divvy:Node:{name}={value}" for name, value in settings.items()), "--Logging:LogLevel:Microsoft=Warning",
            "--Logging:Console:FormatterName=simple", "--Logging:Console:FormatterOptions:SingleLine=true",
            "--Logging:Console:FormatterOptions:TimestampFormat=HH:mm:ss.fff ", *node.flags,
            env={**os.environ, "DOTNET_PROCESSOR_COUNT": "2", **node.environment})

    def start_all(self):
        for node in self.nodes:
            self.start(node)
        self.wait_until_balanced()

    def wait_until_balanced(self):
        wanted = {str(node.process.pid) for node in self.nodes}
        for node in self.nodes:
            until(lambda: self.owners(node) == wanted, f"shards on all nodes, as {node.name} sees them")

    def owners(self, entry, timeout=10):
        """The process IDs of the owners of all keys; None if a key does not respond."""
        assert entry.process.poll() is None, f"{entry.name} has exited"
        found = set()
        for key in KEYS:
            status, body = ask(entry.port, "POST", f"/owner/{key}", timeout)
            if status != 200:
                return None
            found.add(body.split()[0])
        return found

    def leader(self):
        return until(lambda: next((node for node in self.members if node.metric("etcd_server_is_leader") == 1), None), "a leader")

    def term(self):
        return int(re.search(r'"raftTerm":"(\d+)"', ask(self.leader().admin, "POST", "/v3/maintenance/status")[1])[1])

    def count(self, pattern):
        return sum(len(re.findall(pattern, (self.directory / f"{node.name}.log").read_text())) for node in self.nodes)

    def lost_sessions(self):
        return self.count("not renewed in time|has lost session")


class Load(contextlib.AbstractContextManager):
    """Threads that send requests to the nodes in `entries`, and count them by path and status."""

    def __init__(self, entries, paths, threads):
        self.entries, self.results, self.failures, self.stopped = list(entries), collections.Counter(), [], False
        self.in_flight, self.lock = collections.Counter(), threading.Lock()
        self.threads = [threading.Thread(target=self.run, args=(paths, 7 * number)) for number in range(threads)]
        for thread in self.threads:
            thread.start()

    def run(self, paths, turn):
        while not self.stopped:
            turn += 1
            with self.lock:
                node, path = self.entries[turn // 7 % len(self.entries)], paths[turn // 61 % len(paths)]
                self.in_flight[node] += 1
            status, body = ask(node.port, "POST", f"/{path}/{KEYS[turn % len(KEYS)]}")
            with self.lock:
                self.in_flight[node] -= 1
                self.results[path, status] += 1
                if status != 200:
                    self.failures.append(f"{path} at {node.name}: {status} {body[:300]}")

    def remove(self, node):
        """As a load balancer does before a replica stops."""
        with self.lock:
            self.entries.remove(node)
        until(lambda: self.in_flight[node] == 0, f"the last request at {node.name}")

    def __exit__(self, *_):
        self.stopped = True
        for thread in self.threads:
            thread.join()
