"""Three nodes with the embedded store."""
import shutil, time
from bank import Bank, Finding, step

ANOTHER_CLUSTER = "(?i)another cluster|other cluster|was removed|restored"


class OnDisks(Bank):
    def __init__(self, random, is_release):
        super().__init__(random, 3, is_release)

    def settings_of(self, node):
        settings = {
            "Name": node.name, "Address": f"127.0.0.1:{node.raft}", "Peers": ",".join(f"127.0.0.1:{one.raft}" for one in self.nodes),
            "Admin": f"127.0.0.1:{node.admin}", "DataDirectory": self.disk_of(node), "Shards": 4, "SessionTtl": "8s", "ElectionTimeout": "2s"}
        return {f"Divvy:Node:{name}": value for name, value in settings.items()}

    def disk_of(self, node):
        return self.directory / node.name

    def move_away(self, node):
        return self.disk_of(node).rename(self.directory / f"{node.name}-before-{len(self.history)}")

    def join_others(self, first):
        others = [node for node in self.nodes if node is not first]
        if self.chooses("the empty nodes start first"):
            for node in others:
                self.start(node, **{"Divvy:Node:BootstrapExpect": len(self.nodes)})
            time.sleep(self.random.uniform(0, 8))
            self.start(first)
        elif self.chooses("all start at once"):
            self.start_all()
        else:
            self.start(first)
            self.wait_until_ready()
            for node in others:
                self.start(node)
        self.resume()

    def return_with(self, node, disk, cause):
        """A machine boots with a former disk. Afterwards, the operator empties it."""
        node.stop(gently=True)
        shutil.rmtree(self.disk_of(node))
        disk.rename(self.disk_of(node))
        self.start(node)
        self.expect(cause, of=node)
        node.stop()
        shutil.rmtree(self.disk_of(node))
        self.start(node)
        self.expect()

    @step
    def snapshot(self):
        self.save("snapshot", lambda file: self.divvy("store", "snapshot", "save", file, "--endpoints", self.server))

    @step
    def restore(self):
        file = self.go_back("snapshot", self.snapshot)
        self.stop_all()
        former = {node: self.move_away(node) for node in self.nodes}
        first, other = self.random.sample(self.nodes, 2)
        command = "store", "restore", file, "--name", first.name, "--peers", f"{first.name}=http://127.0.0.1:{first.raft}", "--data-dir", self.disk_of(first), "--pause"
        self.divvy(*command)
        if self.chooses("repeated") and self.divvy(*command, may_fail=True):
            raise Finding("a restore has overwritten a data directory")
        self.join_others(first)
        if self.chooses("an old machine returns"):
            self.return_with(other, former[other], ANOTHER_CLUSTER)

    @step
    def lose_the_majority(self):
        survivor, other = self.random.sample(self.nodes, 2)
        self.stop_all()
        former = {node: self.move_away(node) for node in self.nodes if node is not survivor}
        self.divvy("store", "recover", "--data-dir", self.disk_of(survivor), "--force-new-cluster", "--pause")
        if self.chooses("the lost machines return after new writes"):
            self.start(survivor)
            self.resume(survivor)
            self.trade()
            for node, disk in former.items():
                disk.rename(self.disk_of(node))
                self.start(node)
            self.expect()
            return
        self.join_others(survivor)
        if self.chooses("an old machine returns"):
            self.return_with(other, former[other], ANOTHER_CLUSTER)

    @step
    def lose_a_disk(self):
        node = self.random.choice(self.nodes)
        node.stop()
        former = self.move_away(node)
        self.start(node)
        self.expect()
        if self.chooses("the disk returns"):
            self.trade()
            self.return_with(node, former, ANOTHER_CLUSTER)
