"""Three members of the embedded store or of etcd on loopback."""
import json, subprocess
from harness.builds import DIVVY, run
from harness.network import free_port, until
from harness.processes import Processes


class Members(Processes):
    def __init__(self, system, count=3):
        super().__init__()
        self.system, self.folder = system, self.directory
        self.clients, self.peers = ([f"http://127.0.0.1:{free_port()}" for _ in range(count)] for _ in range(2))
        self.cluster = ",".join(f"m{number}={url}" for number, url in enumerate(self.peers))
        self.endpoints, self.processes, self.login = ",".join(self.clients), [], []

    def start(self):
        for number, (client, peer) in enumerate(zip(self.clients, self.peers)):
            self.processes.append(self.spawn(
                f"m{number}", *([DIVVY, "server"] if self.system == "divvy" else ["etcd"]), f"--name=m{number}",
                f"--data-dir={self.folder}/m{number}", f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster={self.cluster}"))
        health = ["etcdctl", "--endpoints", self.endpoints, *self.login, "endpoint", "health"]
        until(lambda: subprocess.run(health, capture_output=True).returncode == 0, f"healthy members of {self.system}")

    def control(self, *arguments):
        return run("etcdctl", "--endpoints", self.clients[0], "--command-timeout=5m", *self.login, *arguments)

    def kill_leader(self):
        statuses = json.loads(run("etcdctl", "--endpoints", self.endpoints, "endpoint", "status", "-w", "json"))
        leader = next(one for one in statuses if one["Status"]["leader"] == one["Status"]["header"]["member_id"])
        self.processes[self.clients.index(leader["Endpoint"])].kill()
