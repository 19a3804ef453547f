"""Database 0 is an unsharded database while one shard has all slots."""

import json
import threading

from harness.case import case
from harness.cluster import Cluster, wrap
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError
from harness.wait import eventually

KINDS = {"cache": lambda: Cluster(1, spare=1), "durable": lambda: ReplicatedCluster(1, 1, spare_shards=1)}
# It builds the name of its second key, as BullMQ's scripts do.
TAKE_JOB = "local id = redis.call('LPOP', KEYS[1]) return redis.call('HGET', 'job:' .. id, 'data')"


def expect_any_keys(connection):
    for words in (("MULTI",), ("FLUSHDB",), ("RPUSH", "ids", 1, 2), ("HSET", "job:1", "data", "b"), ("HSET", "job:2", "data", "a"), ("DBSIZE",)):
        assert not isinstance(connection.command(*words), ReplyError), words
    assert connection.command("EXEC") == ["OK", 2, 1, 1, 3]
    assert connection.command("SORT", "ids", "BY", "job:*->data", "ALPHA", "GET", "#", "GET", "job:*->data") == [b"2", b"a", b"1", b"b"]
    assert connection.command("EVAL", TAKE_JOB, 1, "ids") == b"b"


def entries_with_database_0(cluster):
    first, second = cluster.entries(*cluster.servers)
    return [first, second | {"databases": [0]}]


@case(timeout=60, variants=KINDS)
def commands_use_any_keys(make):
    with make() as cluster:
        for door in (cluster.proxy, next(iter(cluster.servers.values()))):
            with door.connect() as connection:
                expect_any_keys(connection)


@case(timeout=60, variants=KINDS)
def the_first_wait_at_a_data_server_is_served_right_behind_the_push(make):
    with make() as cluster:
        server = next(iter(cluster.servers.values()))
        with server.connect() as waiter, server.redis() as producer:
            waiter.send_command("BLPOP", "a", "b", 0)
            eventually(lambda: producer.info("clients")["blocked_clients"] == 1, "the client waits")
            assert producer.pipeline(transaction=False).rpush("b", "job").lpop("b").execute() == [1, None]
            assert waiter.reply() == [b"b", b"job"]


@case(timeout=60)
def removing_its_shard_does_not_spread_it():
    with Cluster(3) as cluster, cluster.proxy.connect("admin") as admin:
        first, *others = cluster.entries(*cluster.servers)
        cluster.write([first | {"databases": [0]}, *others])
        cluster.wait_slots({"a": 16384, "b": 0, "c": 0}, 30)
        assert "first move that to another shard" in str(admin.command("CLUSTER", "REMOVE", "a"))
        assert cluster.slots() == {"a": 16384, "b": 0, "c": 0}


@case(timeout=90, variants=KINDS)
def large_keys_are_not_copied(make):
    with make() as cluster, cluster.proxy.redis() as client:
        for _ in range(70):
            client.rpush("queue", *[b"j" * 10_000] * 100)
        assert client.rename("queue", "jobs")
        assert client.eval("return redis.call('ZADD', KEYS[2], 1, redis.call('LPOP', KEYS[1]))", 2, "jobs", "reserved") == 1
        assert client.llen("jobs") == 6999
        assert not any("copy the key" in server.log() for server in cluster.servers.values() if server.alive())


@case(timeout=60, variants=KINDS)
def servers_json_keeps_it_on_one_shard(make):
    with make() as cluster:
        pairs = cluster.fill(100)
        cluster.write(entries_with_database_0(cluster))
        cluster.wait_slots({"a": 0, "b": 16384}, 30)
        with cluster.proxy.redis() as client:
            assert client.mget(list(pairs)) == list(pairs.values())
        for door in (cluster.proxy, *cluster.servers.values()):
            with door.connect() as connection:
                eventually(lambda: connection.command("EVAL", "return redis.call('EXISTS', 'a', 'b')", 0) == 0, "the last slot has arrived")
                expect_any_keys(connection)
                assert connection.command("DBSIZE") == 3


@case(timeout=60, variants={"cache": lambda: Cluster(2), "durable": lambda: ReplicatedCluster(1, 2)})
def sets_of_slots_from_different_shards_are_combined(make):
    """Each slot keeps the hash order of the shard that it has come from."""
    with make() as cluster, cluster.proxy.redis() as client:
        cluster.write(entries_with_database_0(cluster))
        cluster.wait_slots({"a": 0, "b": 16384}, 30)
        for size in (5, 300):
            sets = {f"set:{size}:{number}": {f"m{at + number}" for at in range(size)} for number in range(8)}
            for key, members in sets.items():
                client.sadd(key, *members)
            assert client.sunionstore("all", list(sets)) == size + 7
            first, *others = sets
            for number, other in enumerate(others):
                assert client.sdiffstore("rest", [first, *["missing"] * 4, *[other] * 8]) == min(number + 1, size)
                client.sadd(f"{{{other}}}beside", *sets[other])
                client.execute_command("COPY", first, f"{{{other}}}copy")
                assert client.sunionstore("all", [f"{{{other}}}copy", f"{{{other}}}beside"]) == len(sets[first] | sets[other])


@case(timeout=60, variants=KINDS)
def the_plan_warns_of_undeclared_keys(make):
    def warnings(servers):
        with cluster.proxy.connect("admin") as admin:
            plan = json.loads(admin.command("CLUSTER", "PLAN", json.dumps(wrap(servers))))
        return [warning for warning in plan["warnings"] if "undeclared" in warning]

    with make() as cluster, cluster.proxy.connect() as connection:
        both = cluster.entries(*cluster.servers)
        assert connection.command("EVAL", "return redis.call('EXISTS', KEYS[1], KEYS[2], '{a}1')", 2, "a", "b") == 0
        connection.command("SET", "seen", 1)
        eventually(lambda: cluster.status()["shards"][0]["keys"] == 1, "the shard has reported since the script")
        assert warnings(both) == []
        expect_any_keys(connection)
        eventually(lambda: warnings(both), "the plan warns")
        assert """add "databases": [0] to shard 'a'""" in warnings(both)[0]
        assert warnings(entries_with_database_0(cluster)) != []
        assert warnings([both[0] | {"databases": [0]}, both[1]]) == []


@case(timeout=60, variants=KINDS)
def a_script_that_meets_an_undeclared_key_on_two_shards_takes_effect_once(make):
    with make() as cluster, cluster.proxy.connect() as connection:
        cluster.write(cluster.entries(*cluster.servers))
        cluster.wait_shards("ab")
        assert connection.command("HSET", "job:1", "data", "work") == 1
        for call in ("call", "pcall"):
            for keys in (["ids"], ["ids", "other"]):
                assert connection.command("RPUSH", "ids", 1, 2) == 2
                script = TAKE_JOB.replace("call('HGET'", f"{call}('HGET'") + f" -- {len(keys)}"
                assert connection.command("EVAL", script, len(keys), *keys) == b"work"
                assert connection.command("LPOP", "ids", 2) == [b"2"]


@case(timeout=90, variants=KINDS)
def a_second_shard_spreads_it_without_an_error(make):
    done, taken, errors, stop = [], [], [], threading.Event()

    def until_stopped(step):
        def run():
            try:
                with cluster.proxy.redis() as client:
                    while not stop.is_set():
                        step(client)
            except Exception as error:
                errors.append(error)

        return threading.Thread(target=run)

    def produce(client):
        number = len(done)
        pipeline = client.pipeline(transaction=False)
        pipeline.set("draft", number).rename("draft", "final").get("final")
        pipeline.eval("redis.call('INCR', KEYS[1]) return redis.call('RPUSH', KEYS[2], ARGV[1])", 2, "count", f"queue:{number % 4}", number)
        assert pipeline.execute()[2] == str(number)
        done.append(number)

    def work(client):
        job = client.brpop([f"queue:{number}" for number in range(4)], 0.2)
        if job:
            taken.append(int(job[1]))

    with make() as cluster:
        producer, workers = until_stopped(produce), [until_stopped(work) for _ in range(3)]
        try:
            for thread in (producer, *workers):
                thread.start()
            for servers, slots in ((cluster.entries(*cluster.servers), 8192), (entries_with_database_0(cluster), 0)) * 2:
                cluster.write(servers)
                cluster.wait_slots({"a": slots, "b": 16384 - slots}, 30)
                before = len(done)
                eventually(lambda: errors or len(done) > before + 20, "the producer goes on")
        finally:
            stop.set()
            for thread in (producer, *workers):
                thread.join()
        assert errors == []
        with cluster.proxy.redis() as client:
            left = [int(job) for number in range(4) for job in client.lrange(f"queue:{number}", 0, -1)]
            assert sorted(taken + left) == done
            assert client.get("count") == str(len(done))
