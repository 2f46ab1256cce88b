"""The Kinesis consumer on emulators.

usage: bench/run.py streams throughput [FLAG...]   `divvy bench streams`: the worker against a bare HTTP loop, and its memory
       bench/run.py streams entities [ROUNDS]      three processes of samples/StreamTotals count a stream; each round splits
                                                   or merges shards, and kills a process

Needs Node.js, and a Release build of the solution.
"""
import base64, collections, concurrent.futures, json, os, random, subprocess, threading, time, urllib.request
from harness.builds import DIVVY, ROOT, require, run
from harness.cluster import Cluster
from harness.network import call, opener, until

SAMPLE = ROOT / "samples/StreamTotals/bin/Release/net11.0"
KEYS = 200
os.environ.update(AWS_ACCESS_KEY_ID="emulator", AWS_SECRET_ACCESS_KEY="emulator")


def produce(kinesis, written, stop):
    """The sizes are random, so that a lost record and a repeated one do not cancel out."""
    headers = {
        "Content-Type": "application/x-amz-json-1.1", "X-Amz-Target": "Kinesis_20131202.PutRecords", "X-Amz-Date": "20260101T000000Z",
        "Authorization": "AWS4-HMAC-SHA256 Credential=emulator, SignedHeaders=host, Signature=none"}
    while not stop.wait(0.25):
        records = [(f"key-{random.randrange(KEYS)}", random.randrange(1, 500)) for _ in range(25)]
        body = {"StreamName": "orders", "Records": [
            {"PartitionKey": key, "Data": base64.b64encode(bytes(size)).decode()} for key, size in records]}
        results = json.load(opener.open(urllib.request.Request(kinesis, json.dumps(body).encode(), headers)))["Records"]
        for (key, size), result in zip(records, results):
            if "ErrorCode" not in result:
                written[key].append(size)


def start_emulators(cluster):
    """Returns the address of Kinesis."""
    emulator = cluster.spawn("emulator", DIVVY, "stream", "emulator", "--supervised", "--kinesis-port", 0, "--dynamodb-port", 0, stdin=subprocess.PIPE)
    # It stops Node.js when its input ends.
    cluster.callback(emulator.communicate)
    kinesis, table = cluster.wait_for_log("emulator", emulator, r"^ready.*?(http://[\d.:]+).*?(http://[\d.:]+)").groups()
    settings = {"Kinesis:Endpoint": kinesis, "Table:Endpoint": table, "Table:LeaseDuration": "5s"}
    cluster.flags += [f"--Divvy:Consumer:{name}={value}" for name, value in settings.items()]
    return kinesis


def catch_up(cluster, written):
    """Waits until every process responds, with at least the records that were written before."""
    count = sum(map(len, list(written.values())))
    until(lambda: all((call(node.port, "GET", "/records", timeout=40) or -1) >= count for node in cluster.nodes), f"{count} records", 180, 1)


def entities(rounds=12):
    require(DIVVY, SAMPLE / "StreamTotals")
    written, stop = collections.defaultdict(list), threading.Event()
    with Cluster(3, SAMPLE / "StreamTotals.dll", [f"--contentRoot={SAMPLE}"]) as cluster:
        kinesis = start_emulators(cluster)
        stream = lambda *words: run(DIVVY, "stream", *words, "--stream", "orders", "--endpoint", kinesis)
        stream("create", "--shards", 4)
        for node in cluster.nodes:
            cluster.start(node)
        cluster.callback(stop.set)
        producer = concurrent.futures.ThreadPoolExecutor().submit(produce, kinesis, written, stop)
        for number in range(rounds):
            catch_up(cluster, written)
            print(f"round {number + 1}", flush=True)
            stream("merge" if number % 2 else "split", "--count", 2)
            time.sleep(random.random() * 3)
            victim = random.choice(cluster.nodes)
            victim.stop()
            cluster.start(victim)
        stop.set()
        producer.result()
        catch_up(cluster, written)
        # A repeat would arrive when the last killed worker's leases are taken over.
        time.sleep(15)
        wrong = [key for key, sizes in written.items() if cluster.nodes[0].ask(f"/totals/{key}") != {"records": len(sizes), "bytes": sum(sizes)}]
        print(f"{sum(map(len, written.values()))} records, {rounds} kills, {2 * rounds} splits and merges; {len(wrong)} keys counted wrongly")
        assert not wrong, wrong[:5]


def throughput(*flags):
    require(DIVVY)
    os.execvp(DIVVY, [DIVVY, "bench", "streams", *map(str, flags)])


COMMANDS = {"throughput": throughput, "entities": entities}
