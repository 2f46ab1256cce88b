"""Nodes of an application that is built from packages, on loopback."""
import json, os, re, sys, urllib.request
from .builds import app_directory
from .network import ask, free_port, free_range, opener, release_range, until
from .processes import Processes

KEYS = [f"k{number}" for number in range(60)]
LOGGING = ["--Logging:LogLevel:Microsoft=Warning", "--Logging:Console:FormatterName=simple",
           "--Logging:Console:FormatterOptions:SingleLine=true", "--Logging:Console:FormatterOptions:TimestampFormat=HH:mm:ss.fff "]


class Node:
    def __init__(self, number):
        self.name, self.port, self.raft, self.admin = f"n{number}", free_port(), free_port(), free_port()
        self.flags, self.environment, self.prefix, self.urls, self.process = [], {}, [], "", None
        self.log = None

    def ask(self, path, method="GET", headers={}):
        """Returns the response, parsed as JSON. A failure raises an OSError."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", method=method, headers=headers)
        with opener.open(request, timeout=900) as response:
            return json.loads(response.read() or "null")

    def stop(self, gently=False):
        self.process.terminate() if gently else self.process.kill()
        self.process.wait()

    def metric(self, name):
        found = re.search(rf"^{name} (\S+)", ask(self.admin, "GET", "/metrics")[1], re.M)
        return found and float(found[1])


class Cluster(Processes):
    """Three members with a list of peers, and memberless nodes after them. With `as_in_readme`, the nodes get only a
    first port, and find each other from there."""

    def __init__(self, count=3, program=None, flags=(), as_in_readme=False):
        super().__init__()
        self.program = program or app_directory() / "app.dll"
        self.flags = list(flags)
        self.nodes = [Node(number) for number in range(count)]
        self.members = self.nodes[:3]
        self.first_port = free_range() if as_in_readme else None
        if as_in_readme:
            self.callback(release_range, self.first_port)

    def settings_of(self, node):
        if self.first_port:
            return {"Port": self.first_port}
        peers = ",".join(f"127.0.0.1:{one.raft}" for one in self.members)
        settings = {"Name": node.name, "Address": f"127.0.0.1:{node.raft}", "Peers": peers}
        if node not in self.members:
            return settings | {"Memberless": "true"}
        return settings | {"Admin": f"127.0.0.1:{node.admin}", "DataDirectory": self.directory / node.name}

    def start(self, node, program=None):
        program = program or self.program
        if not program.exists():
            sys.exit(f"{program} is missing. Run the suite's command 'build' first.")
        settings = [f"--Divvy:Node:{name}={value}" for name, value in self.settings_of(node).items()]
        processors = {} if self.first_port else {"DOTNET_PROCESSOR_COUNT": "2"}
        node.log = self.log_of(node.name)
        node.process = self.spawn(
            node.name, *node.prefix, "dotnet", program, f"--urls=http://127.0.0.1:{node.port}{node.urls}",
            *settings, *LOGGING, *self.flags, *node.flags, env=os.environ | processors | node.environment)

    def start_all(self):
        for node in self.nodes:
            self.start(node)
            if self.first_port:
                until(lambda: self.owners(node), f"the start of {node.name}")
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
        return sum(len(re.findall(pattern, self.log_of(node.name).read_text())) for node in self.nodes)

    def lost_sessions(self):
        return self.count("not renewed in time|has lost session")
