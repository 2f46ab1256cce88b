"""Runs nodes as containers would: as a user without an account, on a read-only root, and with addresses that change."""
import os
from harness.cluster import Cluster
from harness.network import ask, call, until

USER = 16540

# In a mount namespace of its own: the data directory stays writable, and every other file system becomes read-only.
ENTER = f"""
mount --bind "$0" "$0"
for place in / /tmp /var/tmp /dev/shm "$(dirname "$0")"; do ! mountpoint -q "$place" || mount -o remount,bind,ro "$place"; done
exec setpriv --reuid={USER} --regid={USER} --clear-groups env -u HOME -u TMPDIR "$@"
"""


def read_only():
    """With a secret, so that the nodes use TLS."""
    with Cluster() as cluster:
        for node in cluster.nodes:
            (data := cluster.directory / node.name).mkdir()
            os.chown(data, USER, USER)
            node.prefix = ["unshare", "--mount", "sh", "-ec", ENTER, data]
            node.flags.append(f"--Divvy:Node:Secret={'s' * 32}")
        cluster.start_all()
        added = [ask(node.port, "POST", "/add/a")[1] for node in cluster.nodes]
        console = ask(cluster.nodes[0].admin, "GET", "/console/")[0]
        complaints = cluster.count(r"(?i)read-only file system|home directory|access to the path|\S+ crit: ")
        print(f"read-only root, no home: added {added}, the console returns {console}, {complaints} errors", flush=True)
        cluster.show_logs(complaints)
        return added == ["1", "2", "3"] and console == 200 and not complaints


def swap():
    """All nodes stop, and two of them come back with each other's address."""
    with Cluster() as cluster:
        def has_true_addresses(entry):
            members = (call(entry.admin, "POST", "/v3/cluster/member/list", {}) or {}).get("members", [])
            listed = {member["name"]: [url.rstrip("/") for url in member["peerURLs"]] for member in members}
            return listed == {node.name: [f"http://127.0.0.1:{node.raft}"] for node in cluster.nodes}

        def await_members():
            for node in cluster.nodes:
                until(lambda: has_true_addresses(node), f"the addresses of all members at {node.name}")
        cluster.start_all()
        await_members()
        added = [ask(cluster.nodes[0].port, "POST", "/add/a")[1]]
        for node in cluster.nodes:
            node.stop()
        first, second, _ = cluster.nodes
        first.raft, second.raft = second.raft, first.raft
        cluster.start_all()
        await_members()
        added.append(ask(cluster.nodes[0].port, "POST", "/add/a")[1])
        print(f"swapped addresses: every member lists the new ones; added {added}", flush=True)
        return added == ["1", "2"]
