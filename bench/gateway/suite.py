"""The gateway beside HAProxy with one thread, a plain YARP proxy, and no proxy.

usage: bench/run.py gateway build                        builds the instance and the YARP proxy
       bench/run.py gateway compare [ROUNDS [SECONDS]]   64 connections request 1 KB from one instance

"gateway" forwards with its own HTTP client, "general" through YARP, and "cached" has its cache on. Needs haproxy and wrk.
"""
import re
from harness.builds import BENCH, DIVVY, app_directory, publish, require, run
from harness.comparing import report_turns
from harness.network import ask, free_port, until
from harness.processes import Processes, processor_seconds

PEER = app_directory() / "gateway-peer"
HAPROXY = """global
  nbthread 1
defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
frontend front
  bind 127.0.0.1:{haproxy}
  default_backend back
backend back
  http-reuse always
  server instance 127.0.0.1:{direct}
"""


def start_systems(processes):
    """Returns the port and the process of each."""
    server, admin = f"127.0.0.1:{free_port()}", free_port()
    processes.spawn("server", DIVVY, "server", "--listen", server, "--http", f"127.0.0.1:{admin}", "--namespace", "bench", "--shards", 16)
    until(lambda: ask(admin, "GET", "/ready")[0] == 200, "the server")
    ports = {name: free_port() for name in ("direct", "haproxy", "yarp", "gateway", "cached")}
    (processes.directory / "haproxy.cfg").write_text(HAPROXY.format(**ports))
    gateway = [DIVVY, "gateway", "--server", server, "--namespace", "bench", "--key", "/kb/{key}"]
    commands = {
        "direct": [PEER, "instance", ports["direct"], f"http://{server}"],
        "haproxy": ["haproxy", "-f", "haproxy.cfg"],
        "yarp": [PEER, "yarp", ports["yarp"], f"http://127.0.0.1:{ports['direct']}"],
        "gateway": [*gateway, "--cache", "off", "--listen", ports["gateway"], "--http", free_port()],
        "cached": [*gateway, "--cache", "on", "--cache-ttl", "1h", "--listen", ports["cached"], "--http", free_port()]}
    systems = {}
    for name, command in commands.items():
        systems[name] = ports[name], processes.spawn(name, *command)
        until(lambda: ask(ports[name], "GET", "/kb/a")[0] == 200, f"a response of {name}")
    return systems | {"general": systems["gateway"]}


def compare(rounds=5, seconds=3):
    require("haproxy", "wrk", PEER, DIVVY)
    with Processes() as processes:
        systems = start_systems(processes)

        def measure(name):
            port, process = systems[name]
            header = ["-H", "TE: trailers"] if name == "general" else []
            before = processor_seconds(process)
            output = run("wrk", "-t1", "-c64", f"-d{seconds}s", *header, f"http://127.0.0.1:{port}/kb/a")
            assert "Non-2xx" not in output, output
            made = int(re.search(r"(\d+) requests in", output)[1])
            return {"requests/s": made / seconds, "processor time, us": (processor_seconds(process) - before) * 1e6 / made}

        for name in [*systems] * 3:
            measure(name)
        report_turns(measure, list(systems), rounds)


COMMANDS = {"build": lambda: publish(BENCH / "gateway/Peer", app_directory()), "compare": compare}
