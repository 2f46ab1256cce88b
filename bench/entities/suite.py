"""Measures entities in a shop that is built from packages, on three nodes with the embedded store.
With Divvy__Store__ConnectionString in the environment, backlog, keyed and crash use nodes without disks.

usage: bench/run.py entities build                            builds it for this checkout and for the release
       bench/run.py entities turns [ROUNDS [SECONDS [NODES]]] calls per second without a key, beside the release
       bench/run.py entities close [STARTS [NODES]]           the same over several starts, for versions that differ by a few percent
       bench/run.py entities work [ROUNDS [STARTS [NODES]]]   writes, transfers, effects and messages per second, beside the release
       bench/run.py entities due KIND [SHARDS [SECONDS [SIZE...]]]
                                                              the time for each item of a backlog of effects, timers or messages
       bench/run.py entities database [ROUNDS [SECONDS]]      durable writes to the PostgreSQL in CONNECTION, beside the release
       bench/run.py entities fill [ENTITIES [SECONDS]]        stored bytes and writes while a new projection fills; needs psql and a URL in CONNECTION
       bench/run.py entities rewrite [ENTITIES [SHARE]]       calls per second while 'divvy shapes rewrite' runs, and a node is killed
       bench/run.py entities backlog [SENDERS [MS]]           one slow receiver, whose owner is stopped halfway
       bench/run.py entities keyed [RATE [SECONDS [NODES]]]   requests with new idempotency keys to one entity
       bench/run.py entities crash [ORDERS]                   two tenants repeat their orders while a node is killed

work needs a release that has effects. It starts each version STARTS times (default: 3) and
runs the loads one after another while the nodes are cold. Then the warm versions alternate ROUNDS times (default: 15).
A transfer changes one entity and calls another. An effect counts when its handler runs, and a message when it is applied.

due starts one node with SHARDS shards (default: 20) for each SIZE (default: 100000 and 1000000). It warms the node up,
pauses the namespace, stores the items, resumes, and measures from the first one that runs.
After SECONDS (default: 240), it stops and reports on the items that have run.
With CONNECTION set, the values are in that PostgreSQL database.

fill stores ENTITIES counters (default: 1000000) on one node, and restarts it with a projection of them. It writes to 1,000
of them during the fill, for at most SECONDS (default: 60), and compares that with the rates without the projection and after the fill.

Further settings come from the environment, such as Divvy__Entities__MaxIdempotencyBytes. Run nothing else meanwhile.
"""
import concurrent.futures, contextlib, http.client, itertools, json, os, re, statistics, subprocess, sys, time, urllib.request
from harness.builds import DIVVY, RELEASE, app_directory, build_app
from harness.cluster import Cluster
from harness.comparing import report_ratio, take_turns
from harness.network import free_port, opener, until
from harness.processes import megabytes, wait_until_idle

IS_BESIDE_0_2 = RELEASE.startswith("16519ce")
STORED_WORK = "effects", "timers", "messages"


def build():
    build_app("entities")
    build_app("entities", True, *["-p:DefineConstants=VERSION_0_2"] * IS_BESIDE_0_2)


def program_of(version):
    return app_directory(version == "released") / "app.dll"


@contextlib.contextmanager
def cluster(version="current", count=3, arguments=()):
    with Cluster(count, program_of(version), arguments, as_in_readme=True) as running:
        running.start_all()
        # The node port of a node without a disk is encrypted.
        if "Divvy__Store__ConnectionString" not in os.environ:
            view = f"http://127.0.0.1:{running.first_port}/node"
            until(lambda: b'"isVoter":false' not in opener.open(view).read(), "the voters")
        time.sleep(3)
        yield running.nodes


def finished(nodes):
    return sum(node.ask("/finished") for node in nodes)


def drain(nodes, total, seconds):
    """Waits until that many items have run, or the time is up. Returns how many are left, and the seconds that it took."""
    began = time.monotonic()
    while (left := total - finished(nodes)) > 0 and time.monotonic() - began < seconds:
        # Polling takes processor time from the nodes, so it slows down as the wait gets longer.
        time.sleep(0.02 + (time.monotonic() - began) / 200)
    return max(left, 0), time.monotonic() - began


def rate(nodes, kind, keys, seconds):
    before = finished(nodes)
    calls, elapsed = nodes[0].ask(f"/turns?kind={kind}&keys={keys}&seconds={seconds}", "POST")
    if kind in STORED_WORK:
        left, waited = drain(nodes, before + calls, 120)
        assert not left, f"{left} of {calls} {kind} have not run"
        elapsed += waited
    return calls / elapsed


def rest(nodes):
    wait_until_idle([node.process for node in nodes])


def report(kind, keys, warmth, pairs):
    report_ratio(f"{kind} per second on {keys} keys, {warmth}", pairs)


def compare_all(loads, rounds, seconds, count, arguments=lambda version: ()):
    """Both versions stay up, and take turns under each load. So a slow minute of the machine affects them alike."""
    with contextlib.ExitStack() as stack:
        clusters, cold, warming = [], [], []
        for version in "released", "current":
            nodes = stack.enter_context(cluster(version, count, arguments(version)))
            clusters.append(nodes)
            cold.append(rate(nodes, *loads[0], 10))
            warming.append(rate(nodes, *loads[0], 15))
            rest(nodes)
        report(*loads[0], "cold", [cold])
        report(*loads[0], "warming up", [warming])
        for load in loads:
            for nodes in clusters:
                rate(nodes, *load, 8)
                rest(nodes)
            report(*load, "warm", take_turns(lambda nodes: rate(nodes, *load, seconds), clusters, rounds))


def turns(rounds=31, seconds=1, count=3):
    compare_all([("writes", 1000), ("writes", 1), ("reads", 1000), ("transfers", 1000), ("relays", 1000)], rounds, seconds, count)


def close(starts=8, count=3):
    """Where the leader and the shards land changes a cluster's rate by a tenth, so one start cannot show less than that."""
    pairs = {}
    for start in range(starts):
        versions = sorted(["released", "current"], reverse=start % 2 == 0)
        rates, clusters = {}, {}

        def measure(version, kind, warmth, seconds):
            rates.setdefault((kind, warmth), {"released": [], "current": []})[version].append(rate(clusters[version], kind, 1000, seconds))

        with contextlib.ExitStack() as stack:
            for version in versions:
                clusters[version] = stack.enter_context(cluster(version, count))
                measure(version, "writes", "cold", 3)
                for kind in ["reads", "writes"] * 3:
                    rate(clusters[version], kind, 1000, 1)
                    rest(clusters[version])
            for kind, version in itertools.product(["writes", "reads"], (versions + versions[::-1]) * 2):
                measure(version, kind, "warm", 1)
        for load, found in rates.items():
            pairs.setdefault(load, []).append([statistics.mean(values) for values in found.values()])
    for (kind, warmth), found in pairs.items():
        report(kind, 1000, warmth, found)


def work(rounds=15, starts=3, count=3):
    # Messages come last, because their cleanup continues in the background.
    loads = [(kind, 1000) for kind in ("writes", "transfers", "effects", "messages")]
    cold = {"released": [], "current": []}
    for start in range(starts):
        for version in sorted(cold, reverse=start % 2 == 0):
            with cluster(version, count) as nodes:
                cold[version].append({load: rate(nodes, *load, 3) for load in loads})
    for load in loads if starts else ():
        report(*load, "cold, first 3 s", [(old[load], new[load]) for old, new in zip(cold["released"], cold["current"])])
    if rounds:
        compare_all(loads, rounds, 1, count)


@contextlib.contextmanager
def paused(admin):
    def ask(method, query="", body=None):
        url = f"http://{admin}/api/v1/namespaces/shop/pause{query}"
        with opener.open(urllib.request.Request(url, body, {"Content-Type": "application/json"}, method=method)) as response:
            return json.load(response)

    pause = ask("POST", body=b"{}")
    until(lambda: not ask("GET", f"?id={pause['id']}")["waitingFor"], "the pause")
    yield
    ask("DELETE")


def describe_memory(node, admin):
    with opener.open(f"http://{admin}/metrics") as metrics:
        stored = re.search(r"^divvy_store_used_bytes\S* (\S+)", metrics.read().decode(), re.M)[1]
    return f"peak memory {megabytes(node.process, 'VmHWM'):.0f} MB, embedded store {float(stored) / 2**20:.1f} MiB"


def time_per_item(kind, shards, seconds, size):
    admin = f"127.0.0.1:{free_port()}"
    # A long garbage collection must not end the node's session.
    arguments = [f"--Divvy:Node:Admin={admin}", f"--Divvy:Node:Shards={shards}", "--Divvy:Node:SessionTtl=12s",
                 f"--Divvy:Store:MaxBytes={8 << 30}", *(in_database("current") if "CONNECTION" in os.environ else ())]
    with cluster("current", 1, arguments) as nodes:
        for _ in range(4):
            rate(nodes, kind, 1000, 2)
            rest(nodes)
        before = finished(nodes)
        nodes[0].ask("/seconds", "POST")
        with paused(admin):
            began = time.monotonic()
            nodes[0].ask(f"/fill?kind={kind}&count={size}", "POST")
            filling = time.monotonic() - began
            # Shards scan every ten seconds. After a pause that long, a backlog of any size begins with a scan.
            time.sleep(max(1, 10 - filling))
            assert finished(nodes) == before, "items have run during the pause"
            print(f"{size} {kind} on {shards} shards: stored in {filling:.1f} s; {describe_memory(nodes[0], admin)}", flush=True)
        left, _ = drain(nodes, before + size, seconds)
        assert left < size, "no item has run"
        # The node keeps the time, because it learns of the end of the pause only with its next heartbeat.
        elapsed = nodes[0].ask("/seconds", "POST")
        each = elapsed / (size - left)
        print(f"  {'only' if left else 'all'} {size - left} ran in {elapsed:.1f} s: {each * 1e6:.1f} microseconds each;"
              f" {describe_memory(nodes[0], admin)}", flush=True)
        return each


def due(kind=None, shards=20, seconds=240, *sizes):
    if kind not in STORED_WORK:
        sys.exit(__doc__)
    first, *others = sizes or (100_000, 1_000_000)
    base = time_per_item(kind, shards, seconds, first)
    for size in others:
        print(f"  {time_per_item(kind, shards, seconds, size) / base:.2f} x the time for each of {first}", flush=True)


def in_database(version):
    """A new schema. The nodes keep their disks, as those of version 0.2.0 must."""
    connection = os.environ.get("CONNECTION") or sys.exit("set CONNECTION to the URL of a PostgreSQL database")
    arguments = [f"--Divvy:Store:ConnectionString={connection}", f"--Divvy:Store:Schema={version}_{time.time_ns()}"]
    return arguments if version == "released" and IS_BESIDE_0_2 else [*arguments, "--Divvy:Node:Diskless=false"]


def database(rounds=31, seconds=1):
    compare_all([("writes", 1000)], rounds, seconds, 3, in_database)


def sql(statement):
    return subprocess.check_output(["psql", "-XAtqc", statement, os.environ["CONNECTION"]], text=True).strip()


def fill(count=1_000_000, seconds=60):
    arguments = in_database("current")
    schema = arguments[1].split("=")[1]
    table = f"{schema}.counters"

    def write(seconds):
        return rate(nodes, "writes", 1000, seconds)

    def stored_bytes(condition):
        return int(sql(f"SELECT coalesce(sum(pg_column_size(e)), 0) FROM {schema}.entries AS e WHERE {condition}"))

    def status():
        return nodes[0].ask(f"/projections/{table}")

    with cluster("current", 1, arguments) as nodes:
        nodes[0].ask(f"/counters?count={count}", "POST")
        write(10)
        without = write(10)
    with cluster("current", 1, [*arguments, f"--table={table}"]) as nodes:
        # The fill waits for its table, so the node is warm when it begins.
        write(20)
        sql(f"CREATE TABLE {table} (id text PRIMARY KEY, count bigint)")
        until(lambda: status()["progress"] > 0, "the start of the fill", delay=0.5)
        began, rates = time.monotonic(), [write(2)]
        while not status()["isFilled"] and time.monotonic() - began < seconds:
            rates.append(write(2))
        progress = status()["progress"]
        until(lambda: status()["isFilled"], "the end of the fill", 900, delay=0.5)
        elapsed = time.monotonic() - began
        # The marks of the 1,000 counters that are being written count too.
        growth = stored_bytes("name ~ '/(change|fill):'") / stored_bytes("name = 'Counter'")
        during, after = statistics.mean(rates), write(15)
    rows = int(sql(f"SELECT count(*) FROM {table}"))
    print(f"{rows} rows in {elapsed:.0f} s, {progress:.0%} of them under load; {growth:.2%} more stored bytes")
    print(f"{during:.0f} writes per second: {during / after:.2f} x the rate after the fill, {during / without:.2f} x that without a projection")
    sys.exit(0 if rows == max(count, 1000) else "rows are missing")


def rewrite(count=1_000_000, share=15):
    """Each call raises a price by one cent, so the sum of all prices shows a lost or doubled update."""
    keys, calls = min(count, 10_000), [0]

    def raise_prices(seconds=2):
        made, elapsed = running.nodes[0].ask(f"/turns?kind=prices&keys={keys}&seconds={seconds}", "POST")
        calls[0] += made
        return made / elapsed

    def divvy(*words):
        return [DIVVY, "shapes", *words, "-n", "shop", "--server", f"http://127.0.0.1:{running.nodes[0].admin}"]

    settings = ["--prices=cents", "--Divvy:Node:SessionTtl=12s", f"--Divvy:Store:MaxBytes={8 << 30}"]
    with Cluster(3, program_of("current"), settings) as running:
        running.start_all()
        running.nodes[0].ask(f"/prices?count={count}", "POST")
        for node in running.nodes:
            node.stop()
        running.flags[0] = "--prices=euros"
        running.start_all()
        raise_prices(30)
        before = [raise_prices() for _ in range(10)]
        began = time.monotonic()
        command = subprocess.Popen(divvy("rewrite", "--share", str(share)))
        during = [raise_prices() for _ in range(20) if command.poll() is None]
        assert command.poll() is None, "the rewrite has ended before the kill; use more entities"
        running.nodes[2].stop()
        raise_prices()
        running.start(running.nodes[2])
        running.wait_until_balanced()
        raise_prices(20)
        while command.poll() is None:
            during.append(raise_prices())
        elapsed = time.monotonic() - began
        after = [raise_prices() for _ in range(10)]
        counts = subprocess.check_output(divvy("migrations"), text=True)
        cents = running.nodes[0].ask(f"/prices?count={count}")
    without = statistics.median(before + after)
    print(f"{count} entities in {elapsed:.0f} s; {statistics.median(during):.0f} calls per second, {statistics.median(during) / without:.2f} x the rate without")
    assert command.returncode == 0 and "In the state of Product: 0." in counts, counts
    assert cents == count + calls[0], f"the prices add up to {cents} cents instead of {count + calls[0]}"


def backlog(senders=10_000, ms=20):
    with cluster() as nodes:
        pid = nodes[0].ask("/owner/mail", "POST")
        owner = next(node for node in nodes if node.process.pid == pid)
        others = [node for node in nodes if node is not owner]
        others[0].ask(f"/backlog?senders={senders}&ms={ms}", "POST")
        time.sleep(max(0, senders / 2 - len(owner.ask("/mails"))) * ms / 1000)
        owner.stop(gently=True)
        before = json.loads(next(line for line in owner.log.read_text().splitlines() if line.startswith("mails "))[6:])
        runs = before
        while len({order for order, _, end in runs if end}) < senders:
            time.sleep(5)
            runs = before + [run for node in others for run in node.ask("/mails")]
        busy = sum(end - begin for _, begin, end in runs if end)
        elapsed = max(end for _, _, end in runs) - min(begin for _, begin, _ in runs)
        print(f"{senders} messages in {elapsed / 1000:.0f} s, {len(before)} before the move: {busy / elapsed:.3f} x the method's own rate;"
              f" begun {len(runs)} times")


def keyed(per_second=1000, seconds=600, count=3):
    with cluster(count=count) as nodes:
        urls = [f"http://127.0.0.1:{node.port}" for node in nodes]
        load = lambda lasts: subprocess.run(["dotnet", program_of("current"), "keyed", str(per_second), str(lasts), *urls], check=True)
        heap = lambda: [node.ask("/heap") >> 20 for node in nodes]
        before = heap()
        load(seconds)
        resident = [round(megabytes(node.process)) for node in nodes]
        print(f"the counter is at {nodes[0].ask('/counters/hot', 'POST') - 1}; heaps from {before} to {heap()} MiB; resident {resident} MB")


def crash(orders=600):
    with cluster() as nodes:
        tokens, repeats = itertools.count(), []

        def order(number):
            # Both tenants have the same users and use the same keys.
            user = f"user{number // 2 % 20}@{'ab'[number % 2]}"
            responses = []
            for attempt in itertools.count(number):
                headers = {"Authorization": f"Bearer {user}:{next(tokens)}", "Idempotency-Key": f"order-{number // 2}"}
                try:
                    responses.append(nodes[attempt % 3].ask("/orders?price=50", "POST", headers))
                except (OSError, http.client.HTTPException) as failure:
                    repeats.append(getattr(failure, "code", "no response"))
                    assert attempt < number + 200, failure
                    time.sleep(0.2)
                if len(responses) == 2:
                    assert responses[0] == responses[1] and responses[0]["wallet"] == user, responses
                    return responses[0]

        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            pending = [pool.submit(order, number) for number in range(orders)]
            pending[orders // 4].result()
            nodes[1].process.kill()
            results = [one.result() for one in pending]
        paid = sorted(result["id"] for result in results if result["isPaid"])
        charged = sorted(order for wallet in {result["wallet"] for result in results} for order in nodes[0].ask(f"/wallets/{wallet}")["orders"])
        print(f"{orders} orders, {len(paid)} reported as paid, {len(charged)} charged; failed attempts:",
              {code: repeats.count(code) for code in set(repeats)})
        assert paid == charged, "the charges differ from the responses"


COMMANDS = {command.__name__: command for command in (build, turns, close, work, due, database, fill, rewrite, backlog, keyed, crash)}
