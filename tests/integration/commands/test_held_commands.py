"""Commands that are held behind earlier ones of their pipeline: each is answered, and a push follows the writes before it."""

import contextlib
import itertools
import time

from harness.case import case, expect_limit, note
from harness.cluster import Cluster, keys_of
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.scraping import scrape
from harness.wait import eventually, holds_for


def exchange(connection, commands):
    connection.send(b"".join(encode(*command) for command in commands))
    return [connection.reply() for _ in commands]


def keys_at_a_and_b(cluster, count=1):
    owners = [owner[0] for owner in cluster.owners()]
    return keys_of(owners, "a", count), keys_of(owners, "b", count)


@contextlib.contextmanager
def shard_b_down():
    """Gives the cluster, a key of the shard that is up, and a key of the shard that has been down for a whole deadline."""
    with ReplicatedCluster(1, 2, "--deadline", "500ms") as cluster:
        (up,), (down,) = keys_at_a_and_b(cluster)
        cluster["b1"].kill()
        with cluster.proxy.connect() as client:
            eventually(lambda: "is unreachable" in str(client.command("GET", down)), "commands fail at once")
        yield cluster, up, down
        cluster["b1"].start()


@case(slow=True)
def every_short_pipeline_is_answered_while_a_shard_is_down():
    with shard_b_down() as (cluster, up, down):
        phrases = [[("GET", down)], [("SET", down, 1)], [("PUBLISH", up, "news")], [("LPUSH", up, "job")], [("DBSIZE",)],
                   [("MULTI",), ("INCR", down), ("LLEN", up), ("EXEC",)]]
        with cluster.proxy.connect() as client:
            for pipeline in itertools.product(phrases, repeat=3):
                commands = [command for phrase in pipeline for command in phrase]
                for command, reply in zip(commands, exchange(client, commands)):
                    if command[0] in ("PUBLISH", "LPUSH"):
                        assert isinstance(reply, int), (commands, reply)
                    elif command[0] in ("GET", "SET", "DBSIZE", "EXEC"):
                        assert str(reply).startswith("CLUSTERDOWN"), (commands, reply)
        with cluster.proxy.connect() as leaver:
            leaver.send(encode("DBSIZE") + encode("SET", down, 1) + encode("PUBLISH", up, "news"))
        with cluster.proxy.connect() as client:
            eventually(lambda: b"connected_clients:1\r" in client.command("INFO", "clients"), "closed connections are released")


@case()
def a_new_connection_has_several_transactions_in_flight():
    """The replies OK and QUEUED need no room for a large reply. With only two transactions taken at a time, each would wait for a deadline."""
    with ReplicatedCluster(1, 2, "--deadline", "500ms") as cluster, cluster.proxy.connect() as client:
        _, down = keys_at_a_and_b(cluster, 7)
        cluster["b1"].pause()
        commands = [command for key in down for command in (("MULTI",), ("INCR", key), ("EXEC",))]
        client.send(b"".join(encode(*command) for command in commands))
        sent = time.monotonic()
        replies = [client.reply() for _ in commands[:3]]
        first_failure = time.monotonic()
        replies += [client.reply() for _ in commands[3:]]
        seconds = time.monotonic() - first_failure
        cluster["b1"].resume()
        assert all(isinstance(reply, ReplyError) for reply in replies[2::3]), replies
        # The deadline is 2 s longer if the server has just reported that it is busy with starting.
        expect_limit(first_failure - sent < 2.95, f"the first transaction timed out after {first_failure - sent:.2f} s")
        expect_limit(seconds < 0.45, f"the last transaction timed out {seconds:.2f} s after the first")


@case()
def a_question_about_one_channel_or_key_needs_only_its_shard():
    with shard_b_down() as (cluster, up, down), cluster.proxy.connect() as client, cluster.proxy.connect() as listener:
        name = up.encode()
        assert listener.command("SUBSCRIBE", up)[2] == listener.command("SSUBSCRIBE", up)[2] == 1
        assert client.command("SET", up, 1) == "OK"
        assert client.command("PUBSUB", "NUMSUB", up) == client.command("PUBSUB", "SHARDNUMSUB", up) == [name, 1]
        assert client.command("PUBSUB", "CHANNELS", up) == client.command("PUBSUB", "SHARDCHANNELS", up) == client.command("KEYS", up) == [name]
        for command in ("PUBSUB", "NUMSUB", up, down), ("KEYS", up + "*"):
            assert str(client.command(*command)).startswith("CLUSTERDOWN"), command


@case(variants={"through_a_proxy": False, "at_the_server_of_the_queue": True})
def a_push_waits_for_the_payload(is_direct):
    with Cluster(2) as cluster:
        (queue, stream, other), (payload, *_) = keys_at_a_and_b(cluster, 3)
        with (cluster["a"] if is_direct else cluster.proxy).connect() as producer, cluster["a"].connect() as worker:
            assert producer.command("GET", payload) is None
            # A shorter pipeline would keep its whole order.
            commands = [("SET", payload, 1), ("LPUSH", queue, payload), ("XADD", stream, "1-1", "job", payload), *[("SET", other, 1)] * 2]
            cluster["b"].pause()
            try:
                producer.send(b"".join(encode(*command) for command in commands))
                eventually(lambda: worker.command("EXISTS", other) == 1, "a later write passes the pushes")
                holds_for(lambda: worker.command("EXISTS", queue) + worker.command("EXISTS", stream) == 0, "the pushes wait", 0.1)
            finally:
                cluster["b"].resume()
            assert [producer.reply() for _ in commands] == ["OK", 1, b"1-1", "OK", "OK"]


@case(slow=True, variants={"through_a_proxy": False, "at_a_leader": True})
def payloads_and_pushes_cost_few_commits(is_direct):
    mixes = {
        "SET and LPUSH": lambda i: [("SET", f"payload{i}", i), ("LPUSH", "jobs", i)],
        "SET, LPUSH and LTRIM": lambda i: [("SET", f"payload{i}", i), ("LPUSH", f"feed{i}", i), ("LTRIM", f"feed{i}", 0, 9)],
        "LPUSH and INCR of one tag": lambda i: [("LPUSH", "{user}list", i), ("INCR", "{user}count")],
        "DEL, RPUSH and EXPIRE": lambda i: [("DEL", f"list{i}"), ("RPUSH", f"list{i}", i), ("EXPIRE", f"list{i}", 100)],
    }
    with ReplicatedCluster(1, 2) as cluster, (cluster["a1"] if is_direct else cluster.proxy).connect() as client:

        def syncs():
            return [scrape(server).value("ringhold_replica_log_syncs_total") for server in cluster.servers.values()]

        def commits(commands):
            before = syncs()
            replies = exchange(client, commands)
            assert not [reply for reply in replies if isinstance(reply, ReplyError)], replies
            return max(after - earlier for after, earlier in zip(syncs(), before))

        for name, phrase in mixes.items():
            # A new connection begins with short bursts, and a busy machine may cut a pipeline in two.
            fewest = min(commits([command for i in range(50) for command in phrase(i)]) for _ in range(10))
            note(f"{name}: {fewest}")
            # A data server first commits the writes that it has executed by itself.
            expect_limit(fewest <= (3 if is_direct else 2), f"{name}: {fewest} commits")
