"""The embedded store beside etcd.

usage: bench/run.py store compare [RUNS [CELL...]]      `divvy bench compare`, whose help lists the cells; all take 40 minutes
       bench/run.py store tools [ROUNDS [BENCHMARK]]    what the lab's bridges cost, and `divvy bench` beside etcd's own tool
       bench/run.py store migrate [MEMBERS]             moves KEYS (1,000,000) keys from etcd to the store, and back
       bench/run.py store kubernetes [SYSTEM...]        kube-apiserver on divvy and on etcd

Needs etcd 3.5 on the PATH or in the directory DIVVY_ETCD. For tools, TOTAL (40,000) is the number of puts in a run.
kubernetes needs openssl and kube-apiserver 1.34 (conda-forge: kubernetes-server).
"""
import json, os, re, tempfile
from harness.builds import DIVVY, require, run
from harness.comparing import report_ratio, take_turns
from harness.figures import record
from harness.processes import Processes
from kubernetes import kubernetes
from migrate import migrate

TOTAL = int(os.environ.get("TOTAL", 40_000))


def compare(runs=5, *cells):
    require(DIVVY, "etcd")
    with tempfile.NamedTemporaryFile(suffix=".json") as file:
        print(run(DIVVY, "bench", "compare", "--repetitions", runs, "--json", file.name, *(["--cells", ",".join(cells)] if cells else [])))
        results = json.load(file)["cells"]
    for cell in results:
        for system, samples in ("etcd", cell["baseline"]), ("divvy", cell["candidate"]):
            assert not any(sample["failed"] for sample in samples), f"requests to {system} have failed"
            record(f"{system}: {cell['cell']}, /s", *(sample["perSecond"] for sample in samples))
            record(f"{system}: {cell['cell']}, p99, ms", *(sample["p99Ms"] for sample in samples))


def start_lab(processes, name, *flags):
    """Returns the flag with its endpoints."""
    lab = processes.spawn(name, DIVVY, "lab", "etcd", "up", "--etcd", "etcd", "--free-ports", "--no-prometheus", *flags)
    # It stops its members itself.
    processes.callback(lab.wait)
    processes.callback(lab.terminate)
    processes.wait_for_log(name, lab, "lab is up")
    return "--endpoints=" + processes.wait_for_log(name, lab, r"^endpoints\s+(\S+)")[1]


def put(tool, clients):
    load = ["--target-leader", "put", f"--total={TOTAL // 40}"] if clients == 1 else ["put", f"--total={TOTAL}"]
    output = run(*tool, f"--clients={clients}", f"--conns={clients}", *load, "--sequential-keys", "--key-space-size=100000")
    assert "Error distribution" not in output, output
    return float(re.search(r"Requests/sec:\s+([\d.]+)", output)[1])


def tools(rounds=5, benchmark=None):
    require(DIVVY, "etcd", *filter(None, [benchmark]))
    with Processes() as processes:
        direct = [DIVVY, "bench", start_lab(processes, "direct")]
        bridged = [DIVVY, "bench", start_lab(processes, "bridged", "--bridge")]
        for tool in direct, bridged:
            put(tool, 1000)
        for clients in 1000, 1:
            pairs = take_turns(lambda tool: put(tool, clients), [direct, bridged], rounds)
            report_ratio(f"puts per second with bridges against without, {clients} at a time", pairs)
        if benchmark:
            pairs = take_turns(lambda tool: put(tool, 1000), [[benchmark, direct[-1]], direct], rounds)
            report_ratio("puts per second by divvy bench against etcd's tool", pairs)


COMMANDS = {command.__name__: command for command in (compare, tools, migrate, kubernetes)}
