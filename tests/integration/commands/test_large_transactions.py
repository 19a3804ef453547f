"""Commands across shards on large values."""

import time
from concurrent.futures import ThreadPoolExecutor

from harness.case import FULL, case, expect_limit, note
from harness.cluster import Cluster, keys_of
from harness.replicas import SLOWER, ReplicatedCluster
from harness.wait import eventually


def cpu_of(cluster, action):
    before = sum(server.cpu_seconds() for server in cluster.servers.values())
    result = action()
    return sum(server.cpu_seconds() for server in cluster.servers.values()) - before, result


def build_ranking(client, key, members):
    for first in range(0, members, 1000):
        assert client.command("ZADD", key, *(word for i in range(first, first + 1000) for word in (i * 7919 % 100003, f"p:{i:06}"))) == 1000


@case(slow=True, timeout=300)
def a_ranking_is_renamed_for_a_few_times_its_cost():
    members = 600_000 if FULL else 100_000
    with ReplicatedCluster(3 if FULL else 1, 2) as cluster, cluster.proxy.connect() as client, cluster.proxy.connect() as reader:
        (fresh, other), (ranking, _) = (keys_of(cluster.owners(), cluster.leader(shard).name, 2) for shard in "ab")
        for connection in (client, reader):
            connection.settimeout(60 * SLOWER)
        for old_members in (0, members):
            building, _ = cpu_of(cluster, lambda: build_ranking(client, fresh, members))
            began, longest = time.monotonic(), 0
            with ThreadPoolExecutor(1) as pool:
                running = pool.submit(cpu_of, cluster, lambda: client.command("RENAME", fresh, ranking))
                while not running.done():
                    sent = time.monotonic()
                    assert reader.command("GET", other) is None
                    longest = max(longest, time.monotonic() - sent)
                    time.sleep(0.02)
            renaming, reply = running.result()
            assert [reply, client.command("EXISTS", fresh), client.command("ZCARD", ranking)] == ["OK", 0, members], reply
            note(f"over {old_members} members: {time.monotonic() - began:.2f} s; CPU {renaming:.2f} s, building {building:.2f} s; longest GET {longest:.2f} s")
            expect_limit(renaming < 4 * building, (renaming, building))


@case(slow=True)
def a_value_that_is_replaced_is_not_copied():
    with Cluster(2, dataserver_flags=("--buffer-memory", "32mb")) as cluster, cluster.proxy.connect() as client:
        (source, none), (target, _) = (keys_of(cluster.owners(), shard, 2) for shard in "ab")

        def fill():
            client.command("DEL", source, target)
            client.command("SADD", source, "member")
            for _ in range(20):
                client.command("RPUSH", target, b"x" * 1_000_000)

        fill()
        assert "copies at most 17 MB of them with this --buffer-memory" in str(client.command("SUNIONSTORE", target, source, target))
        assert [client.command(name, source, target) for name in ("RENAMENX", "COPY")] == [0, 0]
        assert str(client.command("RENAME", none, target)) == "ERR no such key"
        assert str(client.command("ZRANGESTORE", target, source, 0, -1)).startswith("WRONGTYPE")
        assert client.command("LLEN", target) == 20
        for command, kind in ((("RENAME", source, target), "set"), (("COPY", source, target, "REPLACE"), "set"),
                              (("ZUNIONSTORE", target, 1, source), "zset"), (("SINTERSTORE", target, source, none), "none")):
            fill()
            assert client.command(*command) in ("OK", 0, 1) and client.command("TYPE", target) == kind, command


@case()
def a_script_sees_the_whole_value_that_is_replaced_after_it():
    with Cluster(2) as cluster, cluster.proxy.connect() as client:
        (source, kept), (target, _) = (keys_of(cluster.owners(), shard, 2) for shard in "ab")
        client.command("SET", source, "new")
        client.command("RPUSH", target, *[b"x" * 100_000] * 10)
        client.command("MULTI")
        client.command("EVAL", "return redis.call('RENAME', ARGV[1], KEYS[1])", 2, kept, source, target)
        client.command("RENAME", source, target)
        assert client.command("EXEC") == ["OK", "OK"]
        assert [client.command("LLEN", kept), client.command("GET", target)] == [10, b"new"]


@case(slow=True)
def a_decided_part_is_taken_with_less_buffer_memory():
    script = "redis.log(redis.LOG_WARNING, 'deciding') for i = 1, ARGV[1] do end return redis.call('SET', KEYS[2], string.rep(string.rep('x', 1e4), 1200))"
    with ReplicatedCluster(1, 2, flags=("--max-memory", "0")) as cluster, cluster.proxy.connect() as client:
        home, other = cluster["a1"], cluster["b1"]
        keys = [keys_of(cluster.owners(), server.name, 1)[0] for server in (home, other)]
        # The shard must die while the script runs, and that must take less than a second.
        for steps in (20e6, 5e6, 60e6, 1e6, 20e6):
            eventually(lambda: client.command("DEL", keys[1]) in (0, 1), "the slot is open", 20)
            since = home.log_size()
            client.send_command("EVAL", script, 2, *keys, int(steps))
            home.wait_log("deciding", since)
            other.kill()
            if (reply := str(client.reply())).startswith("UNCERTAIN"):
                break
            other.start()
        assert reply.startswith("UNCERTAIN the transaction is committed"), reply
        home.wait_log("a step of a transaction has failed at shard 'b': ")
        with home.connect("admin") as admin:
            eventually(lambda: b"a committed transaction waits for shard 'b': " in admin.command("INFO", "ringhold"), "the wait names the error")
        waiting = home.cpu_seconds()
        time.sleep(1)
        expect_limit(home.cpu_seconds() - waiting < 0.2 * SLOWER, "the home does not back off")
        home.kill()
        for server in (home, other):
            server.command += ["--buffer-memory", "8mb"]
            server.start()
        eventually(lambda: client.command("STRLEN", keys[1]) == 12_000_000, "the part is executed", 20)
