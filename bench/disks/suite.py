"""Fails each system call that real servers and nodes make on their data directory, one call at a time.

usage: bench/run.py disks faults [server|node] [1|3] [PATTERN...]    (needs Linux, gcc, etcdctl and a Release build)

A run without faults finds the calls of each phase. Each call whose "PHASE CALL:FILE" matches a PATTERN then fails once.
The process must recover, or exit without a crash and name the file; after a restart it must have every acknowledged write.
Exits with 1 otherwise. DIVVY selects another binary.
"""
import errno, itertools, json, os, re, shutil, subprocess, sys, tempfile
from harness.builds import BENCH, DIVVY, run
from harness.network import free_port, until
from harness.processes import Processes

PATIENCE = 180
ERRORS = {"open": errno.EMFILE, "write": errno.ENOSPC, "mkdir": errno.EROFS, "unlink": errno.EACCES}  # otherwise EIO
LARGE = "x" * 1_500_000
keys = (f"/acknowledged/{number}" for number in itertools.count())


def free_address():
    return f"127.0.0.1:{free_port()}"


def wait_for(what, holds):
    return until(holds, what, PATIENCE, delay=0.02)


class Member:
    def __init__(self, name, processes):
        self.processes, folder = processes, processes.directory
        self.name, self.client, self.peer, self.process, self.arguments = name, free_address(), free_address(), None, []
        self.data, self.seen, self.armed, self.log = (folder / f"{name}.{use}" for use in ("data", "seen", "armed", "log"))
        self.environment = dict(
            os.environ, LD_PRELOAD=folder / "faults.so", FAULT_ROOT=self.data, FAULT_SEEN=self.seen, FAULT_ARMED=self.armed,
            DOTNET_TieredPGO="0")
        self.seen.mkdir(), self.armed.mkdir()

    def start(self):
        self.log.write_text("")
        self.process = self.processes.spawn(
            self.name, DIVVY, *self.arguments, "--supervised", env=self.environment, stdin=subprocess.PIPE)

    def kill(self):
        if self.process:
            self.process.kill(), self.process.wait(), self.process.stdin.close()

    def exited(self):
        return self.process.poll() is not None

    def is_ready(self):
        return " is ready" in self.log.read_text()

    def call(self, *arguments, value="v"):
        """The output of etcdctl; None for a failure."""
        with tempfile.TemporaryFile("w+") as given, tempfile.TemporaryFile("w+") as output:
            given.write(value), given.seek(0)
            client = subprocess.Popen(
                ["etcdctl", "--endpoints", self.client, "--command-timeout", "20s", *arguments],
                stdin=given, stdout=output, stderr=subprocess.DEVNULL)
            wait_for("etcdctl", lambda: client.poll() is not None or self.exited())
            client.kill(), output.seek(0)
            return output.read() if client.wait() == 0 else None

    def status(self):
        return json.loads(self.call("endpoint", "status", "-w", "json") or "[{}]")[0].get("Status")

    def leads(self):
        return (status := self.status()) and status.get("leader") == status["header"]["member_id"]


class FaultRun:
    """Fails the calls of one store, and remembers the writes that it has acknowledged."""

    def __init__(self, kind, count, processes):
        self.members, self.acknowledged = [Member(f"{kind}-{count}-{number}", processes) for number in range(count)], set()
        for one in self.members:
            one.arguments = [
                "server", "--name", one.name, "--data-dir", one.data, "--listen", one.client, "--no-http",
                "--peers", ",".join(f"{peer.name}=http://{peer.peer}" for peer in self.members),
            ] if kind == "server" else [
                "node", "--raft-id", one.name, "--raft-dir", one.data, "--admin", one.client, "--raft-address", one.peer,
                "--node-address", free_address(), "--peer-addresses", ",".join(peer.peer for peer in self.members),
                "--shards", "2", "--dead-after", "1h",
            ]

    def write(self, member):
        if member.call("put", key := next(keys)):
            self.acknowledged.add(key)
            return True

    def churn(self, member, done=lambda: False):
        """Writes snapshots and more than one log segment, until done."""
        for step in range(49):
            if done() or member.exited():
                return
            self.write(member)
            if step % 12 == 0 and (status := member.status()):
                member.call("compaction", str(status["header"]["revision"])), member.call("defrag")
            member.call("put", "/large", value=LARGE)

    def heal(self):
        for member in self.members:
            if not member.process or member.exited():
                member.start()
        for member in self.members:
            wait_for(f"a write at {member.name}", lambda: member.exited() or (member.is_ready() and self.write(member)))
            assert not member.exited(), f"{member.name} does not start again"
            found = wait_for("a read", lambda: member.call("get", "--prefix", "--keys-only", "/acknowledged/"))
            lost = self.acknowledged - set(found.split())
            assert not lost, f"{member.name} lost {sorted(lost)}"

    def prepare(self, phase):
        """Returns the member whose calls fail."""
        if phase != "first-start":
            self.heal()
        victim = self.members[0] if phase != "running" else wait_for("a leader", lambda: next(filter(Member.leads, self.members), None))
        if phase != "running":
            victim.kill()
        if phase == "first-start":
            shutil.rmtree(victim.data, ignore_errors=True), self.acknowledged.clear()
        if phase == "catching-up":  # The others restart from snapshots, without the log that the victim lacks.
            for other in self.members[1:]:
                wait_for("a snapshot", lambda: self.write(other) and other.call("defrag"))
            for other in self.members[1:]:
                other.kill(), other.start()
        return victim

    def run(self, phase, call=None):
        """Runs a phase. Returns the calls that were made, or the outcome if `call` is made to fail."""
        victim = self.prepare(phase)
        shutil.rmtree(victim.seen, ignore_errors=True), victim.seen.mkdir(exist_ok=True)
        trigger = victim.armed / (call or "nothing")
        trigger.symlink_to(str(ERRORS.get(trigger.name.split(":")[0], errno.EIO)))
        fired = lambda: not trigger.is_symlink()
        if phase == "running":
            self.churn(victim, fired)
        else:
            victim.start()
        wait_for("an exit or a write", lambda: victim.exited() or (victim.is_ready() and self.write(victim)))
        if not fired():
            trigger.unlink()
            assert not victim.exited(), "it exited without a fault"
            return "not reached" if call else set(os.listdir(victim.seen))
        if call.startswith("fsync") and not call.endswith(".part"):  # An incoming snapshot is discarded and sent again.
            assert not all(self.write(victim) for _ in range(100)), "it acknowledges writes after a failed sync"
            wait_for("an exit after a failed sync", victim.exited)
        outcome, log = "exited" if victim.exited() else "recovered", victim.log.read_text()
        if outcome == "exited" and (victim.process.returncode <= 0 or str(victim.data) not in log.strip().splitlines()[-1]):
            outcome = f"FAILED with exit code {victim.process.returncode}, expected an error that names the file: {log[-2000:]}"
        victim.kill(), self.heal()
        return outcome


def check(kind, count, pattern, processes):
    cluster, known, outcomes = FaultRun(kind, count, processes), set(), []
    try:
        for phase in ("first-start", "restart", "running") if count == 1 else ("restart", "running", "catching-up"):
            if not any(re.match(part.split()[0], phase) for part in pattern):
                continue
            calls = cluster.run(phase) - (known if phase == "catching-up" else set())
            known |= calls
            for call in sorted(call for call in calls if any(re.match(part, f"{phase} {call}") for part in pattern)):
                print(f"{kind} {count} {phase} {call}", end=" ", flush=True)
                outcomes.append(cluster.run(phase, call))
                print(outcomes[-1], flush=True)
    finally:
        for member in cluster.members:
            member.kill()
    if any(outcome.startswith("FAILED") for outcome in outcomes):
        sys.exit(1)
    print(f"{kind} {count}: {', '.join(f'{outcomes.count(one)} {one}' for one in sorted(set(outcomes)))}; 0 writes lost")


def faults(*words):
    kinds, counts = ([one for one in every if one in words] or every for every in (["server", "node"], [1, 3]))
    patterns = [str(word) for word in words if word not in kinds + counts] or [".*"]
    with Processes() as processes:
        run("gcc", "-shared", "-fPIC", "-O1", "-o", processes.directory / "faults.so", BENCH / "disks/faults.c")
        for count, kind in itertools.product(counts, kinds):
            check(kind, count, patterns, processes)


COMMANDS = {"faults": faults}
