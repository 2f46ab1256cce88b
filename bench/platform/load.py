"""Requests that run while nodes are disturbed."""
import collections, contextlib, threading
from harness.cluster import KEYS
from harness.network import ask, until


class Load(contextlib.AbstractContextManager):
    """Threads that send requests to the nodes in `entries`, and count them by path and status."""

    def __init__(self, entries, paths, threads):
        self.entries, self.results, self.failures, self.stopped = list(entries), collections.Counter(), [], False
        self.in_flight, self.lock = collections.Counter(), threading.Lock()
        self.threads = [threading.Thread(target=self.run, args=(paths, 7 * number)) for number in range(threads)]
        for thread in self.threads:
            thread.start()

    def run(self, paths, turn):
        while not self.stopped:
            turn += 1
            with self.lock:
                node, path = self.entries[turn // 7 % len(self.entries)], paths[turn // 61 % len(paths)]
                self.in_flight[node] += 1
            status, body = ask(node.port, "POST", f"/{path}/{KEYS[turn % len(KEYS)]}")
            with self.lock:
                self.in_flight[node] -= 1
                self.results[path, status] += 1
                if status != 200:
                    self.failures.append(f"{path} at {node.name}: {status} {body[:300]}")

    def remove(self, node):
        """As a load balancer does before a replica stops."""
        with self.lock:
            self.entries.remove(node)
        until(lambda: self.in_flight[node] == 0, f"the last request at {node.name}")

    def __exit__(self, *_):
        self.stopped = True
        for thread in self.threads:
            thread.join()
