#!/usr/bin/env python3
"""drive.py SYSTEM SCENARIOS [TAG]: starts 5 nodes and a load of 500 requests/s, disturbs them, writes events and rows.
run.sh names the systems, the scenarios and the variables that change them."""
import contextlib, json, os, signal, subprocess, sys, tempfile, time, shutil
import hogs
system, scenarios = sys.argv[1], sys.argv[2]
tag = sys.argv[3] if len(sys.argv) > 3 else "1"
extra = sys.argv[4:]                       # passed to the nodes
OUT = os.environ.get("PEERS", os.path.join(tempfile.gettempdir(), "divvy-peers"))
run = f"{OUT}/runs/{system}-{scenarios}-{tag}"
shutil.rmtree(run, ignore_errors=True); os.makedirs(run)
env = dict(os.environ, DOTNET_EnableDiagnostics="0")
system, at, version = system.partition("@")
web, system = system.startswith("web-"), system.removeprefix("web-")
peer = "divvy" if system in ("calls", "h2c", "multiplex") else system
exe = f"{peer}{at}{version}/{peer}-peer"
base = {"orleans": 21000, "akka": 22000, "divvy": 24100, "bare": 24200}[peer]
if system == "h2c": extra.append("--h2c")
if web and peer == "divvy": extra.append("--embedded")
forwards = web and system in ("divvy", "h2c")
if forwards: base = 24200
events, nodes, side = [], {}, []
now = time.time_ns
def event(name, **more):
    more["avg"] = round(os.getloadavg()[0])
    events.append(dict(at=now(), name=name, **more)); print(f"{(now()-t00)/1e9:7.2f} {name} {more}", flush=True)
t00 = now()
def quit(*_): raise SystemExit('told to stop')
signal.signal(signal.SIGTERM, quit)

def start(i, wait=True):
    id = f"n{i}"
    log = open(f"{run}/{id}.log", "ab")
    args = [f"{OUT}/{exe}", "node", "--id", id, "--port", str(base + i)] + extra
    if web and not forwards: args += ["--front", str(24200 + i)]
    if "f" != scenarios: args += ["--journal", f"{run}/{id}.journal"]
    nodes[i] = subprocess.Popen(args, stdout=log, stderr=log, env=env, cwd=run)
    event("start", node=id, pid=nodes[i].pid)
    if wait: ready(i)

def count(i, word):
    try: return open(f"{run}/n{i}.log", errors="replace").read().count(word)
    except FileNotFoundError: return 0

def ready(i, timeout=150):
    end = time.time() + timeout; want = started.get(i, 0) + 1
    while count(i, "READY ") < want:
        if time.time() > end or nodes[i].poll() is not None: event("NOT READY", node=f"n{i}", rc=nodes[i].poll()); return
        time.sleep(0.05)
    started[i] = want; event("ready", node=f"n{i}")
started = {}

def term(i, timeout=40):
    nodes[i].send_signal(signal.SIGTERM); event("sigterm", node=f"n{i}", pid=nodes[i].pid)
    try: rc = nodes[i].wait(timeout)
    except subprocess.TimeoutExpired: nodes[i].kill(); rc = "killed"
    event("exited", node=f"n{i}", rc=rc)

def memory():
    out = {}
    for name, p in [(f"n{i}", p) for i, p in nodes.items() if p.poll() is None] + side:
        for line in open(f"/proc/{p.pid}/status"):
            if line.startswith("VmRSS"): out[name] = int(line.split()[1]) // 1024
    return out

def ticks(p):
    f = open(f"/proc/{p.pid}/stat").read().rsplit(")", 1)[1].split()
    return (int(f[11]) + int(f[12])) / os.sysconf("SC_CLK_TCK")
def cpu(): return sum(ticks(p) for p in list(nodes.values()) + [p for _, p in side] if p.poll() is None)

def sockets(p):
    count = 0
    for entry in os.scandir(f"/proc/{p.pid}/fd"):
        with contextlib.suppress(FileNotFoundError): count += os.readlink(entry.path).startswith("socket:")
    return count

load = None
try:
    if system == "orleans":
        side.append(("redis", subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", "16379", "--save", "", "--appendonly", "yes", "--dir", run], stdout=subprocess.DEVNULL)))
        time.sleep(0.5)
    if peer == "divvy" and not web:
        side.append(("server", subprocess.Popen([os.path.join(os.environ["DIVVY"], "divvy"), "server", "--listen", "127.0.0.1:24379", "--http", "127.0.0.1:24000",
            "--namespace", "counters", "--shards", "60", "--data-dir", f"{run}/data", "--log-level", "warning"] + os.environ.get("SERVER", "").split(), stdout=open(f"{run}/server.log", "wb"), stderr=subprocess.STDOUT, env=env)))
        time.sleep(2)
    # The first node forms the cluster, the others join together; all are there before anything is asked of them.
    for i in range(1, 6): start(i, wait=(i == 1))
    for i in range(2, 6): ready(i)
    time.sleep(2)
    # Divvy's handler retries by itself; the others get attempts of 1 s and retries around them (common/Load.cs).
    attempt = os.environ.get("ATTEMPT", "5000" if peer in ("divvy", "bare") else "1000")
    common = [f"{OUT}/{exe}", "load", "--attempt", attempt] + ([f"--{system}"] if system in ("calls", "multiplex") else [])
    if web: common = [f"{OUT}/bare/bare-peer", "load", "--attempt", "5000", "--random"]
    def run_load(*more):
        global load
        load = subprocess.Popen(common + list(more), stdout=open(f"{run}/load.log", "ab"), stderr=subprocess.STDOUT, env=env, cwd=run)
    if "f" in scenarios:
        warm, seconds = int(os.environ.get("WARM", "5")), int(os.environ.get("CLOSED", "8"))
        run_load("--callers", os.environ.get("CALLERS", "64"), "--warm", str(warm), "--seconds", str(seconds))
        top, marks, connections = {}, [], 0
        while load.poll() is None:
            for k, v in memory().items(): top[k] = max(top.get(k, 0), v)
            if b"LOADING" in open(f"{run}/load.log", "rb").read():
                try:
                    marks.append((time.time(), cpu(), ticks(load)))
                    if len(marks) % 10 == 0: connections = max(connections, sockets(load))
                except (FileNotFoundError, ProcessLookupError, IndexError): pass
            time.sleep(0.2)
        # processor time a request costs: what other work on the machine does not change
        text = next(line for line in open(f"{run}/load.log") if line.startswith("RESULT"))
        inside = [m for m in marks if warm <= m[0] - marks[0][0] <= warm + seconds - 0.5]
        done = max(1, float(text.split("rps=")[1].split()[0])) * (inside[-1][0] - inside[0][0])
        event("memory", mb=top)
        event("result", text=text, connections=connections, nodes_us=round((inside[-1][1] - inside[0][1]) / done * 1e6), load_us=round((inside[-1][2] - inside[0][2]) / done * 1e6), loadavg=os.getloadavg()[0])
    rest = scenarios.replace("f", "")
    if rest:
        open(f"{run}/load.log", "w").close()
        run_load("--rps", os.environ.get("RPS", "500"), "--seconds", "400", "--stop", f"{run}/stop", "--out", f"{run}/rows.csv")
        while b"LOADING" not in open(f"{run}/load.log", "rb").read():
            if load.poll() is not None: raise SystemExit("no load: " + open(f"{run}/load.log").read()[-2000:])
            time.sleep(0.1)
        event("loading"); time.sleep(2)
        c0, t0 = cpu(), time.time()
        time.sleep(3); event("steady", cpu_percent=round((cpu() - c0) / (time.time() - t0) * 100), mb=memory())
        for s in rest:
            event("begin " + s)
            if s == "a": term(2); time.sleep(7); event("end a"); start(2, wait=False); time.sleep(4)
            if s == "b":
                for i in range(1, 6): term(i); start(i); time.sleep(1.5)
                time.sleep(4); event("end b"); time.sleep(2)
            if s == "c":
                nodes[3].kill(); nodes[3].wait(); event("killed", node="n3")
                time.sleep(float(os.environ.get("AFTER_KILL", {"divvy": 7, "orleans": 20, "akka": 25}[peer]))); event("end c")
            if s == "d":
                nodes[4].send_signal(signal.SIGSTOP); event("stopped", node="n4"); time.sleep(20)
                nodes[4].send_signal(signal.SIGCONT); event("continued", node="n4"); time.sleep(6)
                event("end d", alive=nodes[4].poll() is None)
            if s == "e":
                start(6); time.sleep(float(os.environ.get("AFTER_SCALE", "25"))); event("end e", mb=memory())
            if s in "gh":
                with hogs.loops(int(os.environ.get("BUSY", "250"))) if s == "g" else hogs.builds(os.environ["DIVVY"], run):
                    event("busy " + s); time.sleep(25)
                event("calm " + s); time.sleep(6); event("end " + s)
            json.dump(events, open(f"{run}/events.json", "w"), indent=0)
        open(f"{run}/stop", "w").close(); load.wait(60)
finally:
    json.dump(events, open(f"{run}/events.json", "w"), indent=0)
    for p in ([load] if load else []) + list(nodes.values()):
        if p.poll() is None: p.send_signal(signal.SIGCONT); p.kill(); p.wait()
    for _, p in side: p.terminate(); p.wait()
