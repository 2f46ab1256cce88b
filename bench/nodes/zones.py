"""Six `divvy node` processes in three zones, each zone cut off in turn. Exits with 1 when a target is missed.

Each zone is a network namespace behind a veth pair. The script runs in a new namespace of its own, which routes between
them, so it changes nothing on the host. A partition silently drops the packets between one zone and the other two. The
script still reaches all nodes, and keeps reading from those that are cut off to detect a second owner.
RATE (default 500) is the number of writes per second. DIVVY names another build of the command.
"""
import asyncio, collections, contextlib, itertools, json, os, pathlib, statistics, subprocess, sys
from harness.network import free_port, now, opener
from suite import KEYS, TTL, Load, NodeList, owners, settled


def ip(arguments, launcher=()):
    subprocess.run([*launcher, "ip", *arguments.split()], check=True)


class Zone:
    def __init__(self, number):
        self.name, self.host = f"zone-{number}", f"10.37.{number}.2"
        # The namespace lasts until this process exits, which it does when the script closes its input.
        self.holder = subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.launcher = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]
        ip(f"link add {self.name} up type veth peer name uplink netns {self.holder.pid}")
        ip(f"address add 10.37.{number}.1/24 dev {self.name}")
        for command in ("link set lo up", "link set uplink up", f"address add {self.host}/24 dev uplink",
                        f"route add default via 10.37.{number}.1"):
            ip(command, self.launcher)

    @contextlib.contextmanager
    def cut_off(self, zones):
        rules = [f"iif {source.name} to {target.host} blackhole"
                 for source in zones for target in zones if (source is self) != (target is self)]
        for rule in rules:
            ip(f"rule add {rule}")
        yield
        for rule in rules:
            ip(f"rule del {rule}")


class Owners:
    """Checks every response: a generation has one node, and serves no request that was sent after a later one responded."""

    def __init__(self, nodes):
        self.nodes, self.newest, self.violations, self.checked = {}, collections.Counter(), [], 0
        for node in nodes:
            node.ask = self.watching(node.ask)

    def watching(self, ask):
        async def watched(method, path, body=""):
            newest = self.newest[path]
            answer = await ask(method, path, body)
            if answer and "generation" in answer:
                generation, self.checked = answer["generation"], self.checked + 1
                if generation < newest or self.nodes.setdefault((answer["shard"], generation), answer["node"]) != answer["node"]:
                    self.violations.append(answer)
                self.newest[path] = max(self.newest[path], generation)
            return answer
        return watched


async def read_on(node, keys, served):
    """Reads one key for as long as the node serves it, and then the next: shards move until the partition begins."""
    for key in itertools.cycle(keys):
        with contextlib.suppress(TimeoutError):
            while (await asyncio.wait_for(node.ask("GET", f"/messages/{key}"), 0.5) or {}).get("node") == node.name:
                served.append(now())
                await asyncio.sleep(0.01)
        await asyncio.sleep(0.01)


async def survives_any_zone(nodes):
    """Waits until all nodes are ready, no shard moves, and `divvy safe` has no warning about a zone."""
    def verdict():
        return json.load(opener.open(f"http://{nodes[0].admin}/api/v1/safety", timeout=10))

    async with asyncio.timeout(180):
        while True:
            await settled(nodes)
            if await asyncio.to_thread(lambda: all(node.is_ready() for node in nodes)):
                safety = await asyncio.to_thread(verdict)
                if safety["answer"] == "yes" and not any("zone" in reason["text"] for reason in safety["reasons"]):
                    return
            await asyncio.sleep(0.25)


async def lose(zone, zones, nodes, load):
    inside, owner_of = [node for node in nodes if node.zone is zone], await owners(nodes[0])
    leads = any(b"etcd_server_is_leader 1" in opener.open(f"http://{node.admin}/metrics").read() for node in inside)
    lost, served = [key for key in KEYS if any(owner_of[key] == node.name for node in inside)], []
    readers = [asyncio.create_task(read_on(node, [key for key in lost if owner_of[key] == node.name], served))
               for node in inside]
    # As a load balancer would. Requests for the zone's keys are still forwarded into it.
    for node in inside:
        node.is_called = False
    await asyncio.sleep(1)
    began = now()
    with zone.cut_off(zones):
        cut = now()
        gap = cut - began + await load.answered_since(cut)
        await asyncio.sleep(3)
        for reader in readers:
            reader.cancel()
    assert served and served[-1] > cut, "the readers saw nothing of the partition"
    print(f"{zone.name} ({len(lost)} of {len(KEYS)} keys{', the leader' if leads else ''}) is cut off: it serves reads for"
          f" {served[-1] - began:.2f} s, and all keys take writes again after {gap:.2f} s", flush=True)
    await survives_any_zone(nodes)
    for node in inside:
        node.is_called = True
    return gap


async def main(rounds):
    ip("link set lo up")
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    zones = [Zone(number) for number in range(3)]
    async with NodeList(6) as nodes:
        for number, node in enumerate(nodes):
            node.zone = zones[number // 2]
            node.host, node.launcher, node.admin = node.zone.host, node.zone.launcher, f"{node.zone.host}:{free_port()}"
        peers = ",".join(f"{node.host}:{node.raft}" for node in nodes)
        for node in nodes:
            node.flags = ["--peer-addresses", peers, "--zone", node.zone.name, "--admin", node.admin, "--anonymous", "monitor"]
        watch = Owners(nodes)
        await nodes.start()
        await survives_any_zone(nodes)
        # A write that was forwarded into the partition gets no response, so the caller needs a deadline.
        load = Load(nodes, at_once=6, deadline=1)
        # Until the JIT compiler is done, which makes loads uneven.
        await asyncio.sleep(10)
        gaps = [await lose(zone, zones, nodes, load) for zone in zones * rounds]
        await load.judge()
        late = sum(gap > TTL + 2 for gap in gaps)
        print(f"{len(gaps)} partitions: all keys take writes after {statistics.median(gaps):.2f} s (median), {max(gaps):.2f} s at"
              f" most; {late} above TTL + 2 s; {len(watch.violations)} of {watch.checked} responses from a second owner")
        assert not late and not watch.violations, watch.violations[:5]


def run_isolated(rounds):
    if os.environ.get("ZONES_PID") != str(os.getpid()):
        user = ["--map-root-user"] if os.geteuid() else []
        os.execvpe("unshare", ["unshare", *user, "--net", sys.executable, *sys.argv], os.environ | {"ZONES_PID": str(os.getpid())})
    asyncio.run(main(rounds))
