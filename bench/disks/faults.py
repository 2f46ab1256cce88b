#!/usr/bin/env python3
"""Fails each system call that real servers and nodes make on their data directory, one call at a time.

usage: bench/disks/faults.py [server|node] [1|3] [PATTERN...]    (needs Linux, gcc, etcdctl and a Release build)

A run without faults finds the calls of each phase. Each call whose "PHASE CALL:FILE" matches a PATTERN then fails once.
The process must recover, or exit without a crash and name the file; after a restart it must have every acknowledged write.
Exits with 1 otherwise. DIVVY selects another binary.
"""
import contextlib, errno, itertools, json, os, pathlib, random, re, shutil, socket, subprocess, sys, tempfile, time

HERE = pathlib.Path(__file__).resolve().parent
DIVVY = os.environ.get("DIVVY", HERE.parents[1] / "src/Divvy.Cli/bin/Release/net10.0/divvy")
PATIENCE = 180
ERRORS = {"open": errno.EMFILE, "write": errno.ENOSPC, "mkdir": errno.EROFS, "unlink": errno.EACCES}  # otherwise EIO
LARGE = "x" * 1_500_000
unused_ports = random.sample(range(10_000, 32_000), 22_000)
keys = (f"/acknowledged/{number}" for number in itertools.count())


def free_address():
    while True:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", unused_ports.pop()))
            return "%s:%d" % probe.getsockname()


def until(what, holds):
    deadline = time.monotonic() + PATIENCE
    while not (result := holds()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.02)
    return result


class Member:
    def __init__(self, name, folder):
        self.name, self.client, self.peer, self.process, self.arguments = name, free_address(), free_address(), None, []
        self.data, self.seen, self.armed, self.log = (folder / f"{name}.{use}" for use in ("data", "seen", "armed", "log"))
        self.environment = dict(
            os.environ, LD_PRELOAD=folder / "faults.so", FAULT_ROOT=self.data, FAULT_SEEN=self.seen, FAULT_ARMED=self.armed,
            DOTNET_TieredPGO="0")
        self.seen.mkdir(), self.armed.mkdir()

    def start(self):
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [DIVVY, *self.arguments, "--supervised"], env=self.environment, stdin=subprocess.PIPE, stdout=log, stderr=log)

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
            until("etcdctl", lambda: client.poll() is not None or self.exited())
            client.kill(), output.seek(0)
            return output.read() if client.wait() == 0 else None

    def status(self):
        return json.loads(self.call("endpoint", "status", "-w", "json") or "[{}]")[0].get("Status")

    def leads(self):
        return (status := self.status()) and status.get("leader") == status["header"]["member_id"]


class Cluster:
    def __init__(self, kind, count, folder):
        self.members, self.acknowledged = [Member(f"{kind}-{count}-{number}", folder) for number in range(count)], set()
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
            until(f"a write at {member.name}", lambda: member.exited() or (member.is_ready() and self.write(member)))
            assert not member.exited(), f"{member.name} does not start again"
            found = until("a read", lambda: member.call("get", "--prefix", "--keys-only", "/acknowledged/"))
            lost = self.acknowledged - set(found.split())
            assert not lost, f"{member.name} lost {sorted(lost)}"

    def prepare(self, phase):
        """Returns the member whose calls fail."""
        if phase != "first-start":
            self.heal()
        victim = self.members[0] if phase != "running" else until("a leader", lambda: next(filter(Member.leads, self.members), None))
        if phase != "running":
            victim.kill()
        if phase == "first-start":
            shutil.rmtree(victim.data, ignore_errors=True), self.acknowledged.clear()
        if phase == "catching-up":  # The others restart from snapshots, without the log that the victim lacks.
            for other in self.members[1:]:
                until("a snapshot", lambda: self.write(other) and other.call("defrag"))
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
        until("an exit or a write", lambda: victim.exited() or (victim.is_ready() and self.write(victim)))
        if not fired():
            trigger.unlink()
            assert not victim.exited(), "it exited without a fault"
            return "not reached" if call else set(os.listdir(victim.seen))
        if call.startswith("fsync") and not call.endswith(".part"):  # An incoming snapshot is discarded and sent again.
            assert not all(self.write(victim) for _ in range(100)), "it acknowledges writes after a failed sync"
            until("an exit after a failed sync", victim.exited)
        outcome, log = "exited" if victim.exited() else "recovered", victim.log.read_text()
        if outcome == "exited" and (victim.process.returncode <= 0 or str(victim.data) not in log.strip().splitlines()[-1]):
            outcome = f"FAILED with exit code {victim.process.returncode}, expected an error that names the file: {log[-2000:]}"
        victim.kill(), self.heal()
        return outcome


def check(kind, count, pattern, folder):
    cluster, known, outcomes = Cluster(kind, count, folder), set(), []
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
    except AssertionError as failure:
        tails = (f"{one.name}: {one.log.read_text()[-2000:]}" for one in cluster.members if one.process)
        sys.exit("\n".join([f"FAILED: {failure}", *tails]))
    finally:
        for member in cluster.members:
            member.kill()
    if any(outcome.startswith("FAILED") for outcome in outcomes):
        sys.exit(1)
    print(f"{kind} {count}: {', '.join(f'{outcomes.count(one)} {one}' for one in sorted(set(outcomes)))}; 0 writes lost")


with tempfile.TemporaryDirectory(prefix="divvy-disks-") as name:
    words, folder = sys.argv[1:], pathlib.Path(name).resolve()
    subprocess.run(["gcc", "-shared", "-fPIC", "-O1", "-o", folder / "faults.so", HERE / "faults.c"], check=True)
    kinds, counts = ([one for one in every if one in words] or every for every in (["server", "node"], ["1", "3"]))
    for count, kind in itertools.product(counts, kinds):
        check(kind, int(count), [word for word in words if word not in kinds + counts] or [".*"], folder)
