"""Clients that connect to a replica themselves, whichever it is: they need not know who leads."""

import contextlib
import threading
import time

from redis.cluster import ClusterNode, RedisCluster

from harness.case import case, note
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually


@case(timeout=60, variants={"lease": "lease", "quorum": "quorum"}, slow=True)
def followers_read_and_write(reads):
    with ReplicatedCluster(flags=["--reads", reads]) as cluster:
        for number, server in enumerate(cluster.followers()):
            with server.redis() as client:
                assert client.set("k", number) is True
                assert client.incr("n") == number + 1
                assert client.get("k") == str(number)
                with client.pipeline(transaction=False) as pipe:
                    for turn in range(100):
                        pipe.rpush("list", turn).llen("list")
                    assert pipe.execute()[1::2] == list(range(number * 100 + 1, number * 100 + 101))
            with cluster.proxy.redis() as client:
                assert client.get("k") == str(number) and client.llen("list") == (number + 1) * 100


@case(timeout=60, slow=True)
def local_reads_may_be_old():
    """With --reads local nobody is asked whether there is something newer; but what is written comes everywhere."""
    with ReplicatedCluster(flags=["--reads", "local"]) as cluster:
        for turn, server in enumerate(cluster.servers.values()):
            with server.redis() as client:
                client.set("k", turn)
                for other in cluster.servers.values():
                    with other.redis() as reader:
                        eventually(lambda asked=reader, turn=turn: asked.get("k") == str(turn), f"{other.name} has it", 15)


@case(timeout=60, slow=True)
def followers_under_load():
    """Each reply is exact, whoever is asked; and the clients at one of them see the others' writes."""
    with ReplicatedCluster() as cluster:
        first, second = cluster.followers()
        with Counting(first, clients=2, prefix="first") as one, Counting(second, clients=2, prefix="second") as two:
            eventually(lambda: min(one.writes, two.writes) > 200, "both serve")
        one.check(second)
        two.check(cluster.leader())


@case(timeout=90)
def a_follower_outlives_its_leader():
    """Who is connected to a follower keeps the connection, and gets no error either."""
    with ReplicatedCluster() as cluster:
        leader, follower = cluster.leader(), cluster.followers()[0]
        with Counting(follower) as load:
            leader.kill()
            load.flows()
            leader.start()
            cluster.wait_whole()
            load.flows()
        load.check(cluster.proxy)


@case(timeout=60)
def readonly_reads_from_a_follower():
    """As clients of Redis Cluster ask for it: the follower answers by itself, and what it has is at most a little old."""
    with ReplicatedCluster() as cluster:
        with cluster.proxy.redis() as client:
            client.mset({f"key:{number}": number for number in range(100)})
        for server in cluster.followers():
            with server.connect() as connection:
                connection.command("CLUSTER", "MYID")  # such a client is redirected, not served by forwarding
                assert str(connection.command("GET", "key:1")).startswith("MOVED ")
                assert connection.command("READONLY") == "OK"
                eventually(lambda asked=connection: asked.command("GET", "key:99") == b"99", "the follower has it", 15)
                assert [connection.command("GET", f"key:{number}") for number in range(100)] == [b"%d" % n for n in range(100)]
                assert str(connection.command("SET", "key:1", "x")).startswith("MOVED ")
                assert connection.command("READWRITE") == "OK"
                assert str(connection.command("GET", "key:1")).startswith("MOVED ")


@case(timeout=60, slow=True)
def stopped_follower_knows_that_it_is_behind():
    """It may miss the last second, and no more: who asks it for what is older gets that, or is sent to the leader."""
    with ReplicatedCluster() as cluster, cluster.proxy.redis() as client:
        follower = cluster.followers()[0]
        with follower.connect() as connection:
            for command in (("CLUSTER", "MYID"), ("READONLY",)):
                connection.command(*command)
            client.set("k", "old")
            eventually(lambda: connection.command("GET", "k") == b"old", "the follower has it", 15)
            follower.pause()
            client.set("k", "new")
            written = time.monotonic()
            connection.send_command("GET", "k")
            eventually(lambda: time.monotonic() > written + 1.1, "that is no news any more")
            follower.resume()
            reply = connection.reply()
            assert reply == b"new" or str(reply).startswith("MOVED "), reply


@case(timeout=60)
def redis_cli_at_a_follower():
    with ReplicatedCluster() as cluster:
        leader, follower = cluster.leader(), cluster.followers()[0]
        for arguments, expected in ((["SET", "k", "v"], "OK"), (["GET", "k"], "v"), (["-c", "INCR", "n"], "1"), (["GET", "n"], "1")):
            result = follower.redis_cli(*arguments)
            assert (result.returncode, result.stdout.strip()) == (0, expected), (arguments, result.stdout, result.stderr)
        assert leader.redis_cli("GET", "k").stdout.strip() == "v"
        assert follower.ringhold("GET", "k").stdout.strip() == "v"


@case(timeout=90)
def pipelined_writes_keep_their_order():
    """Those of one connection to a replica, beneath which the leader changes again and again."""
    with ReplicatedCluster() as cluster:
        stopping = threading.Event()

        def transfer():
            while not stopping.wait(0.2):
                leader = cluster.leader()
                successor = cluster.followers()[0]
                cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", cluster.address(successor.name), who="admin")
                changes.append(leader.name)

        changes = []
        transfers = threading.Thread(target=transfer, daemon=True)
        transfers.start()
        count = 0
        with cluster.leader().connect(timeout=30) as connection:
            while len(changes) < 12:
                for number in range(count, count + 50):
                    connection.send_command("RPUSH", "list", number)
                replies = [connection.reply() for _ in range(50)]
                assert replies == list(range(count + 1, count + 51)), replies
                count += 50
            stopping.set()
            transfers.join(10)
            assert connection.command("LRANGE", "list", 0, -1) == [b"%d" % number for number in range(count)]
        note(f"{count} writes, {len(changes)} changes of the leader")


@case(timeout=60)
def all_keys_of_one_shard():
    """To a client that knows Redis Cluster, a replica speaks for its shard, leader or not, and for no other."""
    with ReplicatedCluster(2, 2) as cluster:
        with cluster.proxy.redis() as client:
            assert client.mset({f"key:{number}": number for number in range(200)})
            for server in cluster.servers.values():
                cluster.owners(server)
            keys_of_b = cluster.leader("b").redis().dbsize()
            assert 0 < keys_of_b < 200
            assert cluster.followers("a")[0].redis("admin").flushall()
            assert client.dbsize() == keys_of_b
            assert cluster.leader("b").redis("admin").flushdb()
            assert client.dbsize() == 0


@case(timeout=60)
def the_keyspace_is_read_beside_writes():
    """SCAN and RANDOMKEY come behind the writes that their client has sent before them."""
    with ReplicatedCluster(1, 2) as cluster:
        with Counting(cluster.proxy), cluster.proxy.redis() as client:
            for number in range(300):
                with client.pipeline(transaction=False) as pipe:
                    pipe.set(f"key:{number}", number).scan(0, count=10_000).randomkey().dbsize()
                    _, (cursor, keys), random_key, size = pipe.execute()
                assert cursor == 0 and f"key:{number}" in keys and random_key in keys and size == len(keys), (keys, size)


@case(timeout=60)
def stamps_have_a_bound():
    with ReplicatedCluster(1) as cluster, cluster.proxy.connect() as connection:
        now = int(time.time() * 1000)
        assert connection.command("CLIENT", "STAMP", 7, 1, 1, now + 60_000) == "OK"
        assert connection.command("INCR", "n") == 1
        assert connection.command("CLIENT", "STAMP", 7, 1, 1, now + 60_000) == "OK"
        assert connection.command("INCR", "n") == 1
        assert "at most 120 s from now" in str(connection.command("CLIENT", "STAMP", 7, 2, 1, now * 1000))


@case(timeout=60)
def every_replica_says_what_it_is():
    with ReplicatedCluster() as cluster:
        leader = cluster.leader()
        for server in cluster.servers.values():
            with server.redis() as client, server.connect() as connection:
                role, info = client.role()[0], client.info("replication")
                hello = connection.command("HELLO", 3)[b"role"].decode()
                if server is leader:
                    assert (role, info["role"], hello) == ("master", "master", "master")
                    eventually(lambda asked=client: asked.info("replication")["connected_slaves"] == 2, "both followers are there")
                else:
                    assert (role, info["role"], hello) == ("slave", "slave", "replica")
                    assert client.role()[1:3] == ["127.0.0.1", leader.port] and info["master_port"] == leader.port


def masters(server):
    """The ports that CLUSTER SLOTS calls masters, as `server` says."""
    with server.connect() as connection:
        return {master[1] for _, _, master, *_ in connection.command("CLUSTER", "SLOTS")}


def written_to(client):
    """The ports that a client of redis-py sends writes to."""
    return {nodes[0].port for nodes in client.nodes_manager.slots_cache.values()}


@contextlib.contextmanager
def aware(server):
    options = {**server.certs.redis_py(), "decode_responses": True, "socket_timeout": 15}
    client = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", server.port)], **options)
    yield client
    client.close()


@case(timeout=60, slow=True)
def redis_py_cluster_outlives_a_leader():
    """It writes to the masters of CLUSTER SLOTS alone, and asks again when one is gone. Debian 12's (4.3.4) cannot do that when it is
    the master of slot 0, whatever the server: it fails to copy its own settings. So another one goes."""
    with ReplicatedCluster(3, 2) as cluster:
        leaders = {shard: cluster.leader(shard) for shard in "ab"}
        dies = "b" if cluster.owners(leaders["a"])[0] == leaders["a"].name else "a"
        with aware(cluster.followers("a")[0]) as client:
            assert written_to(client) == {leader.port for leader in leaders.values()}
            written = {f"key:{number}": str(number) for number in range(100)}
            for key, value in written.items():
                assert client.set(key, value)
            leaders[dies].kill()
            for key in written:
                written[key] += " again"
                assert client.set(key, written[key])
            assert {key: client.get(key) for key in written} == written
            leaders[dies] = cluster.leader(dies)
            assert written_to(client) == {leader.port for leader in leaders.values()}
        for server in cluster.servers.values():
            if server.alive():
                assert masters(server) == {leader.port for leader in leaders.values()}, server.name
