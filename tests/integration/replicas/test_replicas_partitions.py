"""Networks that lose what they should carry, silently, one way or both, between some of the replicas and the proxy."""

import time

from harness.case import FULL, case, expect_limit, note
from harness.namespaces import NamedCluster, ScatteredCluster
from harness.replicas import Counting

# Longer than a lease, and than an election.
CUT_SECONDS = 3


def cut_off(leader, others):
    return [(leader, other) for other in (*others, "proxy")] + [(other, leader) for other in (*others, "proxy")]


def mute(leader, others):
    return [(leader, other) for other in (*others, "proxy")]


def deaf(leader, others):
    return [(other, leader) for other in (*others, "proxy")]


def without_its_followers(leader, others):
    """The proxy still reaches it, and must not wait for it."""
    return [(leader, other) for other in others] + [(other, leader) for other in others]


def cut_off_from_the_proxy(leader, others):
    """It leads on, as all replicas know: commands go by way of one of those."""
    return [(leader, "proxy"), ("proxy", leader)]


def mute_to_its_followers(leader, others):
    """It hears them, and they do not hear it."""
    return [(leader, other) for other in others]


def deaf_to_its_followers(leader, others):
    """They hear it, and it does not hear them: it must not hold them back with heartbeats."""
    return [(other, leader) for other in others]


WAYS = [cut_off, without_its_followers, cut_off_from_the_proxy]
if FULL:
    WAYS += [mute, deaf, mute_to_its_followers, deaf_to_its_followers]


@case(timeout=90, variants={way.__name__: way for way in WAYS})
def leader_is(way):
    """No error, nothing lost or done twice, and no old answer when the network is whole again."""
    with ScatteredCluster() as cluster:
        with Counting(cluster.proxy) as load:
            leader = cluster.leader()
            with cluster.lost(way(leader.name, [server.name for server in cluster.followers()])):
                started = time.monotonic()
                note(f"writes flow again after {load.flows():.2f} s")
                load.stopping.wait(max(0.0, started + CUT_SECONDS - time.monotonic()))
                load.flows()
            load.flows()
            note(f"everything again {cluster.wait_whole():.1f} s after the network was")
            load.flows()
        load.check(cluster.proxy)


@case(timeout=90)
def follower_is_cut_off():
    """When it is back it must not disturb the one that leads."""
    with ScatteredCluster() as cluster:
        with Counting(cluster.proxy) as load:
            leader, (follower, other) = cluster.leader(), cluster.followers()
            with cluster.lost(cut_off(follower.name, [leader.name, other.name])):
                load.stopping.wait(CUT_SECONDS)
                load.flows()
            cluster.wait_whole()
            assert cluster.leader() is leader
        load.check(cluster.proxy)


@case(timeout=120)
def leader_vanishes_with_its_name():
    """As a container does when it ends: whoever looks for it waits for seconds, and nobody may have to wait for those."""
    with NamedCluster() as cluster:
        with Counting(cluster.proxy) as load:
            for _ in range(2):
                leader = cluster.leader()
                with cluster.vanished(leader):
                    note(f"writes flow again after {load.flows():.2f} s")
                    load.stopping.wait(CUT_SECONDS)
                    load.flows()
                leader.start()
                note(f"everything again {cluster.wait_whole():.1f} s after it was back")
                load.flows()
        load.check(cluster.proxy)
        with cluster.vanished(cluster.leader()):
            cluster.proxy.wait_log("cannot be reached", cluster.proxy.log_size())
            started = time.monotonic()
            cluster.proxy.stop()
            expect_limit(time.monotonic() - started < 2, "the proxy's end waits for names")
