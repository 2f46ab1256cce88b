"""Draws sequences of the manual's procedures and of accidents, and runs them on a bank that is built from packages.

usage: bench/run.py procedures build                                  builds the bank
       bench/run.py procedures run [FIRST [LAST [JOBS [STEPS]]]]      runs the sequences of some seeds; default: 1 to 100, 3 at a time, 6 steps
       bench/run.py procedures release [FIRST [LAST [JOBS [STEPS]]]]  builds the bank from the release, and runs them on that

A seed chooses the deployment: three nodes with disks, nodes on PostgreSQL with a replica, or a server on a real etcd.
Its steps back up, restore, import, fail over and restart. An old machine returns, a step is repeated, skipped or interrupted,
or a source is emptied. After each step, every instance must serve the right balance of each account, or else fail its
readiness probe and name the cause. The command prints the steps of each sequence that has a finding, and exits with 1.

It needs PostgreSQL's programs, etcd, etcdctl, and the built divvy command or its path in DIVVY.
"""
import concurrent.futures, random, traceback, zipfile
from bank import Finding, command_of
from harness.builds import DIVVY, app_directory, build_app, feed, require
from harness.network import now
from on_disks import OnDisks
from on_etcd import OnEtcd
from on_postgres import OnPostgres

DEPLOYMENTS = OnEtcd, OnDisks, OnPostgres


def build():
    build_app("procedures")


def run_sequence(seed, steps, is_release):
    """Returns whether it has no finding."""
    draws, began = random.Random(seed), now()
    deployment = DEPLOYMENTS[seed % len(DEPLOYMENTS)]
    names = [name for name in dir(deployment) if getattr(getattr(deployment, name), "is_step", False)]
    with deployment(draws, is_release) as bank:
        try:
            bank.start_all()
            bank.expect()
            for name in draws.choices(names, k=steps):
                bank.trade()
                bank.expect()
                bank.note(name)
                getattr(bank, name)()
            problem = None
        except Finding as finding:
            problem = finding
        except Exception:
            problem = traceback.format_exc()
        details = "".join(f"\n  {line}" for line in [*bank.history, f"logs: {bank.directory.name}"]) if problem else ""
    print(f"seed {seed}, {deployment.__name__}, {now() - began:.0f} s: {problem or 'passed'}{details}", flush=True)
    return problem is None


def run_all(seeds, jobs, steps, is_release):
    require("etcd", "etcdctl", "initdb", "dotnet")
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        results = list(pool.map(lambda seed: run_sequence(seed, steps, is_release), seeds))
    print(f"{len(results)} sequences of {steps} steps, {results.count(False)} with a finding")
    return all(results)


def run(first=1, last=100, jobs=3, steps=6):
    require(DIVVY)
    assert (app_directory() / "app.dll").exists(), "Run the suite's command 'build' first."
    return run_all(range(first, last + 1), jobs, steps, is_release=False)


def release(first=1, last=100, jobs=3, steps=6):
    build_app("procedures", True)
    directory = command_of(is_release=True)[-1].parent
    with zipfile.ZipFile(next(feed(True).glob("divvy.[0-9]*.nupkg"))) as package:
        for entry in package.infolist():
            entry.filename = entry.filename.partition("/any/")[2]
            if entry.filename:
                package.extract(entry, directory)
    return run_all(range(first, last + 1), jobs, steps, is_release=True)


COMMANDS = {command.__name__: command for command in (build, run, release)}
