"""Reads the times of `divvy lab failover`."""
import json, os, pathlib, re, shutil, subprocess, sys, tempfile
from harness.builds import DIVVY, require
from harness.comparing import report_turns

OVERLOADED = 7
STORES = {"embedded": [], "etcd": ["--etcd", "start"]}


def run_lab(command, scenarios, *flags):
    """Returns the exit code, and the figures."""
    ended = subprocess.run([*command, "lab", "failover", "--only", scenarios, "-o", "json", *flags], capture_output=True, text=True)
    assert ended.stdout, ended.stderr
    found = {}
    for scenario in json.loads(ended.stdout)["scenarios"]:
        name = scenario["name"].split(":")[0]
        found |= {f"{name}, {bar['name']}": bar["measured"] for bar in scenario["bars"] if bar["measured"] is not None}
        if load := re.search(r"load: (\d+) sent at (\d+)", " ".join(scenario["facts"])):
            found |= {f"{name}, requests/s": int(load[2]), f"{name}, seconds under load": int(load[1]) / int(load[2])}
    return ended.returncode, found


def moves(runs=5, *stores):
    def measure(store):
        code, found = run_lab([DIVVY], "first,drain,scale,kill,controller", *STORES[store])
        assert code == 0, f"{'the machine is overloaded' if code == OVERLOADED else 'the lab has failed'}: {found}"
        return found

    if not set(stores) <= set(STORES):
        sys.exit(f"The stores are: {', '.join(STORES)}.")
    require(DIVVY)
    report_turns(measure, stores or list(STORES), runs)


def builds(reference, other, runs=5):
    """A lab starts its processes with the executable in its own directory. So one lab can drive both builds."""
    require(f"{reference}/divvy", f"{other}/divvy")
    with tempfile.TemporaryDirectory() as folder:
        lab = shutil.copytree(reference, pathlib.Path(folder, "lab"))

        def measure(build):
            (lab / "divvy").unlink()
            (lab / "divvy").symlink_to(pathlib.Path(build, "divvy").resolve())
            return run_lab(["dotnet", lab / "divvy.dll"], "first,drain,scale", "--rps", os.environ.get("RATE", "500"))[1]

        report_turns(measure, [reference, other], runs)
