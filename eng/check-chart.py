#!/usr/bin/env python3
"""Installs and upgrades the Helm chart on a real API server, in a namespace that warns about pods that are not restricted.

Needs helm, kube-apiserver (conda-forge: kubernetes-helm, kubernetes-server) and openssl. Run ./divvy --help once before.
"""
import pathlib, subprocess, sys
sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "bench/store"))
from kubernetes import ApiServer
from members import Members

# The release, its values, and the error that they must cause.
STEPS = [
    ("game", "", None),
    ("game", "replicas=5,image=game:2", None),
    ("game", "replicas=3", "one node at a time"),
    ("game", "replicas=5,shards=61", "shards=60, which cannot be changed"),
    ("carts", "nodes.discovery=kubernetes,storage.className=ssd,env.Divvy__DrainTimeout=20,imagePullSecrets={pull}", None),
    ("stock", "spreadOver={kubernetes.io/hostname,topology.kubernetes.io/zone},networkPolicy.enabled=false", None),
    ("divvy", "mode=servers", None),
    ("divvy", "mode=servers,replicas=5", "replicas=3, which cannot be changed"),
]

with Members("divvy", 1) as members:
    members.start()
    api = ApiServer(members)
    api.ask("/api/v1/namespaces", "POST", {"metadata": {"name": "chart", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}})
    for release, values, error in STEPS:
        done = subprocess.run(
            ["helm", "upgrade", "--install", release, ROOT / "deploy/helm/divvy", "--namespace=chart", f"--set=image=game:1,{values}",
             "--kubeconfig=/dev/null", f"--kube-apiserver=https://127.0.0.1:{api.port}", f"--kube-token={api.token}",
             f"--kube-ca-file={api.certificate}"], capture_output=True, text=True)
        if (error not in done.stderr) if error else (done.returncode or "PodSecurity" in done.stderr):
            sys.exit(f"{release} with {values}: {done.stderr or 'accepted'}")
        print(f"{release} with {values or 'defaults'}: {'rejected' if error else 'installed'}")
