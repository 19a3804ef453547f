"""Pipelines whose commands depend on each other: they cost few commits, and keep their order through failovers."""

import hashlib
import threading

from harness.case import case, expect_limit, note
from harness.cluster import Cluster
from harness.replicas import ROUNDS, ReplicatedCluster
from harness.resp import encode
from harness.scraping import scrape
from harness.wait import eventually

PAIRS = 50
SCRIPT = "return redis.call('INCR', KEYS[1])"
# The database, and two commands for the pair of that number.
MIXES = {
    "GET and EXPIRE": (0, lambda i: [("GET", f"k{i}"), ("EXPIRE", f"k{i}", 100)]),
    "GET and INCR of one key": (0, lambda i: [("GET", "n"), ("INCR", "n")]),
    "SET and PUBLISH": (0, lambda i: [("SET", f"k{i}", i), ("PUBLISH", "news", i)]),
    "MGET and SET": (0, lambda i: [("MGET", f"k{i}", f"k{i + 1}"), ("SET", f"k{i}", i)]),
    "GET and SET of other keys": (1, lambda i: [("GET", f"k{i}"), ("SET", f"other{i}", i)]),
    "SET and GET of other keys": (1, lambda i: [("SET", f"other{i}", i), ("GET", f"k{i}")]),
    "a script and GET": (1, lambda i: [("EVAL", SCRIPT, 1, f"n{i}"), ("GET", f"k{i}")]),
    "a read-only script and SET": (1, lambda i: [("EVAL_RO", "return redis.call('GET', KEYS[1])", 1, "k"), ("SET", "k", i)]),
}


def exchange(connection, commands):
    connection.send(b"".join(encode(*command) for command in commands))
    return [connection.reply() for _ in commands]


def log_syncs(server):
    return scrape(server).value("ringhold_replica_log_syncs_total")


@case(timeout=90, variants={"through_a_proxy": False, "at_the_leader": True})
def cost_few_commits(is_direct):
    with ReplicatedCluster() as cluster:
        leader = cluster.leader()
        for name, (database, pair) in MIXES.items():
            commands = [command for i in range(PAIRS) for command in pair(i)]
            with (leader if is_direct else cluster.proxy).connect() as connection:
                assert connection.command("SELECT", database) == "OK"
                exchange(connection, [("SET", f"k{i}", i) for i in range(PAIRS)])  # an EXPIRE of a missing key takes no commit

                def commits():
                    before = log_syncs(leader)
                    replies = exchange(connection, commands)
                    assert not [reply for reply in replies if isinstance(reply, Exception)], (name, replies)
                    return log_syncs(leader) - before

                # A new connection begins with short bursts, and a busy machine may cut a pipeline in two.
                fewest = min(commits() for _ in range(10))
                note(f"{name}: {fewest}")
                expect_limit(1 <= fewest <= 2, f"{name}: {fewest} commits")


@case(timeout=60)
def writes_around_reads_take_one_commit():
    """This is the form of ioredis's automatic pipelines. The proxy learns it from the first one."""
    commands = [*[("EVAL", SCRIPT, 1, "n")] * 5, *[("GET", "n")] * 5, *[("INCR", "n")] * 5]
    with ReplicatedCluster(1, 1) as cluster, cluster.proxy.connect() as connection:
        assert connection.command("SELECT", 1) == "OK"
        leader, commits = cluster.leader(), []
        for start in range(0, 200, 10):
            before = log_syncs(leader)
            assert exchange(connection, commands) == [*range(start + 1, start + 6), *[b"%d" % (start + 5)] * 5, *range(start + 6, start + 11)]
            commits.append(log_syncs(leader) - before)
        expect_limit(commits.count(1) >= 10, commits)


@case(timeout=60, variants={"read": "EXISTS", "write_that_changes_nothing": "DEL"})
def keep_their_order_across_the_keys_of_one_shard(look):
    """Each of two clients sets its own key and then looks at the other's. At least one of them must find it."""
    with ReplicatedCluster(1, 1) as cluster:
        for node, database in ((cluster.proxy, 1), (cluster.proxy, 0), (cluster.leader(), 2)):
            with node.connect() as one, node.connect() as other:
                assert [client.command("SELECT", database) for client in (one, other)] == ["OK", "OK"]
                for i in range(100):
                    one.send(encode("SET", f"one{i}", 1) + encode(look, f"other{i}"))
                    other.send(encode("SET", f"other{i}", 1) + encode(look, f"one{i}"))
                    assert (one.reply(), other.reply()) == ("OK", "OK")
                    assert one.reply() + other.reply() > 0, (database, i)


@case()
def get_their_replies_in_one_write():
    """Each write is a TLS record of its own, and recv() returns one record."""
    pipelines = {
        b"+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n": [("MULTI",), ("SET", "k", 1), ("EXEC",)],
        b"+PONG\r\n" + b"$-1\r\n" * 6: [("PING",), *[("GET", f"missing{i}") for i in range(6)]],
    }
    with Cluster(3) as cluster, cluster.proxy.connect() as connection:

        def writes(commands, expected):
            connection.send(b"".join(encode(*command) for command in commands))
            records = []
            while len(b"".join(records)) < len(expected):
                records.append(connection.socket.recv(65536))
                assert records[-1], "the connection was closed"
            assert b"".join(records) == expected
            return len(records)

        for expected, commands in pipelines.items():
            # On a busy machine, a shard may need longer than the first replies wait.
            eventually(lambda: writes(commands, expected) == 1, f"one write for {commands[0][0]} and what follows")


def read_and_write(node, size, stopping, problems, rounds):
    """Each GET must show exactly the SET before it. Every seventh value has `size` bytes."""

    def value(number):
        return (b"%d" % number).ljust(size if number % 7 == 0 else 0)

    key, number = f"key{size}", 1
    try:
        with node.connect(timeout=30) as connection:
            assert connection.command("SET", key, value(number)) == "OK"
            while not stopping.is_set():
                numbers = range(number, number + PAIRS)
                replies = exchange(connection, [command for one in numbers for command in (("GET", key), ("SET", key, value(one + 1)))])
                wrong = [(one, str(got)[:80]) for one, got in zip(numbers, replies[::2]) if got != value(one)]
                assert not wrong and replies[1::2] == ["OK"] * PAIRS, (wrong[:3], set(map(str, replies[1::2])))
                number += PAIRS
                rounds[size] += 1
    except Exception as error:
        problems.append(repr(error))


@case(timeout=240)
def no_read_sees_a_later_write_in_a_failover():
    """With replies that are kept, and with some that are too large for that."""
    with ReplicatedCluster(3, 1, "--deadline", "10s") as cluster:
        stopping, problems, rounds = threading.Event(), [], {10: 0, 20_000: 0, 100_000: 0}
        threads = [threading.Thread(target=read_and_write, args=(cluster.proxy, size, stopping, problems, rounds)) for size in rounds]

        def all_go_on():
            before = dict(rounds)
            eventually(lambda: problems or all(rounds[size] > before[size] + 1 for size in rounds), "every client gets its replies", 30)
            assert not problems, problems

        for thread in threads:
            thread.start()
        try:
            for _ in range(ROUNDS):
                all_go_on()
                leader = cluster.leader()
                leader.kill()
                all_go_on()
                leader.start()
                cluster.wait_whole(lag_max=200)
        finally:
            stopping.set()
            for thread in threads:
                thread.join(60)
        assert not problems, problems


@case(timeout=60)
def a_client_that_leaves_loses_no_held_write():
    with ReplicatedCluster() as cluster, cluster.proxy.connect() as other:
        assert other.command("SET", "large", "x" * 100_000) == "OK"
        with cluster.proxy.connect() as connection:
            exchange(connection, [("EXISTS", "n")] * 200)
            step = [("GET", "n"), ("INCR", "n"), ("PUBLISH", "news", "n"), ("GET", "large"), ("APPEND", "large", "y")]
            connection.send(b"".join(encode(*command) for command in [("CLIENT", "REPLY", "OFF"), *step * 10]))
        eventually(lambda: other.command("STRLEN", "large") == 100_010, "all its writes are executed")
        assert other.command("GET", "n") == b"10"


@case(timeout=60)
def a_script_is_unknown_until_its_place_in_the_pipeline():
    with ReplicatedCluster() as cluster, cluster.proxy.connect() as connection:
        name = hashlib.sha1(SCRIPT.encode()).hexdigest()
        replies = exchange(connection, [("GET", "n"), ("EVALSHA", name, 1, "n"), ("EVAL", SCRIPT, 1, "n")])
        assert str(replies[1]).startswith("NOSCRIPT") and replies[2] == 1, replies


@case(timeout=60)
def messages_of_one_client_keep_their_order():
    with ReplicatedCluster() as cluster, cluster.proxy.connect() as listener, cluster.proxy.connect() as connection:
        listener.command("SUBSCRIBE", "news")
        exchange(connection, [("EXISTS", "k")] * 200)
        for turn in range(10):
            script = ("EVAL", "return redis.call('PUBLISH', 'news', ARGV[1])", 1, "k", "second")
            exchange(connection, [("SET", "k", turn), ("PUBLISH", "news", "first"), script])
            assert [listener.reply()[2] for _ in range(2)] == [b"first", b"second"]
