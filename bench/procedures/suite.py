"""Draws sequences of the manual's procedures and of accidents, and runs them on a bank that is built from packages.

usage: bench/run.py procedures build                            builds the bank
       bench/run.py procedures run [FIRST [LAST [JOBS [STEPS]]]]  runs the sequences of some seeds; default: 1 to 100, 3 at a time, 6 steps

A seed chooses the deployment: three nodes with disks, nodes on PostgreSQL with a replica, or a server on a real etcd.
Its steps back up, restore, import, fail over and restart. An old machine returns, a step is repeated, skipped or interrupted,
or a source is emptied. After each step, every instance must serve the right balance of each account, or else fail its
readiness probe and name the cause. The command prints the steps of each sequence that has a finding, and exits with 1.

It needs PostgreSQL's programs, etcd, etcdctl, and the built divvy command or its path in DIVVY.
"""
import concurrent.futures, random, traceback
from bank import Finding
from harness.builds import DIVVY, app_directory, build_app, require
from harness.network import now
from on_disks import OnDisks
from on_etcd import OnEtcd
from on_postgres import OnPostgres

DEPLOYMENTS = OnEtcd, OnDisks, OnPostgres


def build():
    build_app("procedures")


def run_sequence(seed, steps):
    """Returns whether it has no finding."""
    draws, began = random.Random(seed), now()
    deployment = DEPLOYMENTS[seed % len(DEPLOYMENTS)]
    names = [name for name in dir(deployment) if getattr(getattr(deployment, name), "is_step", False)]
    with deployment(draws) as bank:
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


def run(first=1, last=100, jobs=3, steps=6):
    require(DIVVY, "etcd", "etcdctl", "initdb", "dotnet")
    assert (app_directory() / "app.dll").exists(), "Run the suite's command 'build' first."
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        results = list(pool.map(lambda seed: run_sequence(seed, steps), range(first, last + 1)))
    print(f"{len(results)} sequences of {steps} steps, {results.count(False)} with a finding")
    return all(results)


COMMANDS = {command.__name__: command for command in (build, run)}
