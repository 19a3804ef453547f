"""A key is as it would have been if a worker that has gone had never waited."""

from contextlib import contextmanager
from pathlib import Path

from harness.case import case
from harness.cluster import Cluster, standalone
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.wait import eventually

PLACES = {"lone_cache": standalone, "caches": lambda: Cluster(2, "--threads", "2"), "durable": lambda: ReplicatedCluster(1, 1, "--threads", "2")}
JOBS = [b"a", b"b", b"a", b"c", b"d", b"e"]


def door(place):
    return getattr(place, "proxy", place)


def start_workers(node, client, requests):
    workers = []
    for request in requests:
        workers.append(node.connect())
        workers[-1].send(request)
        eventually(lambda: f"blocked_clients:{len(workers)}\r\n".encode() in client.command("INFO", "clients"), "the worker waits")
    return workers


@contextmanager
def paused(node):
    node.pause()
    try:
        threads = Path(f"/proc/{node.process.pid}/task")
        eventually(lambda: all("T (stopped)" in (thread / "status").read_text() for thread in threads.iterdir()), "all its threads have stopped")
        yield
    finally:
        node.resume()


@case(variants=PLACES)
def closed_behind_a_long_pipeline(make):
    with make() as place, door(place).connect() as client:
        for size in (100_000, 3_000_000):
            for worker in start_workers(door(place), client, [encode("BLPOP", "jobs", 0) + encode("ECHO", b"x" * size)]):
                worker.close()
            eventually(lambda: b"blocked_clients:0\r\n" in client.command("INFO", "clients"), "the close is noticed")
            assert client.command("RPUSH", "jobs", "job") == 1
            # The end of the wait may still be on its way to the shard. Then the job is taken, and put back.
            eventually(lambda: client.command("LPOP", "jobs") == b"job", "the job is in its list")


@case(variants=PLACES)
def closed_while_the_server_stands_still(make):
    """The server learns of the closes and of the pushes in one turn."""
    waits = {
        "left": ("BLPOP", "{q}left", 0),
        "right": ("BRPOP", "{q}right", 0),
        "pairs": ("BLMPOP", 0, 2, "{q}none", "{q}pairs", "LEFT", "COUNT", 2),
        "moved": ("BLMOVE", "{q}moved", "{q}working", "RIGHT", "LEFT", 0),
        "turned": ("BLMOVE", "{q}turned", "{q}turned", "LEFT", "RIGHT", 0),
        "far": ("BRPOPLPUSH", "{q}far", "working", 0),
    }
    with make() as place, door(place).connect() as client:
        requests = [encode(*wait) for name, wait in waits.items() for _ in range(1 if name == "turned" else len(JOBS))]
        workers = start_workers(door(place), client, [*requests, encode("BZPOPMIN", "{q}sorted", 0)])
        commands = [("MULTI",), ("ZADD", "{q}sorted", 1.5, "member"), ("EXPIRE", "{q}sorted", 1000)]
        for name in waits:
            commands += [("RPUSH", "{q}" + name, *JOBS), ("EXPIRE", "{q}" + name, 1000)]
        commands.append(("EXEC",))
        with paused(door(place)):
            client.send(b"".join(encode(*command) for command in commands))
            for worker in workers:
                worker.close()
        assert isinstance([client.reply() for _ in commands][-1], list)
        eventually(lambda: b"connected_clients:1\r\n" in client.command("INFO", "clients"), "the workers' connections are closed")
        for name in waits:
            eventually(lambda name=name: client.command("LRANGE", "{q}" + name, 0, -1) == JOBS, f"the list '{name}' is as it was pushed")
        eventually(lambda: client.command("ZRANGE", "{q}sorted", 0, -1, "WITHSCORES") == [b"member", b"1.5"], "the member is back")
        for name in [*waits, "sorted"]:
            assert 900 < client.command("TTL", "{q}" + name) <= 1000, name
        assert client.command("EXISTS", "{q}working", "working") == 0
        assert b"elements_in_doubt:0\r\n" in client.command("INFO")


@case()
def closed_while_the_proxy_stands_still_and_the_shard_does_not():
    with ReplicatedCluster(1, 1, "--threads", "2") as cluster, cluster.proxy.connect() as client, cluster["a1"].connect() as producer:
        workers = start_workers(cluster.proxy, client, [encode("BRPOP", "jobs", 0)] * 3 * len(JOBS))
        with paused(cluster.proxy):
            assert producer.command("EVAL", "redis.call('RPUSH', KEYS[1], unpack(ARGV)) return redis.call('EXPIRE', KEYS[1], 1000)", 1, "jobs", *JOBS) == 1
            eventually(lambda: producer.command("EXISTS", "jobs") == 0, "the jobs are taken")
            for worker in workers:
                worker.close()
        eventually(lambda: producer.command("LRANGE", "jobs", 0, -1) == JOBS, "the jobs are back in their order")
        assert 900 < producer.command("TTL", "jobs") <= 1000


@case()
def a_large_job_that_was_put_back_earlier_does_not_disturb_the_order():
    with ReplicatedCluster(1, 1, "--threads", "1") as cluster, cluster.proxy.connect() as client, cluster["a1"].connect() as producer:
        for jobs in ([b"x" * 70_000], [b"e", b"d", b"c", b"b"]):
            workers = start_workers(cluster.proxy, client, [encode("BLPOP", "jobs", 0)] * len(jobs))
            client.command("SET", "other", 1)  # by now, the shard has the waiting commands
            with paused(cluster.proxy):
                producer.command("RPUSH", "jobs", *jobs)
                eventually(lambda: producer.command("EXISTS", "jobs") == 0, "the jobs are taken")
                for worker in workers:
                    worker.close()
            eventually(lambda: producer.command("LLEN", "jobs") == len(jobs), "the jobs are back")
            assert producer.command("LPOP", "jobs", len(jobs)) == jobs


@case(variants=PLACES)
def a_reply_that_the_server_drops_is_counted(make):
    with make() as place, door(place).connect("admin") as client:

        def kill_worker(reads_its_job):
            (worker,) = start_workers(door(place), client, [encode("CLIENT", "ID") + encode("BRPOP", "jobs", 0)])
            with worker:
                number = worker.reply()
                client.command("RPUSH", "jobs", b"x" * 15_000_000)  # more than the kernel takes
                if reads_its_job:
                    assert worker.reply()[0] == b"jobs"
                eventually(lambda: b"blocked_clients:0\r\n" in client.command("INFO", "clients"), "the worker is served")
                assert client.command("CLIENT", "KILL", "ID", number) == 1
            eventually(lambda: b"connected_clients:1\r\n" in client.command("INFO", "clients"), "the worker's connection is closed")

        kill_worker(reads_its_job=True)
        kill_worker(reads_its_job=False)
        eventually(lambda: b"elements_in_doubt:1\r\n" in client.command("INFO", "everything"), "one loss is counted")
        eventually(lambda: "elements of 'jobs' may be lost" in door(place).log(), "the loss is logged")
