"""Collections, fan-out, deletion and expiry in an application that is built from packages, on three nodes.

usage: bench/run.py collections build                       builds it
       bench/run.py collections items ENGINE [ROUNDS]       changes one item of collections of several sizes
       bench/run.py collections samples [PLAYERS [LINES]]   fills the leaderboard and the chat room of samples/Entities
       bench/run.py collections fanout ENGINE [MESSAGES]    one turn sends them all; then again while nodes are killed
       bench/run.py collections erase                       deletes a customer, and searches the database and an export
       bench/run.py collections expire [ENTITIES]           calls while that many entities expire
       bench/run.py collections upgrade                     upgrades both services of samples/Notebooks under load

ENGINE is embedded or postgres; the other commands but the last use PostgreSQL, and need its programs. `erase` needs the
built divvy command. Exits with 1 if something is lost, stays or happens twice. LOG names a directory for the logs.
Further settings come from the environment, such as Divvy__Store__CacheBytes.
"""
import base64, contextlib, statistics, subprocess, sys, time
from concurrent.futures import ThreadPoolExecutor
from harness.builds import DIVVY, build_app
from harness.cluster import Cluster
from harness.comparing import report_ratio
from harness.figures import record
from harness.network import ask, call, now, until
from harness.postgres import Postgres
from upgrade import upgrade


@contextlib.contextmanager
def running(engine):
    """Yields the cluster, and its database if it has one."""
    with contextlib.ExitStack() as stack:
        postgres = stack.enter_context(Postgres()) if engine == "postgres" else None
        cluster = stack.enter_context(Cluster())
        for node in cluster.nodes:
            if postgres:
                node.flags += [f"--Divvy:Store:ConnectionString={postgres.connection}", "--Divvy:Node:Diskless=false", "--Divvy:Store:Loading=OnDemand"]
        cluster.start_all()
        yield cluster, postgres


def owner_of(cluster, key):
    pid = call(cluster.nodes[0].port, "POST", f"/owner/{key}")
    return next(node for node in cluster.nodes if str(node.process.pid) == pid)


def number(postgres, sql):
    return int(postgres.ask(sql)[0][0] or 0)


def items(engine, rounds=11):
    """Each collection is called at its owner. The sizes take turns, so a slow minute affects them alike."""
    counts = [10, 10_000] + [1_000_000] * (engine == "postgres")
    with running(engine) as (cluster, postgres):
        heaps = lambda: max(call(node.port, "GET", "/heap") for node in cluster.nodes) >> 20
        def change(count, seconds, among=None):
            return call(owner_of(cluster, count).port, "POST", f"/catalogs/{count}/change?seconds={seconds}&among={among or count}")
        for count in counts:
            assert call(cluster.nodes[0].port, "POST", f"/catalogs/{count}/fill") is not None
            change(count, 10 if count < 1_000_000 else 30)
            print(f"{count} items: the largest heap has {heaps()} MiB")
        # The million does not fit into the cache, so it has a second load with items that stay there.
        loads = [(count, count) for count in counts] + [(count, 1000) for count in counts[2:]]
        medians = [[change(count, 1, among)["median"] for count, among in loads] for _ in range(rounds)]
        for index, (count, among) in enumerate(loads):
            record(f"{among} of {count}, ms", *(row[index] for row in medians))
            written = ""
            if postgres:
                position = lambda: number(postgres, "SELECT pg_current_wal_insert_lsn() - '0/0'")
                before, calls = position(), change(count, 2, among)["calls"]
                written = f"; {(position() - before) // calls} bytes of WAL each"
            print(f"{count} items, {among} of them in use: a change takes {statistics.median(row[index] for row in medians):.2f} ms,"
                  f" {statistics.median(row[index] / row[0] for row in medians):.2f} x that of {counts[0]}{written}")
        return True


def samples(players=100_000, lines=1_000_000):
    with running("postgres") as (cluster, _):
        def timed(key, method, path):
            port, began = owner_of(cluster, key).port, now()
            return call(port, method, path, timeout=900), now() - began
        _, filled = timed("board", "POST", f"/board?players={players}")
        reads = [timed("board", "GET", "/board") for _ in range(21)]
        print(f"{players} players in {filled:.0f} s; the top ten in {1000 * statistics.median(read[1] for read in reads):.1f} ms")
        is_right = [score["points"] for score in reads[0][0]] == list(range(players - 1, players - 11, -1))
        _, filled = timed("room", "POST", f"/room?lines={lines}")
        reads = [timed("room", "GET", f"/room?before={before}") for before in range(lines, 0, -lines // 20)]
        print(f"{lines} lines in {filled:.0f} s; 50 of them in {1000 * statistics.median(read[1] for read in reads):.1f} ms")
        return is_right and [line["key"] for line in reads[0][0]] == list(range(lines - 1, lines - 51, -1))


def fanout(engine, count=10_000):
    with running(engine) as (cluster, _), ThreadPoolExecutor() as pool:
        shard_of = lambda key: call(cluster.nodes[0].port, "POST", f"/shard/{key}")
        neighbor = next(key for key in map(str, range(10_000)) if shard_of(key) == shard_of("sender"))
        send = lambda: call(cluster.nodes[0].port, "POST", f"/counters/sender/broadcast?count={count}")
        received = lambda: call(cluster.nodes[0].port, "GET", f"/received?count={count}")

        def await_round(round):
            until(lambda: min(map(int, received() or [0])) >= round, "all messages")
        call(cluster.nodes[0].port, "POST", "/calls?seconds=15")
        for round in range(1, 5):
            calls = pool.submit(call, owner_of(cluster, neighbor).port, "POST", f"/counters/{neighbor}/calls?seconds=8")
            time.sleep(0.5)
            began = now()
            send()
            print(f"the turn takes {1000 * (now() - began):.0f} ms; writes to another key of its shard meanwhile:",
                  "median {median:.1f} ms, p99 {p99:.0f} ms, longest {longest:.0f} ms".format(**calls.result()))
            await_round(round)
        send()
        for _ in range(3):
            time.sleep(0.3)
            node = owner_of(cluster, "sender")
            node.stop()
            cluster.start(node)
            until(lambda: cluster.owners(node), f"{node.name} again")
        await_round(5)
        time.sleep(3)
        print(f"after 5 rounds, with 3 kills in the last, receivers by their number of messages: {received()}")
        return received() == {"5": count}


def erase():
    address = "12-Rose-Street"
    with running("postgres") as (cluster, postgres):
        port = cluster.nodes[0].port
        order = lambda once: ask(port, "POST", f"/customers/ann/orders?address={address}&once={once}")
        in_database = lambda: number(
            postgres, f"SELECT count(*) FROM divvy.entries WHERE position('{address}' IN coalesce(raw, convert_to(json_text, 'UTF8'))) > 0")

        def in_export():
            file = cluster.directory / f"export-{now()}.jsonl"
            subprocess.run([DIVVY, "values", "export", file, "--namespace", "platform", "--server",
                            f"http://127.0.0.1:{cluster.nodes[0].admin}"], check=True, capture_output=True)
            return sum(address in line or any(text in line for text in base64_forms(address)) for line in file.open())
        assert all(order(once)[0] == 200 for once in range(120))
        print(f"the address is in {in_database()} rows and {in_export()} lines of an export")
        assert call(port, "DELETE", "/customers/ann") is not None
        time.sleep(1)
        status, _ = order(7)
        found = in_database(), in_export(), call(port, "GET", "/customers/ann")
        print("a second after the deletion it is in {} rows and {} lines; the customer exists: {};".format(*found), f"a repeated order gets {status}")
        return found == (0, 0, False)


def base64_forms(text):
    """What Base64 makes of a text at each of its three alignments."""
    return [base64.b64encode(text.encode()[skip:][:9]).decode() for skip in range(3)]


def expire(count=1_000_000):
    """The namespace is paused while the entities are created, so that they all become due at once."""
    with running("postgres") as (cluster, postgres):
        port, admin = cluster.nodes[0].port, cluster.nodes[0].admin
        rate = lambda: call(port, "POST", "/calls?seconds=4")["calls"] / 4
        marks = lambda: number(postgres, "SELECT count(*) FROM divvy.entries WHERE name = 'Visit'")
        pause = lambda method: call(admin, method, "/api/v1/namespaces/platform/pause", {}) is not None or sys.exit("cannot pause")
        def report_size(when):
            postgres.ask("VACUUM divvy.entries")
            rows = number(postgres, "SELECT sum(pg_column_size(entries)) FROM divvy.entries")
            table = number(postgres, "SELECT pg_table_size('divvy.entries')")
            indexes = number(postgres, "SELECT pg_indexes_size('divvy.entries')")
            print(f"{when}: {rows >> 10} KiB of rows, in files of {table >> 10} KiB with {indexes >> 10} KiB of indexes", flush=True)
        rate()
        report_size("before")
        pause("POST")
        assert call(port, "POST", f"/visits?count={count}", timeout=1800) is not None
        rows = lambda name: time.sleep(5) or number(postgres, f"SELECT count(*) FROM divvy.entries WHERE name LIKE '{name}'")
        until(lambda: rows("%Visit/slot%") == 0, "the end of the receipts of those calls", 600)
        report_size(f"with {marks()} entities")
        call(port, "POST", "/calls?seconds=25")
        pairs = []
        for _ in range(7):
            before = rate()
            pause("DELETE")
            time.sleep(11)
            pairs.append((before, rate()))
            pause("POST")
            time.sleep(1)
        left, began = marks(), now()
        report_ratio(f"calls per second while entities expire, of which {left} are left, against a pause", pairs)
        pause("DELETE")
        until(lambda: rows("%Visit%") == 0, "the end of the entities", 3600)
        print(f"no row of them is left after {now() - began:.0f} s")
        report_size("afterwards")
        return True


COMMANDS = {"build": lambda: build_app("collections"), "items": items, "samples": samples, "fanout": fanout, "erase": erase,
            "expire": expire, "upgrade": upgrade}
