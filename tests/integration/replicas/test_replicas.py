"""Replicas that are killed, that stand still, that are restarted: who asks through the proxy notices a pause at most."""

import statistics
import time

from harness.case import case, expect_limit, note
from harness.replicas import ROUNDS, SLOWER, Counting, ReplicatedCluster
from harness.resp import encode
from harness.wait import eventually


@case(timeout=60 + 15 * ROUNDS)
def leader_killed_again_and_again_under_load():
    """No error, no write lost or done twice; and writes flow again within a second."""
    with ReplicatedCluster() as cluster:
        pauses = []
        with Counting(cluster.proxy) as load:
            for _ in range(ROUNDS):
                leader = cluster.leader()
                leader.kill()
                pauses.append(load.flows())
                leader.start()
                cluster.wait_whole()
        load.check(cluster.proxy)
        cluster.wait_whole(lag_max=0)
        note(f"{load.writes} writes; pauses of {min(pauses):.2f} to {max(pauses):.2f} s")
        expect_limit(statistics.median(pauses) < 1.0 * SLOWER, f"writes flowed again after {pauses} s")


@case(timeout=60 + 15 * ROUNDS, slow=True)
def pipelines_keep_their_order():
    """Of many commands on their way when the leader dies, some have taken effect: none is left out, repeated or overtaken."""
    with ReplicatedCluster() as cluster, cluster.proxy.connect(timeout=15) as connection:
        length, batch = 0, 3000
        for _ in range(ROUNDS):
            leader = cluster.leader()
            sent = range(length, length + batch)
            connection.send(b"".join(encode("RPUSH", "list", number) for number in sent))
            replies = [connection.reply()]
            leader.kill()
            replies += [connection.reply() for _ in range(batch - 1)]
            wrong = [(number, reply) for number, reply in zip(sent, replies, strict=True) if reply != number + 1]
            assert not wrong, f"{len(wrong)} wrong replies, the first: {wrong[:5]}"
            length += batch
            leader.start()
            cluster.wait_whole()
        assert connection.command("LRANGE", "list", 0, -1) == [b"%d" % number for number in range(length)]


@case(timeout=60 + 15 * ROUNDS)
def all_killed_at_once_under_load():
    """What was acknowledged is on disk: there are errors while nobody lives, but nothing that was promised is missing."""
    with ReplicatedCluster() as cluster:
        with Counting(cluster.proxy, may_fail=True) as load:
            for turn in range(ROUNDS):
                load.flows()
                for server in cluster.servers.values():
                    server.pause()  # so that none of them outlives another
                for server in cluster.servers.values():
                    server.kill()
                if turn == 1:
                    # Longer than the proxy waits: its clients are told that they cannot know.
                    eventually(lambda: len(load.errors) >= len(load.clients), "the proxy gives up")
                for server in cluster.servers.values():
                    server.start(wait=False)
                for server in cluster.servers.values():
                    server.wait_ready()
                cluster.wait_whole()
                load.flows()
        load.check(cluster.proxy)
        cluster.wait_whole(lag_max=0)
        note(f"{load.writes} writes; {len(load.errors)} errors meanwhile {load.errors[:1]}")


@case(timeout=60 + 20 * ROUNDS, slow=True)
def leader_stands_still():
    """It wakes up and believes that it leads: it must neither answer from what it had, nor write."""
    with ReplicatedCluster() as cluster:
        with Counting(cluster.proxy) as load:
            for turn in range(min(ROUNDS, 5)):
                leader = cluster.leader()
                with leader.connect() as before:
                    assert before.command("SET", "{still}", turn) == "OK"
                    leader.pause()
                    paused = time.monotonic()
                    load.flows()
                    with cluster.proxy.connect() as connection:
                        assert connection.command("SET", "{still}", f"{turn} and more") == "OK"
                    # The request lies there when it wakes up, longer than any lease has lasted.
                    before.send(b"*2\r\n$3\r\nGET\r\n$7\r\n{still}\r\n")
                    load.stopping.wait(max(0.0, paused + 3 - time.monotonic()))
                    leader.resume()
                    reply = before.reply()
                    assert reply == f"{turn} and more".encode(), f"a stale read, or none: {reply}"
                load.flows()
                cluster.wait_whole()
        load.check(cluster.proxy)
        cluster.wait_whole(lag_max=0)


@case(timeout=60 + 20 * ROUNDS)
def every_replica_restarted_under_load():
    """A rolling restart, as for an upgrade: SIGTERM hands over first, and nobody gets an error."""
    with ReplicatedCluster() as cluster:
        pauses = []
        with Counting(cluster.proxy) as load:
            for _ in range(max(1, ROUNDS // 3)):
                for server in cluster.servers.values():
                    server.stop()
                    pauses.append(load.flows())
                    server.start()
                    cluster.wait_whole()
        load.check(cluster.proxy)
        cluster.wait_whole(lag_max=0)
        note(f"{load.writes} writes; pauses of at most {max(pauses):.2f} s after a replica had ended")
