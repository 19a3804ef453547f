"""On a slow disk, batches with scripts overlap. Clients notice nothing but the speed."""

import random
import threading
from concurrent.futures import ThreadPoolExecutor

from harness import preload, workspace
from harness.case import case, note
from harness.replicas import ROUNDS, Counting, ReplicatedCluster
from harness.resp import ReplyError
from harness.wait import eventually

COUNT_SOMETIMES = "if math.random() < 0.5 then return redis.call('INCR', KEYS[1]) end return 0"


def slow_cluster(model):
    environment = preload.environment(workspace.ROOT / "tests" / "compare" / f"{model}.cpp")
    return ReplicatedCluster(env={f"a{number}": environment for number in "123"})


def count_by_script(node, key, stopping):
    """Each increment must follow the last acknowledged one, but for calls whose outcome is unknown. Returns how many calls wrote, and how many did not."""
    count = unknown = skipped = 0
    with node.connect(timeout=30) as connection:
        while not stopping.wait(random.random() / 500):
            reply = connection.command("EVAL", COUNT_SOMETIMES, 1, key)
            if isinstance(reply, ReplyError):
                unknown += 1
            elif reply == 0:
                skipped += 1
            else:
                assert count < reply <= count + 1 + unknown, (key, count, unknown, reply)
                count, unknown = reply, 0
        assert count <= int(connection.command("GET", key)) <= count + unknown, (key, count, unknown)
    return count, skipped


@case(timeout=60 + 30 * ROUNDS, variants={"slow_syncs": "slow_sync", "slow_writes": "slow_write"}, slow=True)
def overlapping_commits_survive_kills(model):
    stopping = threading.Event()
    with slow_cluster(model) as cluster, ThreadPoolExecutor(4) as pool:
        try:
            scripts = [pool.submit(count_by_script, cluster.proxy, f"script:{number}", stopping) for number in range(4)]
            with Counting(cluster.proxy, may_fail=True) as load:
                eventually(lambda: load.writes > 200, "the load has begun", 30)
                for _ in range(ROUNDS):
                    for victims in ([cluster.leader()], list(cluster.servers.values())):
                        for server in victims:
                            server.pause()
                        for server in victims:
                            server.kill()
                        for server in victims:
                            server.start()
                        cluster.wait_whole()
                        writes = load.writes
                        eventually(lambda: load.writes > writes + 200, "the load goes on", 30)
        finally:
            stopping.set()
        load.check(cluster.proxy)
        written, skipped = map(sum, zip(*(script.result() for script in scripts)))
        note(f"{written} scripts wrote, and {skipped} did not")
        assert abs(written - skipped) < 6 * (written + skipped) ** 0.5, (written, skipped)
        cluster.wait_whole(lag_max=0)


def publish_by_script(node, name, stopping):
    with node.connect(timeout=30) as connection:
        number = 0
        while not stopping.wait(random.random() / 500):
            number += 1
            connection.command("EVAL", "redis.call('INCR', 'total') return redis.call('PUBLISH', 'news', ARGV[1])", 0, f"{name} {number}")


@case(timeout=120, slow=True)
def a_replaced_leader_sends_no_late_messages():
    """A message may be lost in a failover, but must not arrive after a later one of the same client."""
    stopping = threading.Event()
    newest = {}
    with slow_cluster("slow_sync") as cluster, cluster.proxy.connect(timeout=30) as listener, ThreadPoolExecutor(8) as pool:

        def check(message):
            name, number = message[2].split()
            assert int(number) > newest.get(name, 0), (name, number, newest)
            newest[name] = int(number)

        def listen(count):
            """Reads the messages that are waiting, and then so many new ones."""
            listener.send_command("PING")
            while (reply := listener.reply())[0] != b"pong":
                check(reply)
            for _ in range(count):
                check(listener.reply())

        listener.command("SUBSCRIBE", "news")
        publishers = [pool.submit(publish_by_script, cluster.proxy, name, stopping) for name in range(8)]
        try:
            for _ in range(5):
                listen(200)
                leader = cluster.leader()
                leader.pause()
                listen(300)
                leader.resume()
                listen(300)
                cluster.wait_whole()
        finally:
            stopping.set()
        for publisher in publishers:
            publisher.result()
