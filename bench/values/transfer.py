#!/usr/bin/env python3
"""Copies values from the embedded store to PostgreSQL and back with `divvy values`, into another number of shards each time.
Exits with 1 unless every export equals the input, and the commands need at most 25% more memory than for a tenth of the values.

usage: bench/values/transfer.py [VALUES]      (after a Release build of src/Divvy.Cli; needs PostgreSQL's server programs)
"""
import base64, contextlib, glob, hashlib, os, pathlib, random, shutil, signal, socket, subprocess, sys, tempfile, time

DIVVY = pathlib.Path(__file__).resolve().parents[2] / "src/Divvy.Cli/bin/Release/net10.0/divvy"
MAX_GROWTH = 1.25


def free_port():
    while True:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", random.randrange(10_000, 32_000)))
            return probe.getsockname()[1]


def wait_for(phrase, log, process):
    deadline = time.monotonic() + 120
    while phrase not in log.read_text():
        if process.poll() is not None or time.monotonic() > deadline:
            sys.exit(f"no '{phrase}' in:\n{log.read_text()}")
        time.sleep(0.1)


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


@contextlib.contextmanager
def postgres():
    """Yields a connection string. The server syncs its commits, and does not run as root."""
    programs = os.pathsep.join([os.environ["PATH"], *glob.glob("/usr/lib/postgresql/*/bin")])
    if not shutil.which("initdb", path=programs):
        sys.exit("initdb is missing: apt-get install postgresql")
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        log, data, port, options = pathlib.Path(folder, "log"), f"{folder}/data", free_port(), {"cwd": "/"}
        if os.geteuid() == 0:
            os.chown(folder, 65534, 65534)
            options.update(user=65534, group=65534, extra_groups=[])
        subprocess.run([shutil.which("initdb", path=programs), "-D", data, "-U", "postgres", "-A", "trust", "-E", "UTF8",
                        "--no-locale"], check=True, stdout=subprocess.DEVNULL, **options)
        with open(log, "w") as output, subprocess.Popen(
                [shutil.which("postgres", path=programs), "-D", data, "-h", "127.0.0.1", "-p", str(port), "-k", ""],
                stderr=output, **options) as server:
            try:
                wait_for("ready to accept", log, server)
                yield f"Host=127.0.0.1;Port={port};Username=postgres;GSS Encryption Mode=Disable"
            finally:
                server.send_signal(signal.SIGQUIT)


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
    log, admin = target.with_suffix(".log"), f"127.0.0.1:{free_port()}"
    with open(log, "w") as output, subprocess.Popen(
            [DIVVY, "node", "--supervised", "--raft-dir", target.with_suffix(".data"), "--shards", str(shards),
             "--node-address", f"127.0.0.1:{free_port()}", "--raft-address", f"127.0.0.1:{free_port()}", "--admin", admin],
            stdin=subprocess.PIPE, stdout=output, stderr=output, env={**os.environ, **settings}) as node:
        try:
            wait_for("Node is ready", log, node)
            figures = command(admin, "import", source), command(admin, "export", target)
            status = pathlib.Path(f"/proc/{node.pid}/status").read_text()
            return *figures, int(status.split("VmHWM:")[1].split()[0]) / 1024
        finally:
            node.kill()


def round_trip(count):
    """Returns the most memory that a command has needed."""
    with tempfile.TemporaryDirectory() as folder, postgres() as connection:
        source, peak = pathlib.Path(folder, "input.jsonl"), 0
        generate(source, count)
        expected = digest(source)
        database = {"Divvy__Store__ConnectionString": connection, "Divvy__Store__Loading": "OnDemand"}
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


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
values = int(sys.argv[1]) if len(sys.argv) > 1 else 1_000_000
print("   values  engine      shards  import s  import MB  export s  export MB  node MB  equal", flush=True)
small, large = round_trip(values // 10), round_trip(values)
print(f"Ten times the values need {large / small:.2f} times the memory; the target is at most {MAX_GROWTH}.")
sys.exit(large > MAX_GROWTH * small)
