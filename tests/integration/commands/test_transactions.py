"""MULTI, EXEC and WATCH, and the databases that applications use: with redis-py, as applications do."""

import threading

import redis
from harness.case import case, expect_limit, note
from harness.cluster import Cluster, standalone
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.wait import eventually

SHARDS = "abc"


def of_caches(*flags):
    return Cluster(3, *flags)


def with_logs(*flags):
    return ReplicatedCluster(3, 3, *flags)


PLACES = {"caches": of_caches, "logs": with_logs}


def use_as_one_redis(client):
    """What a cluster cannot do with keys of several slots."""
    with client.pipeline() as pipe:  # a transaction
        replies = pipe.set("a", 1).set("b", 2).incr("a").lpush("l", "x", "y").mget("a", "b").execute()
    assert replies == [True, True, 2, 2, ["2", "2"]], replies
    assert client.rename("a", "z") and client.sadd("s1", "m", "n") == 2 and client.sadd("s2", "n") == 1
    assert client.sinterstore("both", ["s1", "s2"]) == 1 and client.smove("s1", "s3", "m")
    assert client.dbsize() == len(client.keys()) == len(list(client.scan_iter())) == 7
    assert client.randomkey() in client.keys()


@case(timeout=90, variants=PLACES)
def one_redis_behind_the_second_door(make):
    with cluster_with_second_door(make) as (cluster, door):
        with door.redis() as behind, cluster.proxy.redis() as before, cluster.proxy.redis(db=3) as third:
            before.set("a", "spread")
            use_as_one_redis(behind)
            use_as_one_redis(third)
            assert before.get("a") == "spread" and before.dbsize() == 1
            for client in (behind, before):
                info = eventually(lambda asked=client: asked.info("keyspace"), "the databases are shown")
                eventually(lambda asked=client: asked.info("keyspace")["db3"]["keys"] == 7, f"all keys of database 3, not {info}")
            assert behind.flushdb() and behind.dbsize() == 0 and third.dbsize() == 7 and before.dbsize() == 1
            assert before.flushall() and before.dbsize() == 0 and third.dbsize() == 0


@case(timeout=60)
def the_second_door_is_no_cluster():
    """Libraries that find a cluster would follow it to the other address, and use another database."""
    with cluster_with_second_door(of_caches) as (cluster, door), door.connect() as behind, cluster.proxy.connect() as before:
        for command in ("CLUSTER INFO", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "CLUSTER MYID", "CLUSTER KEYSLOT a", "CLUSTER HELP",
                        "CLUSTER COUNTKEYSINSLOT 1", "READONLY", "READWRITE", "ASKING"):  # fmt: skip
            assert "cluster support disabled" in str(behind.command(*command.split())), command
            assert "disabled" not in str(before.command(*command.split())), command
        assert "shards" in str(behind.command("CLUSTER", "STATUS"))
        with door.redis(db=3) as client, cluster.proxy.redis() as other:
            info = client.info()
            assert (info["cluster_enabled"], info["redis_mode"], info["tcp_port"]) == (0, "standalone", door.port), info
            assert other.info()["cluster_enabled"] == 1


@case(timeout=60, variants={"dataserver": standalone, "proxy": of_caches})
def transactions_in_every_order(make):
    with make() as place, getattr(place, "proxy", place).connect() as connection:
        say = connection.command
        assert say("MULTI") == "OK" and say("SET", "{t}a", "1") == "QUEUED" and say("HGET", "{t}a", "f") == "QUEUED"
        replies = say("EXEC")
        assert replies[0] == "OK" and "WRONGTYPE" in str(replies[1]), replies
        assert say("WATCH", "{t}a", "{t}b") == "OK" and say("SET", "{t}b", "2") == "OK"
        assert say("MULTI") == "OK" and say("SET", "{t}a", "3") == "QUEUED"
        assert say("EXEC") is None and say("GET", "{t}a") == b"1"
        assert say("WATCH", "{t}a") == "OK" and say("UNWATCH") == "OK" and say("SET", "{t}a", "4") == "OK"
        assert say("MULTI") == "OK" and say("GET", "{t}a") == "QUEUED" and say("EXEC") == [b"4"]
        # A key that expires meanwhile has changed; one that was gone before has not.
        for life_ms in (30, 300, 3000):
            assert say("UNWATCH") == say("SET", "{t}short", "v", "PX", life_ms) == say("WATCH", "{t}short") == "OK"
            if is_watched_alive := say("EXISTS", "{t}short") == 1:
                break
        expect_limit(is_watched_alive, "the key expired before it was watched")
        eventually(lambda: say("EXISTS", "{t}short") == 0, "it expires")
        assert say("MULTI") == "OK" and say("PING") == "QUEUED" and say("EXEC") is None
        assert say("WATCH", "{t}short") == "OK" and say("MULTI") == "OK" and say("PING") == "QUEUED" and say("EXEC") == ["PONG"]


@case(timeout=120)
def watched_counters_while_leaders_are_killed():
    """Optimistic locking counts right through failovers, and nobody gets an error."""
    with cluster_with_second_door(with_logs) as (cluster, door):
        names = [f"counter:{number}" for number in range(3)]
        done, errors, stop = dict.fromkeys(names, 0), [], threading.Event()
        lock = threading.Lock()

        def count(name):
            with door.redis() as client:
                while not stop.is_set():
                    try:
                        client.transaction(lambda pipe: increment(pipe, name), name, "always here", watch_delay=0)
                    except redis.RedisError as error:
                        errors.append(error)
                        return
                    with lock:
                        done[name] += 1

        threads = [threading.Thread(target=count, args=(name,)) for name in names * 2]
        for thread in threads:
            thread.start()
        for shard in SHARDS:
            before = sum(done.values())
            leader = cluster.leader(shard)
            leader.kill()
            leader.start()
            eventually(lambda before=before: errors or sum(done.values()) > before + 100, "clients go on", 30)
        stop.set()
        for thread in threads:
            thread.join()
        assert not errors, errors
        with door.redis() as client:
            assert {name: int(client.get(name)) for name in names} == done
        note(f"{sum(done.values())} transactions")


def increment(pipe, name):
    value = int(pipe.get(name) or 0)
    pipe.multi()
    pipe.set(name, value + 1)


@case(timeout=120, slow=True)
def databases_stay_and_move_whole():
    """A shard more takes no database; when a shard goes, its databases move, and their clients notice nothing."""
    made = ReplicatedCluster(1, 2, spare_shards=1)
    with made as cluster:
        databases = {number: {f"key:{k}": f"{number}:{k}" for k in range(3000)} for number in range(1, 5)}

        def check(shards):
            cluster.listed = [name for name in cluster.servers if name[0] in shards]
            cluster.write(cluster.entries(*cluster.listed))
            cluster.wait_shards(shards)
            for number, pairs in databases.items():
                with cluster.proxy.redis(db=number) as client:
                    assert client.mget(list(pairs)) == list(pairs.values())
                    assert client.dbsize() == len(pairs)

        eventually(lambda: works_in(cluster, 1), "databases have their places", 20)
        for number, pairs in databases.items():
            with cluster.proxy.redis(db=number) as client:
                client.mset(pairs)
        for shards in ("abc", "bc", "ab"):
            check(shards)


@case(timeout=120, variants={"caches": lambda: Cluster(2), "logs": lambda: ReplicatedCluster(1, 2)})
def databases_go_where_the_file_says(make):
    """"databases" in servers.json brings them to a shard with their keys; what it says no more of stays."""
    with make() as cluster:
        eventually(lambda: works_in(cluster, 1), "databases have their places", 20)
        pairs = {number: {f"key:{k}": f"{number}:{k}" for k in range(1000)} for number in range(1, 16)}
        for number, some in pairs.items():
            with cluster.proxy.redis(db=number) as client:
                client.mset(some)

        def databases_at(name):
            with cluster.servers[name].redis() as client:
                return {int(word[2:]) for word in client.info("keyspace") if word.startswith("db")}

        first, second = cluster.entries(*cluster.servers)
        names = list(cluster.servers)
        dealt = [databases_at(name) for name in names]
        assert {len(some) for some in dealt} <= {7, 8} and not dealt[0] & dealt[1], dealt
        for wanted in ({1, 2, 3, 4}, {15}):
            cluster.write([{**first, "databases": sorted(wanted)}, second])
            eventually(lambda asked=wanted: asked <= databases_at(names[0]) and not asked & databases_at(names[1]),
                       f"{wanted} are there", 30)
        cluster.write([first, second])
        eventually(lambda: not cluster.status().get("pending"), "the file is settled", 30)
        assert {1, 2, 3, 4, 15} <= databases_at(names[0])
        for number, some in pairs.items():
            with cluster.proxy.redis(db=number) as client:
                assert client.mget(list(some)) == list(some.values()), number


def works_in(cluster, number):
    try:
        with cluster.proxy.redis(db=number) as client:
            return client.dbsize() == 0 and client.set("x", 1) and client.delete("x") == 1
    except redis.RedisError:
        return False
