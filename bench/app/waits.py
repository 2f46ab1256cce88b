"""Many requests that wait for an outcome, and what they cost the other calls and a deployment."""
import asyncio, concurrent.futures, os, resource, statistics, threading, time
from counters import Counters
from harness.network import now
from harness.processes import wait_until_idle

WAITERS = int(os.environ.get("WAITERS", 10_000))


class Waiters:
    """Clients on a thread of their own. Each repeats its request at the next node until it has its outcome."""

    def __init__(self, cluster):
        self.ports = [node.port for node in cluster.nodes]
        self.loop, self.waiting = asyncio.new_event_loop(), 0
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def start(self, job, number):
        """Returns the future milliseconds from the job's last turn to the response."""
        return asyncio.run_coroutine_threadsafe(self.wait(job, number), self.loop)

    async def wait(self, job, number):
        while True:
            try:
                response = await self.ask(job, self.ports[number % len(self.ports)])
            except OSError:
                response = b""
            if response.startswith(b"HTTP/1.1 200"):
                return time.time() * 1000 - int(response.partition(b"\r\n\r\n")[2]) / 1000
            assert response[9:12] in (b"", b"503"), response
            number += 1
            await asyncio.sleep(1 + number % 100 / 50)

    async def ask(self, job, port):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        self.waiting += 1
        try:
            writer.write(f"GET /jobs/{job} HTTP/1.0\r\n\r\n".encode())
            return await reader.read()
        finally:
            self.waiting -= 1
            writer.close()

    def settle(self, cluster, count):
        while self.waiting < count:
            time.sleep(0.1)
        wait_until_idle(cluster.processes, 20)


def measure_delays(cluster, waiters, prefix):
    delays = []
    for number in range(300):
        delay = waiters.start(f"{prefix}-{number}", number)
        time.sleep(0.03)
        cluster.post((number + 1) % cluster.size, f"/jobs/{prefix}-{number}")
        delays.append(delay.result(30))
    return sorted(delays)


def start_jobs(cluster, waiters, prefix):
    outcomes = [waiters.start(f"{prefix}-{number}", number) for number in range(WAITERS)]
    waiters.settle(cluster, WAITERS)
    return outcomes


def finish_jobs(cluster, outcomes, prefix):
    """Returns how many of the waits have got their outcome."""
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda number: cluster.post(number % cluster.size, f"/jobs/{prefix}-{number}"), range(WAITERS)))
    ended, _ = concurrent.futures.wait(outcomes, 60)
    return len([one.result() for one in ended])


def compare_calls(cluster, waiters, prefix):
    """The rate of other calls beside the waits, relative to that without them. Each period includes one renewal of every wait."""
    alone = cluster.load(20)
    outcomes = start_jobs(cluster, waiters, prefix)
    beside = cluster.load(20)
    assert finish_jobs(cluster, outcomes, prefix) == WAITERS
    wait_until_idle(cluster.processes, 20)
    print(f"{prefix}: {alone:,.0f} calls a second alone, and {beside:,.0f} beside the waits", flush=True)
    return beside / alone


def time_stop(cluster, number):
    began = now()
    cluster.nodes[number].stop(gently=True)
    seconds = now() - began
    cluster.time_start(number)
    return seconds


def waits(system, warm_up):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Counters(system, 3) as cluster:
        cluster.start_all()
        waiters = Waiters(cluster)
        usual_stop = max(time_stop(cluster, number) for number in range(cluster.size))
        warm_up(cluster, cluster.load)
        measure_delays(cluster, waiters, "warm")
        delays = measure_delays(cluster, waiters, "idle")
        # In the first round, the JIT compiler also optimizes the code of the waits.
        first, *later = [compare_calls(cluster, waiters, f"round-{number}") for number in range(4)]
        outcomes = start_jobs(cluster, waiters, "job")
        stops = []
        for number in range(cluster.size):
            stops.append(time_stop(cluster, number))
            waiters.settle(cluster, WAITERS)
        cluster.nodes[0].stop()
        cluster.time_start(0)
        return {"outcomes": finish_jobs(cluster, outcomes, "job"),
                "calls beside the first waits, ratio": first, "the same once warm": statistics.median(later),
                "longest stop without waits, s": usual_stop, "longest stop, s": max(stops),
                "from the turn to the response, p50, ms": statistics.median(delays), "the same, p99, ms": delays[len(delays) * 99 // 100]}
