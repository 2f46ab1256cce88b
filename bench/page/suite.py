"""Writes docs/reference/performance.md and the README's figures, from one commit on one machine unless a section names another.

usage: bench/run.py page build               builds all that it measures
       bench/run.py page measure [NAME...]   runs the missing measurements, which takes about an hour, or repeats those named
       bench/run.py page update NAME...      measures some on this commit and keeps the others; 'app build' suffices for 'app'
       bench/run.py page write               fills the templates in bench/page with the figures
       bench/run.py page check               fails if the pages differ from that

The results are kept in bench/page/figures.json. Those of another commit of the product or of another machine are discarded.
"""
import datetime, json, os, pathlib, re, subprocess, sys, tempfile
from harness import figures, postgres  # The second one puts the server on the PATH.
from harness.builds import APPS, BENCH, ROOT, feed, run
from rendering import render

HERE = BENCH / "page"
RESULTS = HERE / "figures.json"
PRODUCT = "src", "Directory.Build.props", "Directory.Packages.props"
BUILDS = ["app build current release peers", "peers build divvy bare orleans", "gateway build", "coordination build", "collections build",
          "effects build", "sources build"]
MEASUREMENTS = {
    "requests": "app keyed 5 entities entities@ postgres orleans",
    "cold": "app cold 1 entities postgres",
    "start": "app start 5 entities empty",
    "rest": "app rest 1 entities orleans",
    "keys": "app keys 1 divvy",
    "timers": "app timers 1",
    "transfers": "app transfers 1 entities",
    "lag": "effects lag 100000 500 20",
    "items": "collections items postgres",
    "records": "sources rate embedded 3",
    "calls": "peers rate 3 calls orleans",
    "forward": "peers rate 3 web-divvy web-orleans",
    "gateway": "gateway compare",
    "store": "store compare 3 put/3/100x10 range-l/3/100x10 watch",
    "moves": "coordination moves 1",
    "scale": "coordination scale",
    "planner": "coordination planner",
}


def run_command(command, **variables):
    print(f"== {command}", flush=True)
    # Each suite has an application of its own, and all use the precompiled command.
    environment = {name: value for name, value in os.environ.items() if name != "APP"} | {"DIVVY": str(ROOT / "artifacts/command/divvy")}
    return subprocess.run([BENCH / "run.py", *command.split()], env=environment | variables).returncode == 0


def product_commit():
    if run("git", "-C", ROOT, "status", "--porcelain", "--", *PRODUCT):
        sys.exit("The product has uncommitted changes, so its figures would belong to no commit.")
    return run("git", "-C", ROOT, "log", "-1", "--format=%H", "--", *PRODUCT)[:8]


def describe_origin():
    model = re.search(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text())
    processor = re.sub(r"\((R|TM)\)", "", model[1]) if model else os.uname().machine
    versions = {name: re.search(r"\d[\d.]+", run(name, "--version"))[0] for name in ("dotnet", "etcd", "postgres")}
    return {"commit": product_commit(), "processor": processor, "cores": str(os.cpu_count()), **versions}


def build():
    commit = product_commit()
    os.environ.pop("FEED", None)
    packages = str(feed())
    if not all(run_command(command, FEED=packages) for command in BUILDS):
        return False
    run(ROOT / "divvy", "--version")
    (APPS / "page-commit").write_text(commit)


def read_results():
    return json.loads(RESULTS.read_text()) if RESULTS.exists() else {"origin": None, "measurements": {}}


def find_missing(results):
    return [name for name, command in MEASUREMENTS.items() if results["measurements"].get(name, {}).get("command") != command]


def measure(*names):
    if not set(names) <= set(MEASUREMENTS):
        sys.exit(f"The measurements are: {', '.join(MEASUREMENTS)}.")
    origin, results, built = describe_origin(), read_results(), APPS / "page-commit"
    if not built.exists() or built.read_text() != origin["commit"]:
        sys.exit("The applications are not of this commit. Run 'bench/run.py page build' first.")
    if results["origin"] != origin:
        results = {"origin": origin, "date": str(datetime.date.today()), "measurements": {}}
    run_measurements(results, names)


def update(*names):
    if not names or not set(names) <= set(MEASUREMENTS):
        sys.exit(f"Name some of these: {', '.join(MEASUREMENTS)}.")
    run_measurements(read_results(), names, origin=describe_origin() | {"date": str(datetime.date.today())})


def run_measurements(results, names, **facts):
    for name in names or find_missing(results):
        results["measurements"].pop(name, None)
        with tempfile.NamedTemporaryFile() as file:
            if run_command(MEASUREMENTS[name], FIGURES=file.name):
                results["measurements"][name] = {"command": MEASUREMENTS[name], **facts, "figures": figures.read(pathlib.Path(file.name))}
        one_line_each = re.sub(r"\[[^][]*\]", lambda values: " ".join(values[0].split()), json.dumps(results, indent=2))
        RESULTS.write_text(one_line_each + "\n")
    if failed := [name for name in find_missing(results) if name in names or not names]:
        sys.exit(f"These have failed: {' '.join(failed)}.")


def render_pages():
    results = read_results()
    if missing := find_missing(results):
        sys.exit(f"These are not measured: {' '.join(missing)}.")
    fill = lambda name: render((HERE / f"{name}.template").read_text(), results)
    before, heading, rest = (ROOT / "README.md").read_text().partition("\n## Figures\n\n")
    return {ROOT / "docs/reference/performance.md": fill("performance"),
            ROOT / "README.md": before + heading + fill("readme") + rest[rest.index("\n## "):]}


def write():
    for path, text in render_pages().items():
        path.write_text(text)


def check():
    if changed := [path.name for path, text in render_pages().items() if path.read_text() != text]:
        sys.exit(f"{' and '.join(changed)}: change the template in bench/page, and run 'bench/run.py page write'.")


COMMANDS = {command.__name__: command for command in (build, measure, update, write, check)}
