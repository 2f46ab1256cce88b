"""Two instances and a server, which keeps their values in a real etcd."""
import os, shutil, subprocess
from bank import FRUGAL, Bank, step
from harness.network import ask, free_port, until

STORE = "(?i)etcd|server|session|register"


class OnEtcd(Bank):
    def __init__(self, random, is_release):
        super().__init__(random, 2, is_release)
        self.client, self.peer, self.listen, self.http = (f"127.0.0.1:{free_port()}" for _ in range(4))
        self.members = "--initial-cluster", f"default=http://{self.peer}", "--initial-advertise-peer-urls", f"http://{self.peer}"
        self.start_etcd()
        self.start_server()

    @property
    def server(self):
        return self.http

    def settings_of(self, node):
        return {"Divvy:Servers": self.listen}

    def etcdctl(self, *words):
        return subprocess.run(["etcdctl", "--endpoints", self.client, *words], capture_output=True, cwd=self.directory, env=os.environ | {"ETCDCTL_API": "3"})

    def start_etcd(self):
        self.etcd = self.spawn(
            "etcd", "etcd", "--data-dir", "etcd", "--listen-client-urls", f"http://{self.client}", "--advertise-client-urls", f"http://{self.client}",
            "--listen-peer-urls", f"http://{self.peer}", *self.members)
        until(lambda: self.etcdctl("endpoint", "health").returncode == 0, "etcd", delay=0.5)

    def stop_etcd(self):
        self.etcd.kill()
        self.etcd.wait()

    def start_server(self):
        self.process = self.spawn(
            "server", *self.command, "server", "--etcd", self.client, "--listen", self.listen, "--http", self.http, "--namespace", "bank", "--shards", 4,
            "--session-ttl", "8s", env=os.environ | FRUGAL)
        until(lambda: ask(int(self.http.split(":")[1]), "GET", "/ready")[0] == 200, "the server", delay=0.5)

    def stop_server(self):
        self.process.kill()
        self.process.wait()

    def load(self, file):
        stops_server = self.chooses("with the server stopped")
        with self.traffic():
            if stops_server:
                self.stop_server()
            self.stop_etcd()
        shutil.rmtree(self.directory / "etcd")
        self.etcdctl("snapshot", "restore", file, "--data-dir", "etcd", *self.members).check_returncode()
        self.start_etcd()
        if not stops_server and self.chooses("the generations are raised late"):
            self.expect(STORE)
        for _ in range(1 + self.chooses("raised twice")):
            self.divvy("store", "raise-generations", "--endpoints", self.client, "--pause")
        if stops_server:
            self.start_server()
        until(lambda: self.admin("ns", "resume", "bank", may_fail=True), "the server", delay=1)
        self.expect()

    @step
    def snapshot(self):
        self.save("snapshot", lambda file: self.etcdctl("snapshot", "save", file).check_returncode())

    @step
    def restore(self):
        self.load(self.go_back("snapshot", self.snapshot))

    @step
    def empty_etcd(self):
        file = self.go_back("snapshot", self.snapshot)
        self.stop_etcd()
        shutil.rmtree(self.directory / "etcd")
        self.start_etcd()
        self.expect(STORE)
        self.load(file)

    @step
    def crash_etcd(self):
        self.stop_etcd()
        if self.chooses("for long"):
            self.expect(STORE)
        self.start_etcd()
        self.expect()

    @step
    def crash_the_server(self):
        self.stop_server()
        self.start_server()
        self.expect()
