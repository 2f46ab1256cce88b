"""Two nodes without disks, on a PostgreSQL server with a replica."""
import subprocess
from bank import Bank, step
from harness.network import until
from harness.postgres import Postgres

DATABASE = "(?i)database|PostgreSQL"


class OnPostgres(Bank):
    def __init__(self, random, is_release):
        super().__init__(random, 2, is_release)
        self.primary, self.replica = self.enter_context(Postgres()), self.enter_context(Postgres())
        self.hosts = f"127.0.0.1:{self.primary.port},127.0.0.1:{self.replica.port}"
        self.replica.follow(self.primary)

    def settings_of(self, node):
        """The release's manual did not ask to declare the engine."""
        settings = {"Port": node.raft, "Admin": f"127.0.0.1:{node.admin}", "Shards": 4, "SessionTtl": "8s", "ElectionTimeout": "2s"}
        return {f"Divvy:Node:{name}": value for name, value in settings.items()} | {
            "engine": "" if self.is_release else "postgres", "Divvy:Store:ConnectionString": f"Host={self.hosts};Username=postgres;Database=postgres"}

    def tool(self, program, *arguments, check=True):
        subprocess.run([program, "-h", "127.0.0.1", "-p", str(self.primary.port), "-U", "postgres", *arguments], check=check, capture_output=True)

    def load(self, file):
        """The procedure of the manual, with its variations."""
        self.stop_all()
        self.primary.ask("DROP SCHEMA IF EXISTS divvy CASCADE")
        self.tool("pg_restore", "--single-transaction", "--dbname", "postgres", file)
        is_skipped = self.chooses("without accepting the database")
        for _ in range(0 if is_skipped else 1 + self.chooses("accepted twice")):
            self.divvy("database", "accept", "bank", "--pause", DIVVY_DATABASE=self.primary.connection)
        self.start_all()
        self.resume()

    @step
    def dump(self):
        self.save("dump", lambda file: self.tool("pg_dump", "--format", "custom", "--schema=divvy", "--file", file))

    @step
    def restore(self):
        file = self.go_back("dump", self.dump)
        if self.chooses("first over the existing data"):
            self.stop_all()
            self.tool("pg_restore", "--dbname", "postgres", file, check=False)
            self.start_all()
            self.expect("A dump was loaded over the existing data|restore is incomplete")
        self.load(file)

    @step
    def empty_the_database(self):
        file = self.go_back("dump", self.dump)
        self.primary.ask("DROP SCHEMA divvy CASCADE")
        self.expect(DATABASE)
        self.load(file)

    @step
    def crash_the_database(self):
        self.primary.crash()
        if self.chooses("for long"):
            self.expect(DATABASE)
        self.primary.start()
        self.expect()

    @step
    def fail_over(self):
        until(lambda: self.primary.ask("SELECT state FROM pg_stat_replication") == [["streaming"]], "the replica")
        self.primary.stop()
        self.replica.promote()
        self.primary, self.replica = self.replica, self.primary
        self.trade()
        if self.chooses("the former primary boots, and all nodes restart"):
            self.replica.start()
            self.expect()
            self.stop_all()
            self.start_all()
            self.expect()
        self.replica.follow(self.primary)
        self.expect()

    @step
    def lose_the_secret(self):
        node = self.random.choice(self.nodes)
        node.stop(gently=True)
        self.start(node, **{"Divvy:Store:ConnectionString": ""})
        self.expect("ConnectionString", of=node)
        node.stop()
        self.start(node)
        self.expect()
