"""Five processes of one system, their load, and the disturbances."""
import os, re, signal, subprocess, time
import hogs
from harness.builds import APPS, DIVVY, ROOT, require
from harness.processes import Processes, megabytes, processor_seconds

PEERS = APPS / "peers"
# The programs know these ports.
FIRST_PORTS = {"orleans": 21000, "akka": 22000, "divvy": 24100, "bare": 24200}
SECONDS_AFTER_KILL = {"divvy": 7, "orleans": 20, "akka": 25}
setting = lambda name, default: int(os.environ.get(name, default))


class Fleet(Processes):
    def __init__(self, system, keeps_journals):
        name, at, version = system.partition("@")
        self.is_web, self.kind = name.startswith("web-"), name.removeprefix("web-")
        self.peer = "divvy" if self.kind in ("calls", "h2c", "multiplex") else self.kind
        self.program = PEERS / f"{self.peer}{at}{version}/{self.peer}-peer"
        require(self.program, *["redis-server"] * (self.peer == "orleans"))
        super().__init__()
        self.keeps_journals, self.nodes, self.logs, self.helpers, self.events = keeps_journals, {}, {}, [], []

    def note(self, name, **more):
        self.events.append({"at": time.time_ns(), "name": name, **more})

    def start(self, number):
        forwards = self.is_web and self.kind in ("divvy", "h2c")
        flags = ["--id", f"n{number}", "--port", FIRST_PORTS["bare" if forwards else self.peer] + number]
        flags += ["--h2c"] * (self.kind == "h2c")
        flags += ["--embedded"] * (self.is_web and self.peer == "divvy")
        flags += ["--front", FIRST_PORTS["bare"] + number] * (self.is_web and not forwards)
        flags += ["--journal", self.directory / f"n{number}.journal"] * self.keeps_journals
        self.logs[number] = f"n{number}-{len(self.events)}"
        self.nodes[number] = self.spawn(self.logs[number], self.program, "node", *flags)

    def wait_until_ready(self, number):
        self.wait_for_log(self.logs[number], self.nodes[number], "READY ")
        self.note("ready", node=f"n{number}")

    def stop(self, number):
        self.note("sigterm", node=f"n{number}")
        self.nodes[number].terminate()
        try:
            self.nodes[number].wait(40)
        except subprocess.TimeoutExpired:
            self.nodes[number].kill()
        self.note("exited", node=f"n{number}")

    def start_all(self):
        if self.peer == "orleans":
            self.helpers.append(self.spawn("redis", "redis-server", "--bind", "127.0.0.1", "--port", 16379, "--save", "", "--appendonly", "yes"))
            self.wait_for_log("redis", self.helpers[0], "Ready to accept")
        if self.peer == "divvy" and not self.is_web:
            self.helpers.append(self.spawn(
                "server", DIVVY, "server", "--listen", "127.0.0.1:24379", "--http", "127.0.0.1:24000", "--namespace", "counters",
                "--shards", 60, "--data-dir", "data", *os.environ.get("SERVER", "").split()))
            self.wait_for_log("server", self.helpers[0], "Server is ready")
        # The first node forms the cluster, and the others join together.
        for numbers in [1], [2, 3, 4, 5]:
            for number in numbers:
                self.start(number)
            for number in numbers:
                self.wait_until_ready(number)
        time.sleep(2)

    def start_load(self, *flags):
        """Divvy's handler retries by itself. The others get attempts of 1 s, and retries around them."""
        attempt = setting("ATTEMPT", 5000 if self.is_web or self.peer in ("divvy", "bare") else 1000)
        program, mode = (PEERS / "bare/bare-peer", ["--random"]) if self.is_web else (self.program, [f"--{self.kind}"] * (self.kind in ("calls", "multiplex")))
        load = self.spawn("load", program, "load", "--attempt", attempt, *mode, *flags)
        self.wait_for_log("load", load, "LOADING", 300)
        return load

    def memory(self):
        return {"MB of the largest node": max(map(megabytes, self.nodes.values())), "MB of the server": sum(map(megabytes, self.helpers))}

    def measure_rate(self, seconds):
        load = self.start_load("--callers", setting("CALLERS", 64), "--warm", 1, "--seconds", seconds)
        used = lambda: sum(map(processor_seconds, [*self.nodes.values(), *self.helpers]))
        time.sleep(1)
        before = used()
        time.sleep(seconds - 0.5)
        cores = (used() - before) / (seconds - 0.5)
        result = {name: float(value) for name, value in re.findall(r"(\w+)=([\d.]+)", self.wait_for_log("load", load, "^RESULT.*")[0])}
        first = {"first 10 s, /s": result["first"]} if "first" in result else {}
        return {**first, "warm, /s": result["rps"], "p50, ms": result["p50_ms"], "p99, ms": result["p99_ms"], "failed": result["failed"],
                "processor time of the nodes, us": cores * 1e6 / max(1, result["rps"])}

    def disturb(self, scenario):
        self.note(f"begin {scenario}")
        SCENARIOS[scenario](self)
        self.note(f"end {scenario}")
        if scenario == "a":
            self.start(2)
        time.sleep({"a": 4, "b": 2}.get(scenario, 0))

    def stop_one(self):
        self.stop(2)
        time.sleep(7)

    def restart_all(self):
        for number in range(1, 6):
            self.stop(number)
            self.start(number)
            self.wait_until_ready(number)
            time.sleep(1.5)
        time.sleep(4)

    def kill_one(self):
        self.nodes[3].kill()
        time.sleep(setting("AFTER_KILL", SECONDS_AFTER_KILL[self.peer]))

    def pause_one(self):
        self.nodes[4].send_signal(signal.SIGSTOP)
        time.sleep(20)
        self.nodes[4].send_signal(signal.SIGCONT)
        self.note("continued")
        time.sleep(6)

    def add_one(self):
        self.start(6)
        self.wait_until_ready(6)
        time.sleep(setting("AFTER_SCALE", 25))

    def run_beside(self, scenario, other_work):
        with other_work:
            self.note(f"busy {scenario}")
            time.sleep(25)
        self.note(f"calm {scenario}")
        time.sleep(6)


SCENARIOS = {"a": Fleet.stop_one, "b": Fleet.restart_all, "c": Fleet.kill_one, "d": Fleet.pause_one, "e": Fleet.add_one,
             "g": lambda fleet: fleet.run_beside("g", hogs.loops(setting("BUSY", 250))),
             "h": lambda fleet: fleet.run_beside("h", hogs.builds(ROOT, fleet.directory))}
