"""Durable writes by call on three nodes, beside three Orleans silos.

usage: bench/run.py writes build [release]                      builds it for this checkout, or for the release
       bench/run.py writes run [RUNS [SECONDS [SYSTEM...]]]     writes, and then reads
       bench/run.py writes cold [RUNS [SYSTEM...]]              the first read of stored keys after a restart

The systems are divvy and divvy-entities, each also with -postgres, and orleans-memory and orleans-postgres. With @ at its
end, a system is that of the release. CALLERS (64) and KEYS (1000) set the load, and ONLY=writes omits the reads.
For entities, ONLY=reads compares read-only turns with plain calls, and PHASE=timers measures KEYS timers.
"""
import os, re, statistics, sys
from harness.builds import APPS, BENCH, RELEASE, ROOT, name_versions, publish, release_sources, require
from harness.comparing import report_turns
from harness.network import free_range, release_range
from harness.postgres import Postgres
from harness.processes import Processes

SYSTEMS = "divvy", "divvy-postgres", "divvy-entities", "divvy-entities-postgres", "orleans-memory", "orleans-postgres"


def build(version=None):
    if version not in (None, "release"):
        sys.exit(__doc__)
    root, suffix = (release_sources(), f"@{RELEASE}") if version else (ROOT, "")
    publish(next(root.glob("bench/*/store-bench.csproj")), APPS / f"writes{suffix}")


def run_phase(processes, command_of, phase):
    """The last process is the caller. Returns what it has printed."""
    started = []
    for number in range(3):
        name = f"{phase or 'run'}-{number}"
        command = command_of(number)
        started.append(processes.spawn(name, *command, env=os.environ | ({"PHASE": phase} if phase else {})))
        # A silo needs the first one to be there.
        if command[1].startswith("orleans"):
            processes.wait_for_log(name, started[-1], "^started")
    assert started[-1].wait() == 0, "the caller has failed"
    for process in started:
        process.kill()
        process.wait()
    return processes.log_of(name).read_text()


def measure(system, seconds, phases):
    kind, at, version = system.partition("@")
    if kind not in SYSTEMS:
        sys.exit(f"'{kind}' is none of the systems: {', '.join(SYSTEMS)}.")
    require(program := APPS / f"writes{at}{version}/store-bench")
    with Processes() as processes:
        processes.callback(release_range, port := free_range())
        if kind.endswith("-postgres"):
            postgres = processes.enter_context(Postgres())
            postgres.ask("CREATE ROLE bench SUPERUSER LOGIN;" + (BENCH / "writes/orleans.sql").read_text())
            # The program looks for the database's socket in its own directory.
            (processes.directory / ".s.PGSQL.5432").symlink_to(f"{postgres.directory}/.s.PGSQL.{postgres.port}")
        for phase in phases:
            output = run_phase(processes, lambda number: [program, kind, number, port, processes.directory, seconds], phase)
    print(output, end="", file=sys.stderr)
    found = {}
    for what, number, unit in re.findall(rf"^{kind} +(.+?) +([\d,]+) (/s|us)", output, re.M):
        found.setdefault(f"{what}, {unit}", []).append(int(number.replace(",", "")))
    return {name: statistics.median(values) for name, values in found.items()}


def run(runs=5, seconds=8, *systems):
    usual = ["divvy", "divvy-postgres", "orleans-postgres"]
    report_turns(lambda system: measure(system, seconds, [None]), name_versions(systems or usual), runs)


def cold(runs=5, *systems):
    usual = ["divvy-postgres", "orleans-postgres"]
    report_turns(lambda system: measure(system, 0, ["fill", "read"]), name_versions(systems or usual), runs)


COMMANDS = {"build": build, "run": run, "cold": cold}
