"""A counter in memory on five processes of Divvy, Orleans or Akka.NET.

usage: bench/run.py peers build [PROGRAM...]                      builds divvy, bare, orleans and akka; divvy@ is the release
       bench/run.py peers rate [ROUNDS [SYSTEM...]]               CALLERS (64) callers wait for each response
       bench/run.py peers faults SCENARIOS [ROUNDS [SYSTEM...]]   disturbs RATE (500) requests a second

The systems are orleans, akka, calls (Divvy's typed calls), divvy (a routed HttpClient), h2c (the same over HTTP/2), multiplex,
and bare (HttpClient and Kestrel alone). With @ at its end, a system is that of the release. For rate, web- before its name
has a plain HttpClient ask a random process, which calls the owner or, in web-divvy, forwards the request.

Scenarios are letters. a: SIGTERM of one, b: a rolling restart, c: kill -9, d: SIGSTOP for 20 s, e: a sixth process,
g: 25 s beside BUSY (250) loops, h: 25 s beside compilers and writers to the disk.

BURSTS (10) is how often rate loads for a second and rests before it measures. WORK (0) is the megabytes that a request hashes,
and ATTEMPT the milliseconds until a retry. AFTER_KILL and AFTER_SCALE are the seconds that c and e last, and SERVER has more
options of `divvy server`. Orleans needs redis-server. The ports are 16379, 21000 to 22100 and 24000 to 24400.
"""
import os, sys, time
from drive import PEERS, SCENARIOS, Fleet, setting
from harness.builds import ROOT, name_versions, publish, release_sources
from harness.comparing import report_turns
from judge import judge

SYSTEMS = "calls", "orleans", "akka", "divvy"
os.environ["DOTNET_EnableDiagnostics"] = "0"


def build(*programs):
    for program in name_versions(programs or ["divvy", "bare", "orleans", "akka"]):
        name, is_release, _ = program.partition("@")
        publish((release_sources() if is_release else ROOT) / "bench/peers" / name, PEERS / program)


def rate(rounds=5, *systems):
    def measure(system):
        with Fleet(system, keeps_journals=False) as fleet:
            fleet.start_all()
            return fleet.measure_rate(seconds=5) | fleet.memory()

    os.environ.setdefault("BURSTS", "10")
    report_turns(measure, name_versions(systems or SYSTEMS), rounds)


def faults(scenarios, rounds=5, *systems):
    def measure(system):
        with Fleet(system, keeps_journals=True) as fleet:
            fleet.start_all()
            load = fleet.start_load("--rps", setting("RATE", 500), "--seconds", 400, "--stop", "stop", "--out", "rows.csv")
            fleet.note("loading")
            time.sleep(5)
            fleet.note("steady")
            memory = fleet.memory()
            for scenario in scenarios:
                fleet.disturb(scenario)
            (fleet.directory / "stop").touch()
            load.wait(60)
            found = judge(str(fleet.directory), fleet.events)
        return memory | {f"{scenario}, {name}": value for scenario in scenarios for name, value in found[scenario].items()}

    if not set(str(scenarios)) <= set(SCENARIOS):
        sys.exit(__doc__)
    report_turns(measure, name_versions(systems or SYSTEMS), rounds)


COMMANDS = {"build": build, "rate": rate, "faults": faults}
