"""Starts and stops processes, and reads what they use."""
import contextlib, os, pathlib, re, shutil, subprocess, tempfile, time
from .network import until


class Processes(contextlib.ExitStack):
    """Processes with a directory for their data and logs. The end of a `with` stops them and deletes it."""

    def __init__(self):
        super().__init__()
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="divvy-bench-"))).resolve()
        self.directory.chmod(0o755)
        self.push(self.show_logs)
        if logs := os.environ.get("LOG"):
            self.callback(self.keep_logs, pathlib.Path(logs, self.directory.name))

    def log_of(self, name):
        return self.directory / f"{name}.log"

    def spawn(self, name, program, *arguments, **options):
        # The process has another working directory.
        program = os.path.abspath(program) if "/" in str(program) else program
        with open(self.log_of(name), "a") as log:
            process = subprocess.Popen([program, *map(str, arguments)], stdout=log, stderr=log, cwd=self.directory, **options)
        self.enter_context(process)
        self.callback(process.kill)
        return process

    def wait_for_log(self, name, process, pattern, seconds=150):
        """Returns the first match in the log of a process, which must keep running until then."""
        def find():
            has_exited = process.poll() is not None
            found = re.search(pattern, self.log_of(name).read_text(errors="replace"), re.M)
            assert found or not has_exited, f"{name} has exited"
            return found

        return until(find, f"'{pattern}' in the log of {name}", seconds)

    def show_logs(self, has_failed, *_):
        for log in sorted(self.directory.glob("*.log")) if has_failed else []:
            lines = [line[:400] for line in log.read_text().splitlines() if not line.startswith("   at ")]
            print(f"== {log.name}", *lines[-25:], sep="\n")

    def keep_logs(self, target):
        target.mkdir(parents=True)
        for log in self.directory.glob("*.log"):
            shutil.copy(log, target)


def megabytes(process, field="VmRSS"):
    """A field of /proc/PID/status: VmRSS is the resident memory, VmHWM its peak, and RssAnon its private part."""
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(re.search(rf"{field}:\s+(\d+)", status)[1]) * 1024 / 1e6


def processor_seconds(process):
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().split()
    return sum(map(int, fields[13:15])) / os.sysconf("SC_CLK_TCK")


def wait_until_idle(processes, seconds=120):
    """The JIT compiler keeps optimizing after a load has ended. Waits for it, for at most that long."""
    for _ in range(seconds):
        before = sum(map(processor_seconds, processes))
        time.sleep(1)
        if sum(map(processor_seconds, processes)) - before < 0.2:
            return
