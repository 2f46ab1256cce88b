"""The payment provider of the shop, on loopback."""
import collections, http.server, random, threading, time
from harness.network import free_port


class Provider(http.server.ThreadingHTTPServer):
    """Charges once for each identifier. It fails, hangs, declines, and charges before it times out."""
    daemon_threads, request_queue_size = True, 512

    def __init__(self):
        super().__init__(("127.0.0.1", free_port()), ProviderRequest)
        self.identifiers = collections.defaultdict(set)
        self.charged, self.refunded, self.behaviors = set(), set(), collections.Counter()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Callers are killed, and give up."""


class ProviderRequest(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_PUT(self):
        _, order, identifier = self.path.split("/")
        self.server.identifiers[order].add(identifier)
        if order.endswith("13"):
            return self.respond(402)
        self.behave(lambda: self.server.charged.add(identifier))

    def do_DELETE(self):
        self.behave(lambda: self.server.refunded.add(self.path.split("/")[2]))

    def behave(self, act):
        [behavior] = random.choices(["works", "fails", "hangs", "acts and hangs"], [60, 20, 10, 10])
        self.server.behaviors[behavior] += 1
        if behavior in ("works", "acts and hangs"):
            act()
        if "hangs" in behavior:
            time.sleep(3)
        self.respond(200 if behavior == "works" else 503)

    def respond(self, status):
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass
