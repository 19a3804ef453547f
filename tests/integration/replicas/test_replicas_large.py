"""Values as large as a server takes, and a replica that has to be given everything at once."""

import hashlib

import redis
from harness.case import case, note
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

LARGE = 4_000_000


def digest(data):
    return hashlib.blake2b(data).hexdigest()


@case(timeout=180)
def large_value_does_not_unseat_the_leader():
    """It is on its way to the disks and to the followers for a while: heartbeats must not wait behind it."""
    with ReplicatedCluster(3, 1, "--deadline", "20s") as cluster:
        leader, value = cluster.leader(), bytes(range(256)) * (LARGE // 256)
        with Counting(cluster.proxy, clients=2) as load, cluster.proxy.redis(socket_timeout=90, decode_responses=False) as client:
            assert client.set("large", value)
            note(f"longest pause of the others: {load.slowest:.2f} s")
            load.flows(30)
            elected = sum(server.log().count("this server leads shard") for server in cluster.servers.values())
            assert elected == 1 and cluster.leader() is leader, f"{elected} elections"
            cluster.wait_whole(60)
            leader.kill()
            load.flows(30)
            assert digest(client.get("large")) == digest(value)
        load.check(cluster.proxy)


@case(timeout=60, slow=True)
def larger_value_is_refused():
    """By the shard, and by a data server already as it arrives, as Redis does; the shard does not notice."""
    with ReplicatedCluster(flags=("--value-bytes-max", "1mb")) as cluster:
        for node, reason in ((cluster.proxy, "exceeds maximum"), (cluster.leader(), "invalid bulk length")):
            with node.redis() as client:
                try:
                    client.set("larger", "x" * (2 << 20))
                except redis.ResponseError as error:
                    assert reason in str(error), error
                else:
                    raise AssertionError("it was taken")
                assert client.get("larger") is None
                assert client.set("small", "v")


@case(timeout=120)
def leader_dies_while_another_replica_is_filled():
    """What the new one was being sent comes from whoever leads next."""
    # There is no majority until the killed leader has read its log again and may vote, which can take more than the usual deadline.
    with ReplicatedCluster(3, 1, "--deadline", "10s") as cluster:
        value = "x" * 100_000
        with cluster.proxy.redis() as client:
            for turn in range(50):
                client.mset({f"large:{turn}:{number}": f"{turn}{value}" for number in range(10)})
        cluster.wait_whole()
        with Counting(cluster.proxy) as load:
            wiped, _ = cluster.followers()
            wiped.kill()
            cluster.wipe(wiped.name)
            leader = cluster.start_anew(wiped)
            leader.kill()
            leader.start()
            cluster.wait_whole(60)
            load.flows()
        load.check(cluster.proxy)
        # The filled one has to lead, to be asked for all of it.
        for _ in range(10):
            if cluster.leader() is wiped:
                break
            leader = cluster.leader()
            leader.stop()
            eventually(lambda old=leader: cluster.leader() is not old, "another one leads")
            leader.start()
            cluster.wait_whole()
        with wiped.redis() as client:
            assert client.dbsize() >= 500
            for turn in range(50):
                assert client.mget([f"large:{turn}:{number}" for number in range(10)]) == [f"{turn}{value}"] * 10
