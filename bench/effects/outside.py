"""What the shop talks to: a payment provider and PostgreSQL, on loopback."""
import collections, contextlib, http.server, os, random, shutil, subprocess, tempfile, threading, time
from cluster import free_port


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


class Postgres(contextlib.AbstractContextManager):
    """A new server with synced commits. Needs initdb, pg_ctl and psql."""

    def __init__(self):
        self.directory, self.port = tempfile.mkdtemp(prefix="divvy-effects-"), free_port()
        self.connection = f"Host=127.0.0.1;Port={self.port};Username=postgres"
        self.user = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] if os.geteuid() == 0 else []
        if self.user:
            os.chown(self.directory, 65534, 65534)
        self.run("initdb", "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync", "-A", "trust")
        self.start()

    def run(self, program, *arguments):
        subprocess.run([*self.user, program, "-D", self.directory, *arguments], check=True, stdout=subprocess.DEVNULL, cwd="/")

    def start(self):
        self.run("pg_ctl", "start", "-l", f"{self.directory}/log", "-o", f"-h 127.0.0.1 -p {self.port} -k ''")

    def crash(self):
        self.run("pg_ctl", "stop", "-m", "immediate")

    def ask(self, sql):
        """Returns the rows as lists of texts."""
        command = ["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres"]
        output = subprocess.run(command, input=sql, check=True, capture_output=True, text=True).stdout
        return [line.split("|") for line in output.splitlines()]

    def __exit__(self, *_):
        with contextlib.suppress(subprocess.CalledProcessError):
            self.crash()
        shutil.rmtree(self.directory)
