#!/usr/bin/env python3
"""Drains a machine and rolls out the Helm chart under the real scheduler and controllers, and checks that the quorum survives.

The machines and their kubelets are simulated: no container runs.
Needs helm, kube-apiserver, kube-scheduler and kube-controller-manager (conda-forge: kubernetes-helm, kubernetes-server) and openssl.
Run ./divvy --help once before. CHART names another chart directory.
"""
import collections, datetime, json, os, pathlib, subprocess, sys, threading, time, urllib.error
sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "bench/store"), str(ROOT / "bench")]
from kubernetes import ApiServer
from members import Members, until

CHART = os.environ.get("CHART", ROOT / "deploy/helm/divvy")
PODS = "/api/v1/namespaces/default/pods"
START_SECONDS = 2


class Kubelets(threading.Thread):
    """Makes scheduled pods ready after a moment, unless they are in `broken`, and removes those that terminate."""

    def __init__(self, api):
        super().__init__(daemon=True)
        self.api, self.broken, self.seen, self.least_ready, self.stopped = api, set(), {}, 3, False

    def run(self):
        while not self.stopped:
            try:
                pods = self.api.ask(PODS)["items"]
                self.least_ready = min(self.least_ready, sum(map(is_ready, pods)))
                for pod in pods:
                    self.step(pod, pod["metadata"])
            except urllib.error.HTTPError:
                pass  # A conflict: the next round sees the newer pod.
            time.sleep(0.1)

    def step(self, pod, metadata):
        if "deletionTimestamp" in metadata:
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}}
            return self.api.ask(f"{PODS}/{metadata['name']}", "DELETE", options)
        if "nodeName" not in pod["spec"]:
            return None
        age = time.monotonic() - self.seen.setdefault(metadata["uid"], time.monotonic())
        ready = age > START_SECONDS and metadata["name"] not in self.broken
        if ready != is_ready(pod) or pod["status"]["phase"] != "Running":
            since = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
            pod["status"] |= {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": since}]}
            self.api.ask(f"{PODS}/{metadata['name']}/status", "PUT", pod)
        return None


def is_ready(pod):
    conditions = pod["status"].get("conditions", [])
    return "deletionTimestamp" not in pod["metadata"] and any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)


def write_config(api, config, token):
    config.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "a", "users": [{"name": "a", "user": {"token": token}}],
        "clusters": [{"name": "a", "cluster": {"server": f"https://127.0.0.1:{api.port}", "certificate-authority": api.certificate}}],
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}]}))
    config.chmod(0o600)
    return config


def start_control_plane(members):
    api = ApiServer(members)
    config = write_config(api, pathlib.Path(members.folder, "admin.json"), api.token)
    own = write_config(api, pathlib.Path(members.folder, "controllers.json"), f"{api.token}-controllers")
    common = f"--kubeconfig={own}", "--leader-elect=false", "--secure-port=0"
    members.spawn("scheduler", "kube-scheduler", *common)
    members.spawn("controllers", "kube-controller-manager", *common,
                  "--controllers=statefulset,disruption,serviceaccount,persistentvolume-binder")
    room = {"cpu": "8", "memory": "32Gi", "pods": "110"}
    for name in "abc":
        api.ask("/api/v1/nodes", "POST", {
            "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}}, "status": {"capacity": room, "allocatable": room}})
        set_taints(api, name, [])
        # Network volumes, which can follow a pod to any machine.
        api.ask("/api/v1/persistentvolumes", "POST", {"metadata": {"name": name}, "spec": {
            "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "nfs": {"server": "storage.invalid", "path": f"/{name}"}}})
    return api, config


def set_taints(api, name, taints):
    node = api.ask(f"/api/v1/nodes/{name}")
    node["spec"] |= {"taints": taints, "unschedulable": bool(taints)}
    api.ask(f"/api/v1/nodes/{name}", "PUT", node)


def check_drain(api, settled):
    [pod] = [pod["metadata"]["name"] for pod in api.ask(PODS)["items"] if pod["spec"]["nodeName"] == "a"]
    set_taints(api, "a", [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}])
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
    until(lambda: api.status(f"{PODS}/{pod}/eviction", "POST", eviction) == 200, "the eviction")
    time.sleep(5)
    set_taints(api, "a", [])
    until(settled, "three ready pods after the drain")
    most = max(collections.Counter(pod["spec"]["nodeName"] for pod in api.ask(PODS)["items"]).values())
    print(f"after a drain, the most voters on one machine: {most}")
    return most == 1


def check_rollout(kubelets, install, settled):
    """The rollout begins while game-0 is down."""
    kubelets.broken.add("game-0")
    until(lambda: not settled(), "a pod that is not ready")
    time.sleep(2)
    kubelets.least_ready = 2
    install("game:2")
    time.sleep(8)
    kubelets.broken.clear()
    until(lambda: settled("game:2"), "the end of the rollout")
    print(f"in a rollout that began while one pod was down, the fewest ready pods: {kubelets.least_ready}")
    return kubelets.least_ready == 2


def check_guards(api):
    """Changes the workload without Helm, as Argo CD does, so the chart's lookups play no part."""
    path, statuses = "/apis/apps/v1/namespaces/default/statefulsets/game", []
    for part, change in ("metadata", {"annotations": {"divvy/fixed": "mode=nodes,shards=61"}}), ("spec", {"replicas": 1}):
        installed = api.ask(path)
        installed[part] |= change
        del installed["metadata"]["resourceVersion"]
        statuses.append(api.status(f"{path}?dryRun=All", "PUT", installed))
    print(f"other shards, and two nodes fewer, without Helm: {statuses}")
    return statuses == [422, 422]


def main(members):
    members.start()
    api, config = start_control_plane(members)
    kubelets = Kubelets(api)
    kubelets.start()

    def install(image):
        subprocess.run(["helm", "upgrade", "--install", "game", CHART, f"--kubeconfig={config}", f"--set=image={image}"],
                       check=True, stdout=subprocess.DEVNULL)

    def settled(image="game:1"):
        return sum(is_ready(pod) and pod["spec"]["containers"][0]["image"] == image for pod in api.ask(PODS)["items"]) == 3

    install("game:1")
    until(settled, "three ready pods")
    results = [check_drain(api, settled), check_rollout(kubelets, install, settled), check_guards(api)]
    kubelets.stopped = True
    kubelets.join()
    return all(results)


with Members("divvy", 1) as store:
    sys.exit(0 if main(store) else 1)
