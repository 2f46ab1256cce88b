"""Ports and HTTP requests on loopback."""
import contextlib, http.client, json, random, socket, threading, time, urllib.request

now = time.monotonic
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
reservations = []
reserved_ports = []
port_lock = threading.Lock()


def try_listen(port):
    listener = socket.socket()
    try:
        listener.bind(("127.0.0.1", port))
        listener.listen()
        return listener
    except OSError:
        listener.close()
        return None


def free_range():
    """Returns the first of 100 ports. It holds the UDP port with that number until the process exits, as FreePort.cs in
    Divvy.Commands does."""
    for first in random.SystemRandom().sample(range(10_100, 32_000, 100), 219):
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        with contextlib.suppress(OSError):
            reservation.bind(("127.0.0.1", first))
            reservations.append(reservation)
            return first
    raise OSError("All ranges of ports are reserved.")


def release_range(first):
    reservation = next(one for one in reservations if one.getsockname()[1] == first)
    reservations.remove(reservation)
    reservation.close()


def free_port():
    """Below the ports that the system gives to outgoing connections, and apart from those of other runs and of tests."""
    with port_lock:
        while True:
            if not reserved_ports:
                first = free_range()
                reserved_ports.extend(range(first, first + 100))
            elif probe := try_listen(port := reserved_ports.pop()):
                probe.close()
                return port


def ask(port, method, path, timeout=40):
    """Returns the status and the body; status 0 if there was no response."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)) as connection:
        try:
            connection.request(method, path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as failure:
            return 0, repr(failure)


def call(port, method, path, body=None, headers={}, timeout=300, text=None):
    """Sends a body as JSON, or a text as it is. Returns the parsed response, or None if the request has failed."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)) as connection:
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.request(method, path, text if body is None else json.dumps(body), {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            text = response.read().decode()
            if response.status < 300:
                return json.loads(text) if "json" in response.getheader("Content-Type", "") else text


def until(condition, what, seconds=120, delay=0.1):
    """Returns the condition's first true result. An OSError, such as a refused connection, counts as false."""
    deadline = now() + seconds
    while True:
        cause = ""
        try:
            if result := condition():
                return result
        except OSError as failure:
            cause = f" ({failure})"
        assert now() < deadline, f"not within {seconds} s: {what}{cause}"
        time.sleep(delay)
