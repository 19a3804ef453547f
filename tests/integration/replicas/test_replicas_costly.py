"""Commands that could cost a shard its life: what is in its log is executed by every replica, and again when it starts."""

import time

from harness.case import case, note
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

MB = 1 << 20


@case(timeout=90, alone=True)
def short_commands_for_hours_of_work():
    """Refused, before anything of it is done."""
    with ReplicatedCluster(1) as cluster, cluster.proxy.connect(timeout=30) as connection:
        say = connection.command
        assert say("SADD", "{t}s", *range(512)) == 512
        assert say("RPUSH", "{t}l", *range(1000)) == 1000
        assert say("SET", "{t}b", b"x" * (8 * MB)) == "OK"
        for command in (
            ["SUNIONSTORE", "{t}d", *["{t}s"] * 100_000],
            ["SINTERSTORE", "{t}d", *["{t}s"] * 100_000],
            ["ZUNIONSTORE", "{t}d", 100_000, *["{t}s"] * 100_000],
            ["BITOP", "OR", "{t}d", *["{t}b"] * 1000],
        ):
            assert "named too often" in str(say(*command)), command[0]
        assert "result of SORT has too many items" in str(say("SORT", "{t}l", "BY", "nosort", *["GET", "#"] * 50_000, "STORE", "{t}d"))
        assert say("EXISTS", "{t}d") == 0
        # Nobody is refused what is no more than usual.
        assert say("SUNIONSTORE", "{t}d", *["{t}s"] * 1000) == 512
        assert say("SORT", "{t}l", "GET", "#", "GET", "#", "STORE", "{t}d") == 2000


@case(timeout=90, alone=True)
def many_small_keys_beside_a_large_one():
    """Cost as much as they have, and not as much as the large one, each."""
    with ReplicatedCluster(1) as cluster, cluster.proxy.connect(timeout=30) as connection:
        say = connection.command
        assert say("SADD", "{t}s", *range(200_000)) == 200_000
        assert say("SADD", "{t}one", 1) == 1
        assert say("SET", "{t}b", b"x" * (8 * MB)) == "OK"
        assert say("ZDIFFSTORE", "{t}d", 100_001, "{t}s", *["{t}one"] * 100_000) == 199_999
        assert say("SDIFFSTORE", "{t}d", "{t}s", *["{t}none"] * 100_000) == 200_000
        assert say("BITOP", "AND", "{t}d", "{t}b", *["{t}none"] * 100_000) == 8 * MB


@case(timeout=90, full_only=True, alone=True)
def reply_larger_than_a_frame():
    """To a read that comes behind its client's own write: an error, and the leader lives."""
    with ReplicatedCluster(1, 1, "--deadline", "20s") as cluster, cluster.proxy.redis(socket_timeout=60) as client:
        client.set("{b}v", b"x" * (16 * MB - 100))
        for _ in range(3):
            with client.pipeline(transaction=False) as pipe:
                pipe.set("{b}x", 1).mget(*["{b}v"] * 45)
                replies = pipe.execute(raise_on_error=False)
            assert replies[0] is True and "ask for less" in str(replies[1]), str(replies)[:300]
        assert cluster.servers["a1"].alive()


@case(timeout=90, alone=True)
def many_small_keys_are_evicted_in_time():
    """By the log, so that all replicas lose the same; and as fast as they come."""
    flags = ["--max-memory", "16mb", "--eviction", "lru"]
    with ReplicatedCluster(1, flags=flags) as cluster, cluster.proxy.redis() as client:
        with Counting(cluster.proxy, clients=1) as load:
            for turn in range(60):
                client.mset({f"key:{turn}:{number}": number for number in range(10_000)})
            note(f"slowest three requests of another client: {load.slowest:.2f} s")
        eventually(lambda: int(client.info("memory")["used_memory"]) < 20 * MB, "the memory is back within its bound")


@case(timeout=90, alone=True)
def a_follower_above_its_bound_sends_writes_on():
    """It makes no room by itself: the bound is lowered at one replica after the other, and the leader comes last."""
    flags = ["--max-memory", "64mb", "--eviction", "lru"]
    with ReplicatedCluster(flags=flags) as cluster:
        with cluster.proxy.redis() as client:
            for number in range(40):
                client.set(f"key:{number}", b"x" * MB)
        follower = cluster.followers()[0]
        follower.stop()
        follower.command[follower.command.index("64mb")] = "16mb"
        follower.start()
        cluster.wait_whole()
        with follower.redis(socket_timeout=20) as client:
            assert int(client.info("memory")["used_memory"]) > 32 * MB
            assert client.set("another", "value")


@case(timeout=120, alone=True)
def long_commands_cost_no_leader_the_office():
    """Whichever replicas execute them: the others are told to wait."""
    with ReplicatedCluster(3, 1, "--deadline", "30s") as cluster, cluster.proxy.redis(socket_timeout=30) as client:
        for first in range(0, 270_000, 5000):
            client.sadd("{s}members", *range(first, first + 5000))
        cluster.wait_whole()

        def terms():
            return [replica["term"] for replica in cluster.status()["shards"][0]["replicas"]]

        before = terms()
        slowest = 0.0
        for command in (
            ("SORT", "{s}members", "LIMIT", 0, 1),
            ("ZUNIONSTORE", "{s}scores", 1, "{s}members"),
            ("SUNIONSTORE", "{s}copy", "{s}members"),
            ("SORT", "{s}members", "STORE", "{s}sorted"),
            ("SADD", "{s}many", *range(100_000)),
        ):
            since = time.monotonic()
            client.execute_command(*command)
            slowest = max(slowest, time.monotonic() - since)
            assert client.set("{s}other", 1)
        note(f"the slowest command took {slowest:.2f} s")
        assert terms() == before
