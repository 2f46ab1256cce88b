"""Moves a cluster with leases and users from etcd to the embedded store and back, by the documented procedures. Compares
the dumps, and prints how long each way takes from saving the snapshot until all members are healthy.
"""
import base64, concurrent.futures, hashlib, json, os, time, urllib.request
from harness.builds import DIVVY, require, run
from members import Members

KEYS = int(os.environ.get("KEYS", 1_000_000))
encode = lambda text: base64.b64encode(text.encode()).decode()
key_of = lambda number: f"key/{number * 7919 % KEYS:07}"


def fill(members):
    leases = [int(members.control("lease", "grant", "3600").split()[1], 16) for _ in range(10)]
    for first in range(0, KEYS, 125):
        puts = [{"request_put": {"key": encode(key_of(number)), "value": encode(f"{number:256}"),
                                 "lease": 0 if number % 100 else leases[number // 100 % 10]}}
                for number in range(first, min(first + 125, KEYS))]
        with urllib.request.urlopen(f"{members.clients[0]}/v3/kv/txn", json.dumps({"success": puts}).encode()) as response:
            revision = int(json.load(response)["header"]["revision"])
    for command in [f"compact {revision - 2}", f"del {key_of(1)}", "user add root:secret", "user grant-role root root",
                    "user add reader:other", "role add keys", "role grant-permission keys read key/ --prefix",
                    "user grant-role reader keys", "auth enable"]:
        members.control(*command.split())
    members.login = ["--user=root:secret"]


def dump(members):
    total = hashlib.sha256()
    for first in range(0, KEYS, 100_000):
        page = json.loads(members.control("get", f"key/{first:07}", f"key/{first + 100_000:07}", "-w", "json"))
        total.update(json.dumps([page["header"]["revision"], page["kvs"]]).encode())
    for lease in sorted(members.control("lease", "list").split()[3:]):
        state = json.loads(members.control("lease", "timetolive", lease, "--keys", "-w", "json"))
        total.update(json.dumps([lease, state["granted-ttl"], sorted(state["keys"] or [])]).encode())
    for command in "user list", "user get reader --detail", "role list":
        total.update(members.control(*command.split()).encode())
    total.update(run("etcdctl", "--endpoints", members.clients[0], "--user=reader:other", "get", key_of(2)).encode())
    return total.hexdigest()


def move(old, new):
    began, saved = time.monotonic(), f"{new.folder}/saved.db"
    old.control("snapshot", "save", saved)
    old.close()
    if new.system == "etcd":
        run(DIVVY, "store", "snapshot", "export", saved, saved := f"{new.folder}/exported.db")

    def restore(number, peer):
        member = [saved, f"--name=m{number}", f"--data-dir={new.folder}/m{number}"]
        if new.system == "etcd":
            run("etcdutl", "snapshot", "restore", *member, f"--initial-cluster={new.cluster}", f"--initial-advertise-peer-urls={peer}")
        else:
            run(DIVVY, "store", "restore", *member, f"--peers={new.cluster}")

    # At the same time, as on machines of their own.
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(restore, range(len(new.peers)), new.peers))
    new.login = old.login
    new.start()
    print(f"{old.system} to {new.system}: {time.monotonic() - began:.1f} s", flush=True)


def migrate(count=3):
    require(DIVVY, "etcd", "etcdutl")
    with Members("etcd", count) as source, Members("divvy", count) as store, Members("etcd", count) as back:
        source.start()
        fill(source)
        expected = dump(source)
        for before, after in (source, store), (store, back):
            move(before, after)
            assert dump(after) == expected, f"the dump of {after.system} differs"
        print("the dumps are equal")
