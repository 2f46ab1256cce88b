"""Real `divvy node` processes on loopback under faults. Exits with 1 when a bar is missed.

usage: bench/run.py nodes starts|kills|pauses|minority|rolling|probed|seven|hot|hung|replaced|twenty|zones [ROUNDS]
        (after a Release build of src/Divvy.Cli)
RATE (default 500) is the number of requests per second. Lower it if the nodes saturate the processors.
With REST=1 the load pauses while a killed node comes back, which halves the time.
For twenty, the argument is the member limit, and MEGABYTES (default 100) is the size of the values.
zones cuts off each of three zones in turn, and needs ip, unshare and nsenter.
"""
import asyncio, collections, contextlib, functools, json, os, pathlib, random, re, signal, statistics, subprocess, urllib.request
from harness.builds import DIVVY
from harness.network import free_port, now, opener
from harness.processes import Processes, megabytes, processor_seconds

TTL, RATE, KEYS = 4, int(os.environ.get("RATE", 500)), [f"key-{number}" for number in range(100)]
MEGABYTES = int(os.environ.get("MEGABYTES", 100))
failures = collections.Counter()


class Node:
    def __init__(self, name, processes):
        self.name, self.processes, self.port, self.raft = name, processes, free_port(), free_port()
        self.environment, self.host, self.launcher = dict(os.environ), "127.0.0.1", []
        self.process, self.idle, self.flags, self.is_called = None, [], [], True

    def start(self):
        self.idle = []
        self.process = self.processes.spawn(
            self.name, *self.launcher, os.path.abspath(DIVVY), "node", "--supervised", "--raft-id", self.name,
            "--raft-dir", self.processes.directory / self.name, "--node-address", f"{self.host}:{self.port}",
            "--raft-address", f"{self.host}:{self.raft}", *self.flags, stdin=subprocess.PIPE, env=self.environment)

    async def end(self, how=signal.SIGKILL):
        if self.process:
            self.process.send_signal(how)
            await asyncio.to_thread(self.process.wait)

    async def ask(self, method, path, body=""):
        """The answer, or None if there is none or it is a failure."""
        idle, writer = self.idle, None
        # A node closes a connection that has been idle for long.
        idle[:] = [connection for connection in idle if not connection[0].at_eof()]
        try:
            reader, writer = idle.pop() if idle else await asyncio.open_connection(self.host, self.port)
            writer.write(f"{method} {path} HTTP/1.1\r\nHost: node\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            head = await reader.readuntil(b"\r\n\r\n")
            if (status := head[9:12]) != b"200":
                failures[method, self.name, status.decode()] += 1
                return writer.close()
            if length := re.search(rb"\nContent-Length: (\d+)", head):
                content = await reader.readexactly(int(length[1]))
            else:
                content = b"".join((await reader.readuntil(b"\r\n0\r\n\r\n")).split(b"\r\n")[1::2])
            idle.append((reader, writer))
            return json.loads(content)
        except (OSError, EOFError) as failure:
            failures[method, self.name, type(failure).__name__] += 1
            return None
        except asyncio.CancelledError:
            if writer:
                writer.close()
            raise

    def is_ready(self):
        with contextlib.suppress(OSError), opener.open(f"http://{self.host}:{self.port}/ready", timeout=2):
            return True
        return False


class NodeList(list):
    """The nodes that a scenario currently uses. The end of an `async with` also stops those that it has removed."""

    def __init__(self, count, *flags):
        self.processes = Processes()
        self.folder = self.processes.directory
        super().__init__(Node(f"node-{number}", self.processes) for number in range(count))
        for node in self:
            node.flags = ["--peer-addresses", ",".join(f"127.0.0.1:{peer.raft}" for peer in self), *flags]

    async def __aenter__(self):
        return self

    async def __aexit__(self, *failure):
        self.processes.__exit__(*failure)

    async def start(self):
        for node in self:
            node.start()
        await settled(self)


async def settled(nodes):
    """Waits until these are the members of one cluster, with as many voters as may be, and each owns a key."""
    async with asyncio.timeout(120):
        while True:
            views = [await node.ask("GET", "/node") for node in nodes]
            assert len({view["card"]["record"]["cluster"] for view in views if view} - {"0"}) < 2, "two clusters"
            if all(view and len(view["members"]) == len(nodes)
                   and sum(member["isVoter"] for member in view["members"]) == min(5, len(nodes)) for view in views):
                answers = [await nodes[0].ask("GET", f"/messages/{key}") for key in KEYS]
                if all(answers) and len({answer["node"] for answer in answers}) == len(nodes):
                    return
            await asyncio.sleep(0.25)


class Load:
    """Increments at a steady rate, a few of a key at a time; none is sent twice."""

    def __init__(self, nodes, rate=RATE, initial=(), at_once=2, deadline=None):
        self.rate, self.initial, self.at_once, self.deadline = rate, collections.Counter(initial), at_once, deadline
        self.nodes, self.counts, self.failed = nodes, collections.defaultdict(list), collections.Counter()
        self.busy, self.last_sent, self.calls, self.stale = collections.Counter(), {}, set(), 0
        self.task, self.rests = asyncio.create_task(self.run()), False

    async def run(self):
        due = now()
        while True:
            for key in KEYS:
                due = max(due + 1 / self.rate, now() - 0.1)
                await asyncio.sleep(due - now())
                if self.busy[key] < self.at_once and not self.rests:
                    self.calls.add(call := asyncio.create_task(self.increment(key)))
                    call.add_done_callback(self.calls.discard)

    async def increment(self, key):
        sent, least = now(), max(self.counts[key][-2:], default=0)
        self.busy[key] += 1
        answer = None
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(self.deadline):
                answer = await random.choice([node for node in self.nodes if node.is_called]).ask("POST", f"/messages/{key}")
        self.busy[key] -= 1
        if answer:
            self.stale += answer["count"] <= least
            self.counts[key].append(answer["count"])
            self.last_sent[key] = max(sent, self.last_sent.get(key, 0))
        else:
            self.failed[key] += 1

    async def answered_since(self, moment):
        async with asyncio.timeout(60):
            while any(self.last_sent.get(key, 0) < moment for key in KEYS):
                await asyncio.sleep(0.01)
        return now() - moment

    async def judge(self):
        self.task.cancel()
        await asyncio.gather(*self.calls)
        lost = twice = 0
        for key, counts in self.counts.items():
            final = (await self.nodes[0].ask("GET", f"/messages/{key}"))["count"]
            lost += len(counts) - len({count for count in counts if count <= final})
            twice += max(0, final - self.initial[key] - len(counts) - self.failed[key])
        print(f"{sum(map(len, self.counts.values()))} acknowledged, {self.failed.total()} failed, {lost} lost,"
              f" {twice} counted twice, {self.stale} stale")
        assert lost == twice == self.stale == 0


async def starts(rounds=200):
    async def start(node, after):
        await asyncio.sleep(after)
        node.start()

    for number in range(rounds):
        async with NodeList(3) as nodes:
            # In every other round one peer never comes.
            some, spread = random.sample(nodes, 3 - number % 2), random.choice([0, 0.3, 3, 10])
            await asyncio.gather(*(start(node, random.uniform(0, spread)) for node in some))
            await settled(some)
    print(f"one cluster in {rounds} of {rounds} starts")


async def disturb(rounds, fault, prepare=lambda nodes: None):
    async with NodeList(3) as nodes:
        for node in nodes:
            node.admin = f"127.0.0.1:{free_port()}"
            node.flags += ["--admin", node.admin]
        prepare(nodes)
        await nodes.start()
        # Otherwise each round waits for the shards that have just moved.
        opener.open(urllib.request.Request(
            f"http://{nodes[0].admin}/api/v1/namespaces/default", b'{"moveCooldownMs": 1000}',
            {"Content-Type": "application/json"}, method="PATCH"))
        load, results = Load(nodes), []
        for number in range(rounds):
            await asyncio.sleep(random.uniform(1, 2))
            node = nodes[number % 3]
            node.is_called = False
            results.append(await fault(node, load))
            await settled(nodes)
            node.is_called, load.rests = True, False
        await load.judge()
        return results, load.failed.total()


async def kills(rounds=100):
    async def kill(node, load):
        await node.end()
        gap = await load.answered_since(now())
        load.rests = "REST" in os.environ
        node.start()
        return gap

    gaps, _ = await disturb(rounds, kill)
    late = sum(gap > TTL + 1 for gap in gaps)
    print(f"{rounds} kills: all keys answer after {statistics.median(gaps):.2f} s (median), {max(gaps):.2f} s at most;"
          f" {late} above TTL + 1 s")
    assert not late


async def pauses(rounds=10):
    async def pause(node, _):
        node.process.send_signal(signal.SIGSTOP)
        await asyncio.sleep(TTL + 3)
        node.process.send_signal(signal.SIGCONT)

    await disturb(rounds, pause)


async def owners(node):
    return {key: (await node.ask("GET", f"/messages/{key}"))["node"] for key in KEYS}


async def minority(rounds=3):
    """A node hears nothing of the two others, and is asked for a value that it has in memory."""
    async def cut_off(node, load):
        key = next(key for key, owner in (await owners(node)).items() if owner == node.name)
        others = [other.process for other in load.nodes if other is not node]
        for process in others:
            process.send_signal(signal.SIGSTOP)
        began = last = now()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(TTL + 2):
                while True:
                    last = now() if await node.ask("GET", f"/messages/{key}") else last
                    await asyncio.sleep(0.01)
        for process in others:
            process.send_signal(signal.SIGCONT)
        return last - began

    served, _ = await disturb(rounds, cut_off)
    print(f"a node that was cut off answered for {min(served):.2f} to {max(served):.2f} s")
    assert 0 < max(served) < TTL


async def hot(rounds=1):
    for _ in range(rounds):
        async with NodeList(3) as nodes, asyncio.timeout(180):
            await nodes.start()
            await asyncio.sleep(3)
            keys = [key for key, owner in (await owners(nodes[0])).items() if owner == nodes[0].name]
            began, serving = now(), set()
            while len(serving) < 3:
                serving = {(await nodes[0].ask("POST", f"/messages/{key}"))["node"] for key in keys}
                await asyncio.sleep(0.1)
            print(f"only the keys of one node were asked for: after {now() - began:.1f} s they are on all three")


async def rolling(rounds=10):
    async def restart(node, _):
        await node.end(signal.SIGTERM)
        assert node.process.returncode == 0
        node.start()

    _, failed = await disturb(3 * rounds, restart)
    assert not failed


async def probed(rounds=10):
    """A rolling restart of five nodes that looks at nothing but /ready: the next stops when the last is ready."""
    async with NodeList(5) as nodes:
        await nodes.start()
        load, began = Load(nodes), now()
        for node in nodes * rounds:
            node.is_called = False
            await node.end(signal.SIGTERM)
            assert node.process.returncode == 0
            node.start()
            async with asyncio.timeout(120):
                while not await asyncio.to_thread(node.is_ready):
                    await asyncio.sleep(0.02)
            node.is_called = True
        print(f"{rounds} rolling restarts of five nodes, {(now() - began) / rounds:.1f} s each")
        await load.judge()
        assert not load.failed, {cause: count for cause, count in failures.items() if cause[0] == "POST"}


async def seven(rounds=2):
    async with NodeList(7, "--dead-after", "5s") as nodes:
        await nodes.start()
        for _ in range(min(rounds, 4)):
            voters = [member["name"] for member in (await nodes[0].ask("GET", "/node"))["members"] if member["isVoter"]]
            node = random.choice([node for node in nodes if node.name in voters])
            await node.end()
            nodes.remove(node)
            await settled(nodes)
            print(f"a voter was killed: {len(nodes)} members, {min(5, len(nodes))} voters")


HANGING_SYNC = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int fsync(int file) { while (!access(getenv("HANG_FILE"), F_OK)) usleep(10000); return syscall(SYS_fsync, file); }
int fdatasync(int file) { return fsync(file); }
"""


async def hung(rounds=6):
    """fsync does not return on one node after the other. Needs a C compiler."""
    def prepare(nodes):
        library = f"{nodes.folder}/hang.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=HANGING_SYNC.encode(), check=True)
        for node in nodes:
            node.environment |= {"LD_PRELOAD": library, "HANG_FILE": f"{nodes.folder}/{node.name}.hang"}

    async def hang(node, load):
        leads = b"etcd_server_is_leader 1" in opener.open(f"http://{node.admin}/metrics").read()
        flag = pathlib.Path(node.environment["HANG_FILE"])
        flag.touch()
        gap = await load.answered_since(now())
        other = next(other for other in load.nodes if other is not node)
        safe = await asyncio.to_thread(subprocess.run, [DIVVY, "safe", "--server", other.admin], capture_output=True)
        flag.unlink()
        print(f"the disk of {'the leader' if leads else 'a follower'} hangs: all keys take writes after {gap:.2f} s")
        assert f"on member {node.name}, the disk does not respond".encode() in safe.stderr, safe
        return gap

    gaps, _ = await disturb(rounds, hang, prepare)
    assert max(gaps) <= 10


async def replaced(rounds=10):
    """In each round all three nodes are replaced by new ones, each stopped as soon as its successor is ready."""
    async with NodeList(3) as nodes:
        peers = pathlib.Path(nodes.folder, "peers")
        flags = ["--peer-addresses", f"file:{peers}", "--bootstrap-expect", "3"]

        def announce(listed):
            peers.with_suffix(".new").write_text("".join(f"127.0.0.1:{node.raft}\n" for node in listed))
            peers.with_suffix(".new").replace(peers)

        announce(nodes)
        for node in nodes:
            node.flags = flags
        await nodes.start()
        load = Load(nodes)
        for number in range(3, 3 + 3 * rounds):
            old, new = nodes[0], Node(f"node-{number}", nodes.processes)
            new.flags, new.is_called = flags, False
            nodes.append(new)
            announce(nodes)
            new.start()
            async with asyncio.timeout(120):
                # As the readiness probe of the manifests requires.
                while f"{new.name} has session" not in pathlib.Path(nodes.folder, f"{new.name}.log").read_text():
                    await asyncio.sleep(0.02)
            new.is_called, old.is_called = True, False
            await old.end(signal.SIGTERM)
            assert old.process.returncode == 0
            nodes.remove(old)
        await load.judge()
        assert not load.failed, {cause: count for cause, count in failures.items() if cause[0] == "POST"}


async def roles(nodes, limit):
    """Waits until all nodes serve, and `limit` of them are the members. Returns each node's role."""
    async with asyncio.timeout(240):
        while True:
            views = [await node.ask("GET", "/node") for node in nodes]
            assert len({view["card"]["record"]["cluster"] for view in views if view} - {"0"}) < 2, "two clusters"
            if all(view and (view["card"]["serves"] or "via" in view["card"]) for view in views):
                voters = {member["name"]: member["isVoter"] for member in views[0]["members"]}
                serving = {view["card"]["name"] for view in views if view["card"]["serves"]}
                if serving == set(voters) and (len(voters), sum(voters.values())) == (limit, 5):
                    return {node: {True: "voter", False: "learner", None: "none"}[voters.get(node.name)] for node in nodes}
            await asyncio.sleep(0.5)


def medians(role_of, measure, unit):
    kinds = {"members": [node for node in role_of if role_of[node] != "none"],
             "memberless": [node for node in role_of if role_of[node] == "none"]}
    return ", ".join(f"{kind} {statistics.median(map(measure, nodes)):.0f} {unit}" for kind, nodes in kinds.items())


def resident(role_of):
    return medians(role_of, lambda node: megabytes(node.process, "RssAnon"), "MB")


async def idle_use(role_of):
    before = {node: processor_seconds(node.process) for node in role_of}
    await asyncio.sleep(10)
    return medians(role_of, lambda node: 10 * (processor_seconds(node.process) - before[node]), "% of a core")


async def twenty(limit=15):
    """20 nodes start at once, two of them with --memberless. The session TTL is 10 s
    and the JIT compiler does not optimize, because the nodes share one machine."""
    flags = "--max-members", str(limit), "--shards", "60", "--session-ttl", "10s", "--dead-after", "20s"
    async with NodeList(20, *flags) as nodes:
        for node in nodes[-2:]:
            node.flags.append("--memberless")
        began = now()
        for node in nodes:
            node.environment |= {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0"}
            node.start()
        role_of = await roles(nodes, limit)
        print(f"one cluster after {now() - began:.0f} s: {dict(collections.Counter(role_of.values()))}")
        async with asyncio.timeout(240):
            while len({(await nodes[0].ask("GET", f"/messages/probe-{key}") or {}).get("node") for key in range(400)} - {None}) < 20:
                await asyncio.sleep(1)
        print(f"all own shards after {now() - began:.0f} s; median private memory without values: {resident(role_of)}")
        print(f"median processor use when idle: {await idle_use(role_of)}")

        async def fill(node, keys):
            for key in keys:
                while not await node.ask("POST", f"/messages/large-{key}", "x" * 20_000):
                    await asyncio.sleep(0.1)

        await asyncio.gather(*(fill(nodes[first], range(first, 50 * MEGABYTES, 16)) for first in range(16)))
        await asyncio.sleep(10)
        print(f"with {MEGABYTES} MB of values: {resident(role_of)}")
        for node in nodes:
            assert (role_of[node] != "none") == os.path.exists(f"{nodes.folder}/{node.name}/member"), node.name
        assert not any(os.path.exists(f"{nodes.folder}/{node.name}") for node in nodes[-2:])
        await kill_for_good(nodes, role_of, limit)
        await restart_all(nodes, limit)


def sessions(nodes):
    return [node.processes.log_of(node.name).read_text().count(f"{node.name} has session") for node in nodes]


async def kill_for_good(nodes, role_of, limit):
    """Kills the member that a memberless node uses. Another memberless node takes its place."""
    memberless = [node for node in nodes if role_of[node] == "none"]
    via = (await memberless[-1].ask("GET", "/node"))["card"]["via"]
    victim = next(node for node in nodes if via.endswith(f":{node.raft}"))
    load, before = Load(nodes, 100), sessions(memberless)
    await asyncio.sleep(3)
    nodes.remove(victim)
    await victim.end()
    began = now()
    gap = await load.answered_since(began)
    after = await roles(nodes, limit)
    print(f"a {role_of[victim]} was killed: all keys respond after {gap:.1f} s;"
          f" after {now() - began:.0f} s: {dict(collections.Counter(after.values()))}")
    await load.judge()
    assert sessions(memberless) == before, "a memberless node lost its session"


async def restart_all(nodes, limit):
    counts = {key: (await nodes[0].ask("GET", f"/messages/{key}"))["count"] for key in KEYS}
    load, before = Load(nodes, 100, counts), await roles(nodes, limit)
    for node in nodes:
        node.is_called, [started] = False, sessions([node])
        await asyncio.sleep(0.5)
        await node.end(signal.SIGTERM)
        assert node.process.returncode == 0
        node.start()
        async with asyncio.timeout(120):
            while sessions([node]) == [started]:
                await asyncio.sleep(0.1)
        node.is_called = True
    after = await roles(nodes, limit)
    print(f"a rolling restart gave {sum(before[node] == 'none' != after[node] for node in nodes)} more nodes a member")
    await load.judge()
    assert not load.failed, {cause: count for cause, count in failures.items() if cause[0] == "POST"}


def command_of(scenario):
    return functools.wraps(scenario)(lambda *arguments: asyncio.run(scenario(*arguments)))


def zones(rounds=3):
    # That module imports this one.
    from zones import run_isolated
    run_isolated(rounds)


COMMANDS = {"zones": zones}
COMMANDS |= {one.__name__: command_of(one) for one in (starts, kills, pauses, minority, rolling, probed, seven, hot, hung, replaced, twenty)}
