"""Runs kube-apiserver on three members of the embedded store and of etcd: objects, paging, watches, streaming lists,
compaction and a killed leader. Fails if a check does, or if the store causes more errors in the log than etcd.
Errors before the API server is ready are shown and not counted, because its own controllers race with each other there.
"""
import json, re, secrets, ssl, sys, threading, time, urllib.error, urllib.request
from harness.builds import run
from harness.network import free_port, until
from members import Members

MAPS, COUNT = "/api/v1/namespaces/default/configmaps", 300


class ApiServer:
    def __init__(self, members):
        self.port, self.token, folder = free_port(), secrets.token_hex(16), members.folder
        run("openssl", "genrsa", "-out", f"{folder}/sa.key", "2048")
        with open(f"{folder}/tokens", "w") as tokens:
            tokens.write(f"{self.token},admin,1,system:masters\n")
            tokens.write(f"{self.token}-controllers,system:kube-controller-manager,2,system:masters\n")
        members.spawn(
            "api", "kube-apiserver", f"--etcd-servers={members.endpoints}", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", f"--secure-port={self.port}", "--endpoint-reconciler-type=none",
            f"--cert-dir={folder}/certs", f"--token-auth-file={folder}/tokens", f"--service-account-key-file={folder}/sa.key",
            f"--service-account-signing-key-file={folder}/sa.key", "--service-account-issuer=https://localhost",
            "--service-cluster-ip-range=10.96.0.0/24", "--etcd-compaction-interval=5s")
        self.certificate = f"{folder}/certs/apiserver.crt"
        until(lambda: self.open("/readyz").read() and self.ask("/api/v1/namespaces/default"), "a ready API server")

    def open(self, path, method="GET", body=None):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(
            f"https://127.0.0.1:{self.port}{path}", body and json.dumps(body).encode(), headers, method=method)
        return urllib.request.urlopen(request, timeout=120, context=ssl.create_default_context(cafile=self.certificate))

    def ask(self, *request):
        with self.open(*request) as response:
            return json.load(response)

    def status(self, *request):
        try:
            self.ask(*request)
            return 200
        except urllib.error.HTTPError as failure:
            return failure.code

    def create(self, name):
        return self.status(MAPS, "POST", {"metadata": {"name": name, "labels": {"test": "1"}}, "data": {"a": "b" * 1000}})

    def paged(self):
        found, token = [], ""
        while token is not None:
            page = self.ask(f"{MAPS}?labelSelector=test&limit=37&continue={token}")
            found += [item["metadata"]["name"] for item in page["items"]]
            token = page["metadata"].get("continue")
        return found

    def streamed(self):
        query = "labelSelector=test&watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
        found = []
        with self.open(f"{MAPS}?{query}") as events:
            for event in map(json.loads, events):
                if event["type"] == "BOOKMARK":
                    return sorted(found)
                assert event["type"] == "ADDED", event
                found.append(event["object"]["metadata"]["name"])


def check(members):
    api, names, heard = ApiServer(members), [f"map-{number:04}" for number in range(2 * COUNT)], []
    log = members.enter_context(open(f"{members.folder}/api.log"))
    start = log.readlines()
    first = api.ask(MAPS)["metadata"]["resourceVersion"]
    watch = api.open(f"{MAPS}?labelSelector=test&watch=1&resourceVersion={first}")
    threading.Thread(daemon=True, target=lambda: [heard.append(json.loads(line)) for line in watch]).start()
    assert all(api.create(name) == 200 for name in names[:COUNT])
    stale = api.ask(f"{MAPS}/{names[0]}")
    assert [api.status(f"{MAPS}/{names[0]}", "PUT", stale | {"data": {"a": value}}) for value in "12"] == [200, 409]
    assert api.paged() == api.streamed() == names[:COUNT]
    until(lambda: api.status(f"{MAPS}?resourceVersion={first}&resourceVersionMatch=Exact") == 410, "a compaction")
    members.kill_leader()
    began = time.monotonic()
    until(lambda: api.create(names[COUNT]) in (200, 409), "a write after the leader's end")
    gap = time.monotonic() - began
    assert all(api.create(name) == 200 for name in names[COUNT + 1:])
    assert api.status(f"{MAPS}/{names[-1]}", "DELETE") == 200
    assert api.paged() == api.streamed() == names[:-1]
    until(lambda: heard and heard[-1]["type"] == "DELETED", "the last event")
    assert [event["object"]["metadata"]["name"] for event in heard] == [*names[:COUNT], names[0], *names[COUNT:], names[-1]]
    assert re.search(r'consistent_read_total.*configmaps.*success="true"', api.open("/metrics").read().decode())
    rest = log.readlines()
    assert not any("RequestWatchProgress" in line for line in start + rest)
    early, errors = ([line.strip() for line in lines if re.match(r"E\d{4} ", line)] for lines in (start, rest))
    print(f"{members.system}: passed; first write {gap:.1f} s after the kill; errors: {len(early)} at the start, {len(errors)} later")
    print(*early, *errors[:10], sep="\n", flush=True)
    return len(errors)


def kubernetes(*systems):
    counts = {}
    for system in systems or ["divvy", "etcd"]:
        with Members(system if system in ("divvy", "etcd") else sys.exit(f"'{system}' is neither divvy nor etcd.")) as cluster:
            cluster.start()
            counts[system] = check(cluster)
    return counts.get("divvy", 0) <= counts.get("etcd", float("inf"))
