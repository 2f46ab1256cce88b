"""A PostgreSQL server on loopback."""
import contextlib, glob, os, pathlib, shutil, subprocess, sys, tempfile
from .builds import run
from .network import free_port

os.environ["PATH"] += "".join(f":{path}" for path in glob.glob("/usr/lib/postgresql/*/bin"))


class Postgres(contextlib.AbstractContextManager):
    """A new server with synced commits. Needs initdb, pg_ctl and psql."""

    def __init__(self):
        if not shutil.which("initdb"):
            sys.exit("initdb is missing. Run eng/install-peers.sh.")
        self.directory, self.port = tempfile.mkdtemp(prefix="divvy-postgres-"), free_port()
        self.connection = f"Host=127.0.0.1;Port={self.port};Username=postgres"
        self.socket_connection = f"Host={self.directory};Port={self.port};Username=postgres"
        self.user = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] if os.geteuid() == 0 else []
        if self.user:
            os.chown(self.directory, 65534, 65534)
        self.run("initdb", "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync", "-A", "trust")
        self.start()

    def run(self, program, *arguments):
        subprocess.run([*self.user, program, "-D", self.directory, *arguments], check=True, stdout=subprocess.DEVNULL, cwd="/")

    def start(self):
        self.run("pg_ctl", "start", "-l", f"{self.directory}/log", "-o", f"-h 127.0.0.1 -p {self.port} -k {self.directory} -N 350")

    def crash(self):
        self.run("pg_ctl", "stop", "-m", "immediate")

    def stop(self):
        """A replica has received every commit afterwards."""
        self.run("pg_ctl", "stop", "-m", "fast")

    def follow(self, primary):
        """Replaces its data, and becomes a replica."""
        if os.path.exists(f"{self.directory}/postmaster.pid"):
            self.crash()
        for entry in pathlib.Path(self.directory).iterdir():
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        source = f"host=127.0.0.1 port={primary.port} user=postgres"
        self.run("pg_basebackup", "--dbname", source, "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
        self.start()

    def promote(self):
        self.run("pg_ctl", "promote")

    def pids(self):
        main = int(pathlib.Path(self.directory, "postmaster.pid").read_text().split()[0])
        return [main, *map(int, run("pgrep", "-P", main).split())]

    def ask(self, sql):
        """Returns the rows as lists of texts."""
        command = ["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres"]
        output = subprocess.run(command, input=sql, check=True, capture_output=True, text=True).stdout
        return [line.split("|") for line in output.splitlines()]

    def __exit__(self, *_):
        with contextlib.suppress(subprocess.CalledProcessError):
            self.crash()
        shutil.rmtree(self.directory)
