#!/usr/bin/env python3
"""Installs and upgrades the Helm chart on a real API server, in a namespace that warns about pods that are not restricted.

Needs helm, kube-apiserver (conda-forge: kubernetes-helm, kubernetes-server) and openssl. Run ./divvy --help once before.
CHART names another chart directory.
"""
import copy, json, os, pathlib, subprocess, sys, time
sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "bench/store"), str(ROOT / "bench")]
from kubernetes import ApiServer
from members import Members

CHART = os.environ.get("CHART", ROOT / "deploy/helm/divvy")
RELEASED = "f54430f5"
SETS, PODS = "/apis/apps/v1/namespaces/chart/statefulsets", "/api/v1/namespaces/chart/pods"
# The API server reloads its policies every second.
RELOAD_SECONDS = 4

# The release, its values, and the error that they must cause.
STEPS = [
    ("game", "", None),
    ("game", "replicas=5,image=game:2", None),
    ("game", "replicas=3", "one node at a time"),
    ("game", "replicas=5,shards=61", None),
    ("carts", "nodes.discovery=kubernetes,storage.className=ssd,env.Divvy__DrainTimeout=20,imagePullSecrets={pull}", None),
    ("stock", "spreadOver={kubernetes.io/hostname,topology.kubernetes.io/zone},networkPolicy.enabled=false", None),
    ("zoned", "env.Divvy__Zone=a,spreadOver={zone,zone},imagePullSecrets={pull,pull}", None),
    ("typo", "volumes[0].name=a,volumes[0].secret.secretname=a,volumeMounts[0].name=a,volumeMounts[0].mountPath=/a", "secretname"),
    ("divvy", "mode=servers", None),
    ("divvy", "mode=servers,replicas=5", "replicas=3,strict=true, which cannot be changed"),
    ("late", "admissionPolicies.enabled=false", None),
    ("late", "image=game:2", "no policy protects the quorum yet"),
]


def helm(*arguments):
    return subprocess.run(
        ["helm", *arguments, "--namespace=chart", "--kubeconfig=/dev/null", f"--kube-apiserver=https://127.0.0.1:{api.port}",
         f"--kube-token={api.token}", f"--kube-ca-file={api.certificate}"], capture_output=True, text=True)


def install(release, values="", chart=CHART):
    return helm("upgrade", "--install", release, chart, f"--set=image=game:1,{values}")


def report(what, holds):
    print(f"{'ok' if holds else 'FAILED'}: {what}")
    return holds


def check_reinstall():
    """It must run first, because the policies of any other release would keep the API server's cache alive."""
    for step in lambda: install("first"), lambda: helm("uninstall", "first"), lambda: install("again"):
        step().check_returncode()
        time.sleep(RELOAD_SECONDS)
    api.ask("/api/v1/namespaces/chart/serviceaccounts", "POST", {"metadata": {"name": "default"}})
    pod = api.ask(PODS, "POST", {
        "metadata": {"name": "again-2", "labels": {"app": "again"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}})
    pod["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
    api.ask(f"{PODS}/again-2/status", "PUT", pod)
    controller = copy.copy(api)
    controller.token += "-controllers"
    is_held = controller.status(f"{PODS}/again-2", "DELETE") == 422
    return report("a rollout is held after a reinstall", is_held and install("first").returncode == 0)


def check_step(release, values, error):
    done = install(release, values)
    holds = error in done.stderr if error else not (done.returncode or "PodSecurity" in done.stderr)
    return report(f"{release} with {values or 'defaults'} is {'rejected' if error else 'installed'} {'' if holds else done.stderr}", holds)


def check_application():
    manual = (ROOT / "docs/operate/deployment.md").read_text()
    values = pathlib.Path(members.folder, "application.yaml")
    values.write_text(manual.split("### Your application's settings")[1].split("```yaml")[1].split("```")[0])
    done = helm("install", "shop", CHART, f"--values={values}")
    return report(f"the manual's application is installed {done.stderr}", not (done.returncode or done.stderr or "WARNING" in done.stdout))


def check_warning(release, values):
    return report(f"{values} causes a warning", "WARNING" in install(release, values).stdout)


def check_restore(released):
    """No controller runs, so this sets the status of the Jobs."""
    jobs, backup = "/apis/batch/v1/namespaces/chart/jobs", "backup.claim=a,backup.image=a"
    restore = f"{backup},restore.file=a.db"
    replicas = lambda: api.ask(f"{SETS}/back")["spec"]["replicas"]
    install("back", "", released).check_returncode()
    results = [check_step("back", restore, "Upgrade to this chart first"), check_step("back", backup, None)]
    time.sleep(RELOAD_SECONDS)
    workload = api.ask(f"{SETS}/back")
    workload["spec"]["replicas"] = 0
    results.append(report("only a restore stops all nodes", api.status(f"{SETS}/back", "PUT", workload) == 422))
    results += [check_step("back", restore, None), check_step("back", restore, None)]
    results.append(report("a restore stops the pods", replicas() == 0 and len(api.ask(jobs)["items"]) == 3))
    for job in api.ask(jobs)["items"]:
        results.append(check_step("back", backup, "has not restored its volume"))
        job["status"] = {"succeeded": 1}
        api.ask(f"{jobs}/{job['metadata']['name']}/status", "PUT", job)
    helm("upgrade", "back", CHART, "--reuse-values", "--set=restore.file=").check_returncode()
    results.append(report("its end starts them, and removes the Jobs", replicas() == 3 and not api.ask(jobs)["items"]))
    return all([*results, *(check_step("dump", f"nodes.discovery=database,{values}", None) for values in (backup, restore, backup))])


def check_upgrade(release, values, chart, is_strict):
    install(release, values, chart).check_returncode()
    before = api.ask(f"{SETS}/{release}")["spec"]["template"]
    for _ in range(2):
        install(release, values).check_returncode()
    after = api.ask(f"{SETS}/{release}")["spec"]["template"]
    # The chart of the last release lacks it.
    before["spec"]["shareProcessNamespace"] = True
    return report(f"upgrades of {release} keep its pods", before == after and ("strict" in json.dumps(after).lower()) == is_strict)


def check_repeated_variable(chart):
    """The released chart repeats an overridden variable, which only a client-side apply accepts."""
    values = "--set=image=a,env.Divvy__Zone=a,admissionPolicies.enabled=false"
    zones = lambda workload: [one for one in workload["spec"]["template"]["spec"]["containers"][0]["env"] if one["name"] == "Divvy__Zone"]
    helm("install", "twice", chart, values, "--server-side=false").check_returncode()
    before = zones(api.ask(f"{SETS}/twice"))
    warns = "WARNING" in helm("upgrade", "twice", CHART, values).stdout
    workload = api.ask(f"{SETS}/twice")
    is_kept = zones(workload) == before
    workload["spec"]["template"]["spec"]["containers"][0]["env"].remove(zones(workload)[0])
    api.ask(f"{SETS}/twice", "PUT", workload)
    helm("upgrade", "twice", CHART, values, "--server-side=true").check_returncode()
    is_single = zones(api.ask(f"{SETS}/twice")) == before[1:]
    return report("an upgrade keeps a repeated variable, until the manual's steps remove one entry", warns and is_kept and is_single)


with Members("divvy", 1) as members:
    members.start()
    api = ApiServer(members)
    api.ask("/api/v1/namespaces", "POST", {"metadata": {"name": "chart", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}})
    released = f"{members.folder}/released.tgz"
    subprocess.run(["git", "archive", "--prefix=divvy/", "-o", released, f"{RELEASED}:deploy/helm/divvy"], cwd=ROOT, check=True)
    results = [check_reinstall(), *(check_step(*step) for step in STEPS)]
    results += [check_application(), check_repeated_variable(released), check_restore(released)]
    unused = "mode=servers,nodes.secret=a", "servers.secret=a", "nodes.databaseSecret=a", "nodes.discovery=database,storage.className=a", "backup.claim=a"
    results += [check_warning(f"unused-{number}", values) for number, values in enumerate(unused)]
    for mode in "nodes", "servers":
        results.append(check_upgrade(f"old-{mode}", f"mode={mode}", released, is_strict=False))
        results.append(check_upgrade(f"new-{mode}", f"mode={mode}", CHART, is_strict=True))
    sys.exit(0 if all(results) else 1)
