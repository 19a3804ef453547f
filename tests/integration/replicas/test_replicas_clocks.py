"""Wall clocks that jump: keys live as long as they should, and whoever is wrong does not lead."""

from harness.case import case, note
from harness.clocks import Clocks
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

HOUR = 3600


@case(timeout=90, variants={"ahead": HOUR, "behind": -HOUR})
def leaders_clock_jumps(seconds):
    clocks = Clocks("a1", "a2", "a3")
    with ReplicatedCluster(env=clocks.env()) as cluster:
        with Counting(cluster.proxy) as load, cluster.proxy.redis() as client:
            leader = cluster.leader()
            client.set("before", "x", px=60_000)
            mark = leader.log_size()
            clocks.shift(leader.name, seconds)
            client.set("after", "x", px=60_000)
            eventually(lambda: cluster.leader() is not leader, "one whose clock is right leads")
            note(leader.wait_log("this machine's clock is", mark).split(" ", 1)[1])
            load.flows()
            client.set("later", "x", px=60_000)
            for key in ("before", "after", "later"):
                left = client.pttl(key)
                assert 30_000 < left <= 60_000, f"{key} has {left} ms left"
            clocks.shift(leader.name, 0)
            leader.wait_log("agrees", mark)
            # Then it may lead again.
            moved = cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", cluster.address(leader.name), who="admin")
            assert moved.stdout == "OK\n", moved
            eventually(lambda: cluster.leader() is leader, "it leads again")
            load.flows()
        load.check(cluster.proxy)


@case(timeout=90)
def only_heir_has_a_wrong_clock():
    """The leader is listed no more, and serves nobody. The one that is left takes no office from it, but has to lead."""
    clocks = Clocks("a1", "a2", "a3")
    with ReplicatedCluster(env=clocks.env()) as cluster:
        leader, successor = cluster.leader(), cluster.followers()[0]
        mark = successor.log_size()
        clocks.shift(successor.name, HOUR)
        successor.wait_log("this machine's clock is", mark)
        cluster.write(cluster.entries(successor.name))
        leader.wait_log("this server is no longer in servers.json")
        with cluster.proxy.redis() as client:
            eventually(lambda: client.incr("n"), "it leads", 15)


@case(timeout=90)
def clock_that_was_wrong_at_the_start():
    """Nothing that it has shown holds the shard's time once it is right, and that replica leads."""
    clocks = Clocks("a1", "a2", "a3")
    with ReplicatedCluster(env=clocks.env()) as cluster, cluster.proxy.redis() as client:
        successor = cluster.followers()[0]
        client.set("before", "x", px=600_000)
        successor.stop()
        mark = successor.log_size()
        clocks.shift(successor.name, HOUR)
        successor.start()
        successor.wait_log("this machine's clock is", mark)
        clocks.shift(successor.name, 0)
        successor.wait_log("agrees", mark)
        cluster.wait_whole()
        moved = cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", cluster.address(successor.name), who="admin")
        assert moved.stdout == "OK\n", moved
        eventually(lambda: cluster.leader() is successor, "it leads")
        client.set("after", "x", px=600_000)
        for key in ("before", "after"):
            left = client.pttl(key)
            assert 500_000 < left <= 600_000, f"{key} has {left} ms left"


@case(slow=True)
def transfer_to_a_wrong_clock_is_given_up():
    clocks = Clocks("a1", "a2", "a3")
    with ReplicatedCluster(env=clocks.env()) as cluster, cluster.proxy.redis() as client:
        leader, successor = cluster.leader(), cluster.followers()[0]
        clocks.shift(successor.name, HOUR)
        successor.wait_log("this replica will lead only if no other can")
        mark = leader.log_size()
        cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", cluster.address(successor.name), who="admin")
        leader.wait_log("has not taken over the leadership", mark)
        assert client.incr("n") == 1
