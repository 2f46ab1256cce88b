"""The gateway beside HAProxy with one thread, a plain YARP proxy, and no proxy.

usage: bench/run.py gateway build                        builds the instance and the YARP proxy
       bench/run.py gateway compare [ROUNDS [SECONDS]]   64 connections request 1 KB from one instance
       bench/run.py gateway streams [STREAMS [ROUNDS]]   the same through a gateway that holds 10,000 idle streams of events
       bench/run.py gateway against OTHER [ROUNDS]       the same beside OTHER, the divvy command of another commit

"gateway" forwards with its own HTTP client, "general" through YARP, and "cached" has its cache on. "compare" needs
haproxy, and all need wrk. "streams" must keep 0.9 of the rate, and "against" must reach 0.95.
"""
import re, resource, socket
from harness.builds import BENCH, DIVVY, app_directory, publish, require, run
from harness.comparing import report, report_ratio, report_turns, take_turns
from harness.network import ask, free_port, until
from harness.processes import Processes, megabytes, processor_seconds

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


def start_server(processes):
    server, admin = f"127.0.0.1:{free_port()}", free_port()
    processes.spawn("server", DIVVY, "server", "--listen", server, "--http", f"127.0.0.1:{admin}", "--namespace", "bench", "--shards", 16)
    until(lambda: ask(admin, "GET", "/ready")[0] == 200, "the server")
    return server


def start(processes, name, port, *command):
    process = processes.spawn(name, *command)
    until(lambda: ask(port, "GET", "/kb/a")[0] == 200, f"a response of {name}")
    return port, process


def start_gateways(processes, commands):
    """Starts an instance, and a gateway without a cache from each divvy command. Returns the port and the process of each gateway."""
    server, instance = start_server(processes), free_port()
    start(processes, "instance", instance, PEER, "instance", instance, f"http://{server}")
    flags = ["gateway", "--server", server, "--namespace", "bench", "--key", "/kb/{key}", "--cache", "off"]
    ports = [free_port() for _ in commands]
    return [start(processes, f"gateway-{port}", port, command, *flags, "--listen", port, "--http", free_port())
            for port, command in zip(ports, commands)]


def count_requests(port, seconds, is_general=False):
    header = ["-H", "TE: trailers"] if is_general else []
    output = run("wrk", "-t1", "-c64", f"-d{seconds}s", *header, f"http://127.0.0.1:{port}/kb/a")
    assert "Non-2xx" not in output, output
    return int(re.search(r"(\d+) requests in", output)[1])


def compare_rates(what, gateways, rounds, is_general=False):
    """Returns the rate of the second gateway as a fraction of the first's."""
    def measure(gateway):
        return count_requests(gateway[0], 2, is_general) / 2

    take_turns(measure, gateways, 3)
    return report_ratio(f"{what}, requests/s", take_turns(measure, gateways, rounds))


def start_systems(processes):
    """Returns the port and the process of each."""
    server = start_server(processes)
    ports = {name: free_port() for name in ("direct", "haproxy", "yarp", "gateway", "cached")}
    (processes.directory / "haproxy.cfg").write_text(HAPROXY.format(**ports))
    gateway = [DIVVY, "gateway", "--server", server, "--namespace", "bench", "--key", "/kb/{key}"]
    commands = {
        "direct": [PEER, "instance", ports["direct"], f"http://{server}"],
        "haproxy": ["haproxy", "-f", "haproxy.cfg"],
        "yarp": [PEER, "yarp", ports["yarp"], f"http://127.0.0.1:{ports['direct']}"],
        "gateway": [*gateway, "--cache", "off", "--listen", ports["gateway"], "--http", free_port()],
        "cached": [*gateway, "--cache", "on", "--cache-ttl", "1h", "--listen", ports["cached"], "--http", free_port()]}
    systems = {name: start(processes, name, ports[name], *command) for name, command in commands.items()}
    return systems | {"general": systems["gateway"]}


def compare(rounds=5, seconds=3):
    require("haproxy", "wrk", PEER, DIVVY)
    with Processes() as processes:
        systems = start_systems(processes)

        def measure(name):
            port, process = systems[name]
            before = processor_seconds(process)
            made = count_requests(port, seconds, name == "general")
            return {"requests/s": made / seconds, "processor time, us": (processor_seconds(process) - before) * 1e6 / made}

        for name in [*systems] * 3:
            measure(name)
        report_turns(measure, list(systems), rounds)


def open_http1_stream(connection, number):
    connection.sendall(f"GET /kb/{number}/events HTTP/1.1\r\nHost: a\r\n\r\n".encode())
    assert connection.recv(4096).startswith(b"HTTP/1.1 200"), f"stream {number} was rejected"


def open_http2_streams(connection, numbers):
    """Writes the frames of RFC 9113 itself, because Python has no client for HTTP/2."""
    headers, settings, ends_request = 1, 4, 5

    def frame(kind, flags=0, stream=0, payload=b""):
        return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload

    connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(settings))
    with connection.makefile("rb") as received:
        for index, number in enumerate(numbers):
            path = f"/kb/{number}/events".encode()
            # In HPACK: GET, http, the authority "a", and the path.
            connection.sendall(frame(headers, ends_request, 2 * index + 1, b"\x82\x86\x01\x01a\x04" + bytes([len(path)]) + path))
            kind = None
            while kind != headers:
                head = received.read(9)
                kind = head[3]
                payload = received.read(int.from_bytes(head[:3]))
            assert payload.startswith(b"\x88"), f"stream {number} did not get 200"


def streams(count=10_000, rounds=7):
    """Two gateways to one instance take turns, and one of them holds the streams: half over HTTP/1.1, and half over HTTP/2."""
    require("wrk", PEER, DIVVY)
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert most_files >= 1.6 * count + 1_000, f"{count} streams need {1.6 * count + 1_000:.0f} open files, and 'ulimit -Hn' is {most_files}"
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with Processes() as processes:
        gateways = start_gateways(processes, [DIVVY, DIVVY])
        port, process = gateways[1]
        count_requests(port, 5)
        before = megabytes(process)
        for number in range(count // 2):
            open_http1_stream(processes.enter_context(socket.create_connection(("127.0.0.1", port), 30)), number)
        for first in range(count // 2, count, 100):
            open_http2_streams(processes.enter_context(socket.create_connection(("127.0.0.1", port), 30)), range(count)[first:first + 100])
        report("memory of the gateway per stream, KB", [(megabytes(process) - before) * 1_000 / count])
        return compare_rates(f"with {count:,} idle streams", gateways, rounds) >= 0.9


def against(other, rounds=7):
    require("wrk", PEER, DIVVY, other)
    with Processes() as processes:
        gateways = start_gateways(processes, [other, DIVVY])
        return min(compare_rates("gateway", gateways, rounds), compare_rates("general", gateways, rounds, is_general=True)) >= 0.95


COMMANDS = {"build": lambda: publish(BENCH / "gateway/Peer", app_directory()), "compare": compare, "streams": streams, "against": against}
