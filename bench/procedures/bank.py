"""What every deployment of the bank has: its instances, the money that it must hold, and the procedures that any engine allows."""
import contextlib, itertools, json, os, re, subprocess, threading, time
from harness.builds import DIVVY, app_directory
from harness.cluster import LOGGING, Node
from harness.network import ask, now
from harness.processes import Processes

ACCOUNTS = 12
# The longest wait that the manual states is 12 s, after a restore. Several sequences share the processors.
PATIENCE = 90
# An instance may call itself ready for this long after it has stopped serving.
GREEN_OUTAGE = 30

# The processes are many and short-lived, so they do not optimize their code or spin while they wait.
FRUGAL = {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0", "DOTNET_gcServer": "0", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit": "0"}


class Finding(AssertionError):
    pass


def command_of(is_release):
    """The words that start the divvy command."""
    return ["dotnet", app_directory(True) / "command" / "divvy.dll"] if is_release else [DIVVY]


def step(method):
    """Marks a method that a sequence can draw."""
    method.is_step = True
    return method


class Bank(Processes):
    """After each step, `expect` checks that every instance serves the right money, or is not ready and names the cause."""

    def __init__(self, random, count, is_release):
        super().__init__()
        self.is_release, self.command = is_release, command_of(is_release)
        self.random, self.nodes = random, [Node(number) for number in range(count)]
        self.money, self.requests, self.files, self.history = [0] * ACCOUNTS, 0, {}, []

    def __exit__(self, *failure):
        for node in self.running:
            node.stop()
        return super().__exit__(*failure)

    @property
    def running(self):
        return [node for node in self.nodes if node.process and node.process.poll() is None]

    @property
    def server(self):
        return f"127.0.0.1:{self.running[0].admin}"

    def settings_of(self, node):
        raise NotImplementedError

    def note(self, text):
        self.history.append(text)

    def chooses(self, variant):
        """Draws whether the operator deviates from the manual in some way."""
        is_chosen = self.random.random() < 0.5
        if is_chosen:
            self.note(f"  {variant}")
        return is_chosen

    def start(self, node, **changes):
        settings = [f"--{name}={value}" for name, value in (self.settings_of(node) | changes).items()]
        node.log = self.log_of(node.name)
        node.logged = node.log.stat().st_size if node.log.exists() else 0
        environment = os.environ | FRUGAL | {"TMPDIR": str(self.directory)}
        node.process = self.spawn(
            node.name, "dotnet", app_directory(self.is_release) / "app.dll", f"--urls=http://127.0.0.1:{node.port}", *settings, *LOGGING, env=environment)

    def start_all(self):
        for node in self.random.sample(self.nodes, len(self.nodes)):
            self.start(node)

    def stop_all(self):
        for node in self.running:
            node.stop()

    def divvy(self, *words, may_fail=False, **environment):
        """Returns whether the command has succeeded."""
        ended = subprocess.run(
            [*self.command, *map(str, words)], capture_output=True, text=True, cwd=self.directory, timeout=180, env=os.environ | FRUGAL | environment)
        if ended.returncode and not may_fail:
            raise Finding(f"a command of the manual fails: divvy {' '.join(map(str, words))}: {ended.stdout}{ended.stderr}")
        return ended.returncode == 0

    def admin(self, *words, **options):
        return self.divvy(*words, "--server", self.server, **options)

    def change(self, path):
        """Repeats a request with its key until it is acknowledged."""
        self.requests += 1
        deadline = now() + PATIENCE
        while (response := ask(self.random_node().port, "POST", f"{path}&key={self.requests}"))[0] != 200:
            if now() > deadline:
                raise Finding(f"a request keeps failing: {path}: {response}")
            time.sleep(0.5)

    def random_node(self):
        """The number of retries must not change what the seed draws."""
        return self.running[self.requests % len(self.running)]

    def trade(self):
        for _ in range(4):
            source, target, amount = *self.random.sample(range(ACCOUNTS), 2), self.random.randint(1, 99)
            self.change(f"/deposit/a{source}?amount={2 * amount}")
            self.change(f"/transfer/a{source}?to=a{target}&amount={amount}")
            self.money[source] += amount
            self.money[target] += amount

    @contextlib.contextmanager
    def traffic(self):
        """Keeps transfers in flight. They are not counted, so a restore must follow that undoes them all."""
        def transfer(first):
            for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count(first)):
                path = f"/transfer/a{number % ACCOUNTS}?to=a{(number + 5) % ACCOUNTS}&amount=1&key={self.requests}-{first}-{number}"
                ask(self.nodes[first % len(self.nodes)].port, "POST", path, timeout=1)

        done = threading.Event()
        clients = [threading.Thread(target=transfer, args=[first]) for first in range(4)]
        for client in clients:
            client.start()
        time.sleep(1)
        try:
            yield
        finally:
            done.set()
            for client in clients:
                client.join()

    def save(self, kind, write):
        """Keeps a backup with the money that it holds. It can also hold messages that are not yet delivered."""
        file = self.directory / f"{kind}-{len(self.history)}"
        has_work = self.chooses("with undelivered transfers")
        if has_work:
            self.admin("ns", "pause", "bank")
            self.trade()
        write(file)
        self.files[kind] = file, list(self.money)
        if has_work:
            self.admin("ns", "resume", "bank")
        self.expect()

    def go_back(self, kind, save):
        """Returns the latest backup of a kind, from which the money has moved on."""
        if kind not in self.files:
            save()
            self.trade()
        file, money = self.files[kind]
        self.money = list(money)
        return file

    def resume(self, only=None):
        """`only` is the one instance that has started so far."""
        self.wait_until_ready()
        self.admin("ns", "resume", "bank")
        self.expect(among=only and [only])

    def wait_until_ready(self):
        deadline = now() + PATIENCE
        while unready := [node for node in self.running if ask(node.port, "GET", "/ready", 5)[0] != 200]:
            if now() > deadline:
                raise Finding(f"{unready[0].name} does not become ready: {ask(unready[0].port, 'GET', '/ready', 5)}")
            time.sleep(0.5)

    def observe(self, node, cause):
        """Returns what is wrong with an instance, and whether it calls itself ready. Nothing is wrong if the text is empty."""
        status, said = ask(node.port, "GET", "/ready", 5)
        if status != 200:
            said += node.log.read_bytes()[node.logged:].decode(errors="replace")
            return "" if cause and re.search(cause, said) else f"is not ready, and nothing says /{cause}/: {said[:200]}", False
        status, body = ask(node.port, "POST", f"/audit?count={ACCOUNTS}", 5)
        if status != 200:
            return f"is ready, but does not serve every account: {status} {body[:200]}", True
        return "" if json.loads(body) == self.money else f"serves the balances {body} instead of {self.money}", True

    def expect(self, cause=None, of=None, among=None):
        """Waits until each instance is right. `cause` is the pattern of an outage that `of`, or else any instance, may have."""
        began, green_since = now(), {}
        while True:
            problems = []
            for node in among or [node for node in self.nodes if node.process]:
                problem, is_ready = self.observe(node, cause if of in (None, node) else None)
                is_green_outage = problem and is_ready
                since = green_since.setdefault(node, now()) if is_green_outage else green_since.pop(node, None)
                if problem and (now() - began > PATIENCE or (is_green_outage and now() - since > GREEN_OUTAGE)):
                    raise Finding(f"{node.name} {problem}")
                problems += [problem] * bool(problem)
            if not problems:
                return
            time.sleep(0.5)

    @step
    def restart_one_by_one(self):
        for node in self.nodes:
            node.stop(gently=True)
            self.start(node)
            self.expect()

    @step
    def kill_all(self):
        self.stop_all()
        self.start_all()
        self.expect()

    @step
    def export(self):
        self.save("export", lambda file: self.admin("values", "export", file, "-n", "bank", "--consistent"))

    def resume_half_an_import(self):
        """It may only succeed if the import has changed nothing or everything. The repeat makes both the same."""
        if not self.admin("ns", "resume", "bank", may_fail=True) and self.admin("safe", may_fail=True):
            raise Finding("an import is unfinished, but 'divvy safe' succeeds")

    @step
    def import_again(self):
        command = "values", "import", self.go_back("export", self.export), "-n", "bank", "--pause" if self.is_release else "--replace"
        if self.chooses("interrupted"):
            importing = self.spawn("import", *self.command, *command, "--server", self.server)
            time.sleep(self.random.uniform(0.3, 2))
            importing.kill()
            importing.wait()
            if not self.is_release and self.chooses("resumed by mistake"):
                self.resume_half_an_import()
        self.admin(*command)
        if self.chooses("repeated after its work has run"):
            self.resume()
            self.admin(*command)
        if self.chooses("with a crash before the work is resumed"):
            self.stop_all()
            self.start_all()
        self.resume()
