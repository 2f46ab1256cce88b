"""Effects and projections in a shop that is built from packages, on three nodes.

usage: bench/run.py effects build                                    builds it
       bench/run.py effects faults ENGINE [ROUNDS [ORDERS [ITEMS]]]  payments and projections through kills, pauses, moves,
                                                                     splits and an outage; ENGINE is embedded or postgres
       bench/run.py effects lag [ITEMS [RATE [SECONDS [WARM_UP]]]]   fills a new projection, and measures its lag
       bench/run.py effects slow [EFFECTS [SECONDS]]                 calls beside long effects, and a rolling restart
       bench/run.py effects turns [ROUNDS [KEYS]]                    turns per second with a projection and without

Exits with 1 if something is lost or happens twice. Needs PostgreSQL's programs. LOG names a directory for the logs.
"""
import collections, itertools, random, signal, statistics, threading, time
from concurrent.futures import ThreadPoolExecutor
from harness.builds import build_app
from harness.cluster import Cluster
from harness.comparing import report_ratio, take_turns
from harness.figures import record
from harness.network import call, now, until
from harness.postgres import Postgres
from provider import Provider

SHARDS = "/api/v1/namespaces/platform/shards"
ITEMS = "CREATE TABLE items (id text PRIMARY KEY, value bigint, changed_at timestamptz);"


def configure(cluster, *flags):
    for node in cluster.nodes:
        node.flags += flags


def add_tables(cluster, postgres):
    configure(cluster, f"--ConnectionStrings:Tables={postgres.connection}")


def create_tables(cluster, postgres):
    postgres.ask(ITEMS + call(cluster.nodes[0].port, "GET", "/schema"))


def restart(cluster, node):
    node.stop(gently=True)
    cluster.start(node)
    until(lambda: cluster.owners(node), f"{node.name} again")


def disturb(cluster, kind):
    """Returns whether the fault has happened."""
    node = random.choice(cluster.nodes)
    if kind == "kill":
        node.stop()
        cluster.start(node)
        return until(lambda: cluster.owners(node), f"{node.name} again")
    if kind == "pause":
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(random.choice([1, 6]))
        node.process.send_signal(signal.SIGCONT)
        return True
    shard = random.choice(call(node.admin, "GET", SHARDS) or [{"id": "none"}])
    body = {"to": node.name} if kind == "move" and shard.get("owner") != node.name else {}
    return call(node.admin, "POST", f"{SHARDS}/{shard['id']}/{kind}", body, timeout=30) is not None


def place_order(cluster, number):
    """Both tenants have the same users, and use the same idempotency keys."""
    headers = {"Authorization": f"Bearer user{number // 2 % 20}@{'ab'[number % 2]}", "Idempotency-Key": f"order-{number // 2}"}
    for attempt in itertools.count(number):
        if key := call(cluster.nodes[attempt % 3].port, "POST", f"/orders?number={number // 2}", headers=headers, timeout=10):
            return key
        time.sleep(0.2)


def judge_orders(keys, orders, provider):
    wrong = []
    for key in keys:
        status, charge = orders[key]["status"], orders[key]["charge"]
        is_charged = charge in provider.charged and charge not in provider.refunded
        if provider.identifiers[key] != {charge} or status not in ("paid", "declined", "declined, refunded") or is_charged != (status == "paid"):
            wrong.append(key)
    print(f"{len(keys)} orders: {dict(collections.Counter(order['status'] for order in orders.values()))}; {len(wrong)} wrong {wrong[:5]};"
          f" the provider: {dict(provider.behaviors)}")
    return not wrong


def faults(engine, rounds=100, orders=10_000, items=100_000):
    with Postgres() as postgres, Cluster() as cluster:
        provider, port = Provider(), cluster.nodes[0].port
        add_tables(cluster, postgres)
        configure(cluster, f"--Provider=http://127.0.0.1:{provider.server_port}", "--Divvy:Node:SplitHotShards=true")
        if engine == "postgres":
            configure(cluster, f"--Divvy:Store:ConnectionString={postgres.connection}", "--Divvy:Node:Diskless=false", "--Divvy:Store:Loading=OnDemand")
        cluster.start_all()
        create_tables(cluster, postgres)
        assert call(port, "POST", f"/seed?count={items}") is not None
        done, changes, stopped = collections.Counter(), [], threading.Event()

        def churn(node):
            while not stopped.is_set():
                changes.append(call(node.port, "POST", f"/churn?keys={items}&rate=100&seconds=1") or time.sleep(0.2) or 0)

        with ThreadPoolExecutor(3) as churners, ThreadPoolExecutor(16) as customers:
            churners.map(churn, cluster.nodes)
            placed = []
            try:
                for round in range(rounds):
                    numbers = range(round * orders // rounds, (round + 1) * orders // rounds)
                    placed += [customers.submit(place_order, cluster, number) for number in numbers]
                    time.sleep(random.random())
                    if round == rounds // 2:
                        postgres.crash()
                        time.sleep(15)
                        postgres.start()
                    kind = ["kill", "move", "pause", "split"][round % 4]
                    until(lambda: disturb(cluster, kind), f"a {kind}")
                    done[kind] += 1
                keys = [order.result() for order in placed]
            finally:
                stopped.set()
                customers.shutdown(wait=False, cancel_futures=True)
        print(f"{engine}: {dict(done)}, one outage of the database, {sum(changes)} changes of {items} items")

        def find_settled():
            states = call(port, "GET", "/orders") or {}
            is_open = lambda key: key not in states or (states[key]["status"] == "declined" and not key.endswith("13"))
            return not any(map(is_open, keys)) and states
        states = until(find_settled, "the last payments")
        values = {key: str(value) for key, value in call(port, "GET", "/items").items()}
        statuses = {key: order["status"] for key, order in states.items()}
        until(lambda: dict(postgres.ask("SELECT id, value FROM items")) == values, "the table of items")
        until(lambda: dict(postgres.ask('SELECT "Id", "Status" FROM "Orders"')) == statuses, "the table of orders")
        print(f"both tables equal the states: {len(values)} items and {len(statuses)} orders; {cluster.count('is parked')} parked")
        return judge_orders(keys, states, provider)


def lag(items=100_000, rate=1000, seconds=60, warm_up=30):
    with Postgres() as postgres, Cluster() as cluster:
        port = cluster.nodes[0].port
        cluster.start_all()
        call(port, "POST", f"/seed?count={items}")
        postgres.ask(ITEMS)
        add_tables(cluster, postgres)
        began = now()
        for node in cluster.nodes:
            restart(cluster, node)
        postgres.ask(call(port, "GET", "/schema"))
        until(lambda: call(port, "GET", "/filled"), "the fill", 300)
        print(f"{postgres.ask('SELECT count(*) FROM items')[0][0]} rows {now() - began:.0f} s after the rolling restart began")
        cluster.wait_until_balanced()
        churn = lambda lasts: call(port, "POST", f"/churn?keys={items}&rate={rate}&seconds={lasts}")
        churn(warm_up)
        postgres.ask("""
            CREATE UNLOGGED TABLE lags (seconds float);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO lags VALUES (extract(epoch FROM clock_timestamp() - NEW.changed_at)); RETURN NULL; END $$;
            CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE ON items INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();""")
        changes = churn(seconds)
        time.sleep(2)
        [[rows, *quantiles]] = postgres.ask(
            "SELECT count(*), percentile_cont(0.5) WITHIN GROUP (ORDER BY seconds), percentile_cont(0.99) WITHIN GROUP (ORDER BY seconds),"
            " max(seconds) FROM lags")
        record("p50, s", float(quantiles[0]))
        record("p99, s", float(quantiles[1]))
        print(f"{changes} changes in {seconds} s, {rows} rows written; lag from the turn to the commit of its row:",
              "median {:.2f} s, p99 {:.2f} s, longest {:.2f} s".format(*map(float, quantiles)))
        return True


def slow(effects=1000, seconds=60):
    with Cluster() as cluster:
        port = cluster.nodes[0].port
        cluster.start_all()
        rates = lambda count: statistics.median(call(port, "POST", f"/turns?kind=workers&keys={effects}&seconds=1") for _ in range(count))
        running = lambda: sum(call(node.port, "GET", "/jobs") for node in cluster.nodes)

        def start():
            call(port, "POST", f"/jobs?count={effects}&seconds={seconds}")
            until(lambda: running() == effects, "all effects in flight")
        rates(40)
        before = rates(10)
        start()
        beside = rates(20)
        assert running() == effects
        until(lambda: running() == 0, "their end")
        after = rates(10)
        print(f"calls per second: {before:.0f} before, {beside:.0f} beside {effects} effects, {after:.0f} afterwards")
        start()
        for node in cluster.nodes:
            restart(cluster, node)
        until(lambda: min(call(port, "GET", "/workers").values()) >= 2, "all results", 5 * seconds)
        counts = collections.Counter(call(port, "GET", "/workers").values())
        print(f"after a rolling restart, entities by their number of results: {dict(counts)}")
        return counts == {2: effects}


def turns(rounds=21, keys=1000):
    """PostgreSQL shares the processors."""
    with Postgres() as postgres, Cluster() as plain, Cluster() as projected:
        add_tables(projected, postgres)

        def rate(cluster, seconds):
            result = call(cluster.nodes[0].port, "POST", f"/turns?kind=items&keys={keys}&seconds={seconds}")
            time.sleep(0.5)
            return result
        plain.start_all()
        projected.start_all()
        create_tables(projected, postgres)
        for cluster in plain, projected:
            rate(cluster, 30)
        pairs = take_turns(lambda cluster: rate(cluster, 2), [plain, projected], rounds)
        report_ratio(f"turns per second on {keys} keys, with a projection against without", pairs)
        return True


COMMANDS = {"build": lambda: build_app("effects"), "faults": faults, "lag": lag, "slow": slow, "turns": turns}
