"""WAIT: until so many followers have what was written."""

import threading
import time

from harness.case import case, expect_limit
from harness.cluster import Cluster, standalone
from harness.replicas import SLOWER, ReplicatedCluster
from harness.resp import ReplyError
from harness.wait import eventually


def timed(client, *command):
    started = time.monotonic()
    return client.command(*command), time.monotonic() - started


@case(timeout=90)
def followers_are_counted():
    """Of the shard where the fewest have it; by a proxy, a leader and a follower alike."""
    with ReplicatedCluster(3, 2) as cluster:
        cluster.wait_whole()
        slow = cluster.followers("b")[0]
        for node in (cluster.proxy, cluster.leader("a"), cluster.followers("a")[0]):
            with node.connect() as client:
                assert client.command("WAIT", 0, 0) in (0, 1, 2)
                for number in range(20):
                    assert client.command("SET", f"key:{number}", number) == "OK"
                assert client.command("WAIT", 2, 0) == 2
                slow.pause()
                for number in range(20):
                    assert client.command("SET", f"key:{number}", number) == "OK"
                assert timed(client, "WAIT", 1, 0)[0] == 1
                copies, seconds = timed(client, "WAIT", 2, 300)
                assert copies == 1 and seconds >= 0.3, (copies, seconds)
                expect_limit(seconds < 2 * SLOWER, seconds)
                client.send_command("WAIT", 2, 0)
                client.send_command("GET", "key:7")
                time.sleep(0.1)
                slow.resume()
                assert (client.reply(), client.reply()) == (2, b"7")
                copies, seconds = timed(client, "WAIT", 3, 100)
                assert copies == 2 and seconds >= 0.1, (copies, seconds)
                expect_limit(seconds < 2 * SLOWER, seconds)


@case(timeout=90)
def failover_meanwhile():
    """The next leader goes on counting."""
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.connect() as client:
        cluster.wait_whole()
        leader = cluster.leader()
        assert client.command("SET", "key", "value") == "OK"
        client.send_command("WAIT", 3, int(6000 * SLOWER))
        leader.kill()
        assert client.reply() == 1
        client.send_command("WAIT", 2, 0)
        leader.start()
        assert client.reply() == 2


@case(timeout=90)
def shard_leaves_meanwhile():
    """It is removed and stopped before it has answered: the shards that have its keys now are asked."""
    with ReplicatedCluster(3, 2) as cluster, cluster.proxy.connect() as client:
        cluster.wait_whole()
        leaving = [cluster.leader("b"), *cluster.followers("b")]
        leaving.pop().kill()
        for number in range(20):
            assert client.command("SET", f"key:{number}", number) == "OK"
        client.send_command("WAIT", 2, 0)
        cluster.write(cluster.entries("a1", "a2", "a3"))
        eventually(lambda: list(cluster.slots()) == ["a"], "shard b has left", 40 * SLOWER, 0.1)
        for server in leaving:
            server.kill()
        assert client.reply() == 2


@case(timeout=60)
def shard_that_is_down():
    """Nobody has a copy there that counts, and the client's time is over when it says."""
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client:
        cluster.leader("b").kill()
        assert client.command("WAIT", 0, int(300 * SLOWER)) == 0
        copies, seconds = timed(client, "WAIT", 1, 300)
        assert copies == 0, copies
        expect_limit(seconds < 2 * SLOWER, seconds)
        assert client.command("PING") == "PONG"


@case(timeout=60, variants={"dataserver": standalone, "proxy": lambda: Cluster(2)})
def caches_have_no_followers(make):
    with make() as place, getattr(place, "proxy", place).connect() as client:
        assert client.command("SET", "key", "value") == "OK"
        assert client.command("WAIT", 0, 0) == 0
        copies, seconds = timed(client, "WAIT", 1, 100)
        assert copies == 0 and seconds >= 0.1, (copies, seconds)
        expect_limit(seconds < 2 * SLOWER, seconds)
        for command, expected in {
            ("WAIT", "x", 0): "ERR value is not an integer or out of range",
            ("WAIT", 1, "x"): "ERR timeout is not an integer or out of range",
            ("WAIT", 1, -1): "ERR timeout is negative",
            ("WAIT", 1): "ERR wrong number of arguments for 'wait' command",
        }.items():
            reply = client.command(*command)
            assert isinstance(reply, ReplyError) and str(reply) == expected, (command, reply)


@case(timeout=60)
def client_unblock_and_goodbye():
    with ReplicatedCluster(1, 1) as cluster, cluster.proxy.redis("admin") as admin:

        def waiting(count):
            eventually(lambda: admin.info("clients")["blocked_clients"] == count, f"{count} clients wait")

        with cluster.proxy.connect() as client:
            number = client.command("CLIENT", "ID")
            client.send_command("WAIT", 1, 0)
            waiting(1)
            assert admin.client_unblock(number)
            assert client.reply() == 0
            client.send_command("WAIT", 1, 0)
            waiting(1)
        waiting(0)
        # Many at once, whose time is over at the same moment.
        clients = [cluster.proxy.connect() for _ in range(50)]
        for client in clients:
            client.send_command("WAIT", 1, 500)
        replies = []
        threads = [threading.Thread(target=lambda client=client: replies.append(client.reply()), daemon=True) for client in clients]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(10)
        assert replies == [0] * 50
        for client in clients:
            client.close()


@case()
def scripts_and_transactions_count_followers_without_waiting():
    with ReplicatedCluster(2) as cluster, cluster.proxy.connect() as client:
        assert client.command("SET", "k", 1) == "OK"
        for command, reply in ((("WAIT", 5, 0), 1), (("WAITAOF", 1, 5, 0), [1, 1])):
            assert client.command("WAIT", 1, 0) == 1
            assert client.command("EVAL_RO", "return redis.call(unpack(ARGV))", 0, *command) == reply
            assert [client.command(*one) for one in (["MULTI"], ["GET", "k"], command, ["EXEC"])][-1] == [b"1", reply]
