#!/usr/bin/env python3
"""Compares builds of the divvy command in the scenarios first, drain and scale of the failover lab.

    bench/coordination/failover.py [--runs 5] REFERENCE OTHER... [-- FLAGS OF THE LAB]

Each argument is a directory with a built command, such as artifacts/command. The lab of REFERENCE drives the servers,
instances and load of every build, so all are measured in the same way. The builds take turns.
"""
import argparse
import json
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile

MISSING = float("inf")


def measured(prefix):
    return lambda scenario: next((bar["measured"] for bar in scenario["bars"] if bar["name"].startswith(prefix)), MISSING)


def time_under_load(scenario):
    found = re.search(r"load: (\d+) sent at (\d+)", " ".join(scenario["facts"]))
    return 1000 * int(found[1]) / int(found[2]) if found else MISSING


ROWS = [
    ("first", "10,000 shards active, ms", measured("all active")),
    ("drain", "all active elsewhere, ms", measured("all active")),
    ("drain", "longest gap, p99, ms", measured("longest gap")),
    ("drain", "failed requests", measured("failed")),
    ("scale", "longest gap, p99, ms", measured("longest gap")),
    ("scale", "time under load, ms", time_under_load),
    ("scale", "failed requests", measured("failed")),
    ("scale", "moves", measured("moves")),
]


def run(lab, build, flags):
    """Returns one value for each row. A lab starts its processes with the executable in its own directory."""
    (lab / "divvy").unlink()
    (lab / "divvy").symlink_to(build.resolve() / "divvy")
    line = ["dotnet", lab / "divvy.dll", "lab", "failover", "--only", "first,drain,scale", "-o", "json", *flags]
    ended = subprocess.run(line, capture_output=True, text=True)
    if not ended.stdout:
        sys.exit(ended.stderr)
    scenarios = {scenario["name"].split(":")[0]: scenario for scenario in json.loads(ended.stdout)["scenarios"]}
    return [read(scenarios[name]) for name, _, read in ROWS]


def stolen_seconds():
    """Returns the processor time that a hypervisor has withheld, which spoils a run."""
    return int(pathlib.Path("/proc/stat").read_text().split()[8]) / 100


def main():
    split = sys.argv.index("--") if "--" in sys.argv else len(sys.argv)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("builds", type=pathlib.Path, nargs="+")
    arguments = parser.parse_args(sys.argv[1:split])
    for build in arguments.builds:
        if not (build / "divvy").exists():
            parser.error(f"{build} has no built command")
    results = {build: [] for build in arguments.builds}
    with tempfile.TemporaryDirectory() as folder:
        lab = shutil.copytree(arguments.builds[0], pathlib.Path(folder, "lab"))
        for _ in range(arguments.runs):
            for build, runs in results.items():
                before = stolen_seconds()
                runs.append(run(lab, build, sys.argv[split + 1:]))
                stolen = f"({stolen_seconds() - before:.0f} s stolen)"
                print(build, *(f"{value:.0f}" for value in runs[-1]), stolen, file=sys.stderr, flush=True)
    print("| Median |", " | ".join(map(str, results)), "|")
    print("|---" * (len(results) + 1) + "|")
    for row, (name, title, _) in enumerate(ROWS):
        medians = [statistics.median(values[row] for values in runs) for runs in results.values()]
        cells = [f"{median:.0f} ({median / medians[0]:.2f} x)" if medians[0] else f"{median:.0f}" for median in medians]
        print(f"| {name}: {title} |", " | ".join(cells), "|")


if __name__ == "__main__":
    main()
