"""Copies values from the embedded store to PostgreSQL and back with `divvy values`, into another number of shards each time.
Exits with 1 unless every export equals the input, and the commands need at most 25% more memory than for a tenth of the values.

usage: bench/run.py values transfer [VALUES]      (after a Release build of src/Divvy.Cli; needs PostgreSQL's server programs)
"""
import base64, hashlib, os, pathlib, random, subprocess, sys, tempfile, time
from harness.builds import DIVVY
from harness.network import free_port, until
from harness.postgres import Postgres
from harness.processes import Processes, megabytes

MAX_GROWTH = 1.25


def generate(path, count):
    """Values of about 100 bytes. Some have a name or an expiry, and a tenth are not JSON."""
    dice = random.Random(33)
    with open(path, "w", encoding="utf-8") as file:
        for number in range(count):
            name = ',"name":"cart"' if number % 4 == 3 else ""
            expires = ',"expires":"2099-01-31T12:00:00.250Z"' if number % 5 == 0 else ""
            value = (f'"base64":"{base64.b64encode(bytes([255]) + dice.randbytes(99)).decode()}"' if number % 10 == 1
                     else f'"value":{{"score": {number}.50,"city":"Zürich","token":"{dice.randbytes(28).hex()}"}}')
            file.write(f'{{"key":"player-{number - (name != "")}"{name}{expires},{value}}}\n')


def digest(path):
    """The number of values, and a checksum that ignores their order."""
    count = total = 0
    with open(path, "rb") as file:
        for line in file:
            if line.startswith(b'{"export"'):
                continue
            count, total = count + 1, total + int.from_bytes(hashlib.sha256(line).digest(), "big")
    return count, total


def command(server, *words):
    """Returns the seconds and the peak resident megabytes of `divvy values`."""
    began = time.monotonic()
    process = subprocess.Popen([DIVVY, "values", *words, "--server", server], stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"divvy values {words[0]} failed")
    return time.monotonic() - began, usage.ru_maxrss / 1024


def copy(source, target, shards, settings):
    """Imports into a new node and exports from it. Returns the figures of both commands, and the node's peak megabytes."""
    admin = f"127.0.0.1:{free_port()}"
    with Processes() as processes:
        node = processes.spawn(
            "node", DIVVY, "node", "--supervised", "--raft-dir", "data", "--shards", shards, "--admin", admin,
            "--node-address", f"127.0.0.1:{free_port()}", "--raft-address", f"127.0.0.1:{free_port()}",
            stdin=subprocess.PIPE, env=os.environ | settings)
        until(lambda: "Node is ready" in processes.log_of("node").read_text(), "the node")
        return command(admin, "import", source), command(admin, "export", target), megabytes(node, "VmHWM")


def round_trip(count):
    """Returns the most memory that a command has needed."""
    with tempfile.TemporaryDirectory() as folder, Postgres() as postgres:
        source, peak = pathlib.Path(folder, "input.jsonl"), 0
        generate(source, count)
        expected = digest(source)
        database = {"Divvy__Store__ConnectionString": postgres.connection, "Divvy__Store__Loading": "OnDemand"}
        for engine, shards, settings in [("embedded", 20, {}), ("PostgreSQL", 48, database), ("embedded", 7, {})]:
            target = source.with_name(f"{shards}.jsonl")
            (import_s, import_mb), (export_s, export_mb), node_mb = copy(source, target, shards, settings)
            is_equal = digest(target) == expected
            print(f"{count:9,}  {engine:10}  {shards:6}  {import_s:8.1f}  {import_mb:9.0f}  {export_s:8.1f}  {export_mb:9.0f}"
                  f"  {node_mb:7.0f}  {'yes' if is_equal else 'NO'}", flush=True)
            if not is_equal:
                sys.exit(1)
            source, peak = target, max(peak, import_mb, export_mb)
        return peak


def transfer(values=1_000_000):
    print("   values  engine      shards  import s  import MB  export s  export MB  node MB  equal", flush=True)
    small, large = round_trip(values // 10), round_trip(values)
    print(f"Ten times the values need {large / small:.2f} times the memory; the target is at most {MAX_GROWTH}.")
    return large <= MAX_GROWTH * small


COMMANDS = {"transfer": transfer}
