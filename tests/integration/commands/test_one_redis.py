"""Database 0 gives the results of one Redis, although it is on several shards."""

import itertools
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor

from harness.case import case, note
from harness.cluster import Cluster, keys_of
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.wait import eventually

PLACES = {"caches": lambda *flags: Cluster(3, *flags), "logs": lambda *flags: ReplicatedCluster(1, 3, *flags)}
KEYS = [f"key:{number}" for number in range(12)]
# It builds the name of its second key, as BullMQ's scripts do.
TAKE_JOB = "local id = redis.call('LPOP', KEYS[1]) return id and redis.call('HINCRBY', 'job:' .. id, 'runs', 1)"


def race(node, *steps, seconds=1.0):
    """Repeats each step(connection, number) on a connection of its own, and returns how often each has run."""
    until = time.monotonic() + seconds

    def repeat(step):
        with node.connect(timeout=30) as connection:
            for number in itertools.count():
                step(connection, number)
                if time.monotonic() > until:
                    return number + 1

    with ThreadPoolExecutor(len(steps)) as pool:
        return list(pool.map(repeat, steps))


def pipeline(connection, *commands):
    connection.send(b"".join(encode(*words) for words in commands))
    return [connection.reply() for _ in commands]


def mset(keys, value):
    return ("MSET", *(word for key in keys for word in (key, value)))


@case(variants=PLACES)
def writes_and_reads_of_several_keys_are_whole(place):
    def write(connection, number):
        assert connection.command(*mset(random.sample(KEYS, len(KEYS)), random.random())) == "OK"

    def delete(connection, number):
        assert connection.command("DEL", *KEYS) in (0, len(KEYS))

    def flush(connection, number):
        assert connection.command("FLUSHDB" if number % 2 else "FLUSHALL") == "OK"

    def read(connection, number):
        assert len(set(connection.command("MGET", *KEYS))) == 1
        for count in (connection.command("EXISTS", *KEYS), connection.command("DBSIZE"), len(connection.command("KEYS", "*"))):
            assert count in (0, len(KEYS))

    with place() as cluster:
        note(f"rounds: {race(cluster.proxy, write, write, delete, flush, read, read)}")


@case(variants=PLACES)
def a_pop_finds_an_element_that_is_moving(place):
    def move(connection, number):
        connection.command("LMOVE", KEYS[number % 4], KEYS[(number + 3) % 4], "LEFT", "LEFT")

    def pop(connection, number):
        connection.command("RPUSH", KEYS[number % 4], number)
        assert connection.command("LMPOP", 4, *KEYS[:4], "LEFT")[1] == [b"%d" % number]

    with place() as cluster:
        race(cluster.proxy, move, move, pop)


@case(variants=PLACES)
def commands_reach_keys_that_they_do_not_name(place):
    with place() as cluster:
        for door in (cluster.proxy, next(iter(cluster.servers.values()))):
            with door.connect() as client:
                client.command(*mset(KEYS, "old"))
                filled = [("HSET", f"job:{number}", "rank", -number) for number in range(6)]
                commands = [("DBSIZE",), ("FLUSHDB",), ("RPUSH", "ids", *range(6)), *filled, ("KEYS", "i*"), ("DBSIZE",)]
                *_, replies = pipeline(client, ("SELECT", 0), ("MULTI",), *commands, ("EXEC",))
                assert replies == [len(KEYS), "OK", 6, *[1] * 6, [b"ids"], 7]
                assert client.command("SORT", "ids", "BY", "job:*->rank", "LIMIT", 0, 2, "GET", "job:*->rank") == [b"-5", b"-4"]
                assert pipeline(client, *[("EVAL", TAKE_JOB, 1, "ids")] * 7, ("EXISTS", "ids")) == [*[1] * 6, None, 0]
                assert client.command("EVAL", "return #redis.call('KEYS', 'job:*')", 0) == 6
                assert pipeline(client, ("FLUSHALL",), ("DBSIZE",)) == ["OK", 0]
            with cluster.proxy.connect() as client:
                assert client.command("KEYS", "*") == []


@case(variants=PLACES)
def a_cluster_aware_client_keeps_the_scope_of_one_node(place):
    with place() as cluster:
        cluster.fill(100)
        cluster.owners()

        def counts():
            return [server.redis().dbsize() for server in cluster.servers.values()]

        eventually(lambda: sum(counts()) == 100, "each node counts its own keys")
        with next(iter(cluster.servers.values())).connect() as client:
            assert client.command("EVAL", "return 1", 0) == 1
            assert client.command("DBSIZE") < 100
        for server in cluster.servers.values():
            server.stop()
            server.start()
            cluster.wait_serving()
            cluster.fill(100)
            eventually(lambda: 0 < server.redis().dbsize() < 100, "the server has learnt of the client's host again")


@case(timeout=90, variants=PLACES)
def scripts_with_undeclared_keys_work_at_any_size(place):
    move = "return redis.pcall('RPUSH', ARGV[1], redis.call('LPOP', KEYS[1]))"
    visit = """local cursor = '0'
        repeat
            local page = redis.call('SCAN', cursor, 'MATCH', '{t}*')
            for _, key in ipairs(page[2]) do redis.call('INCR', key) end
            cursor = page[1]
        until cursor == '0'"""
    with place() as cluster, cluster.proxy.connect(timeout=60) as client:
        client.command("RPUSH", "queue", *[b"j" * 10_000] * 1200)
        assert pipeline(client, ("MULTI",), ("EVAL", move, 1, "queue", "active"), ("EXEC",))[-1] == [1]
        assert pipeline(client, ("MULTI",), ("EVAL_RO", "return redis.call('LLEN', 'queue')", 1, "active"), ("EXEC",))[-1] == [1199]
        tagged = [f"{{t}}{number}" for number in range(200)]
        client.command(*mset(tagged, 0))
        client.command("EVAL", visit, 0)
        assert client.command("MGET", *tagged) == [b"1"] * len(tagged)
        client.command(*mset([f"old:{number}" for number in range(20_000)], 0))
        assert client.command("EVAL", "for _, key in ipairs(redis.call('KEYS', 'old:*')) do redis.call('DEL', key) end", 0) is None
        assert client.command("DBSIZE") == len(tagged) + 2


@case(variants={"by_default": ((), 2), "by_setting": (("--ordered-pipeline", "all"), 12)})
def a_pipeline_takes_effect_in_its_order(flags_and_length):
    flags, length = flags_and_length

    def write(connection, number):
        pipeline(connection, *(("INCR", key) for key in keys))

    def read(connection, number):
        values = [int(value or 0) for value in connection.command("MGET", *keys)]
        assert values == sorted(values, reverse=True)

    with ReplicatedCluster(1, 2, *flags) as cluster:
        owners = cluster.owners()
        keys = [key for pair in zip(keys_of(owners, "a1", 6), keys_of(owners, "b1", 6)) for key in pair][:length]
        race(cluster.proxy, write, read, read)


@case(variants=PLACES)
def neither_other_shards_nor_a_restart_repeat_random_numbers(place):
    with place() as cluster:

        def draw():
            with cluster.proxy.connect(timeout=30) as client:
                return [client.command("EVAL", "return tostring(math.random())", 1, key) for key in KEYS]

        numbers = draw()
        for server in cluster.servers.values():
            server.stop()
            server.start()
        numbers += eventually(lambda: all(isinstance(number, bytes) for number in draw()) and draw(), "the shards serve again", 30)
        assert len(set(map(float, numbers))) == len(numbers), numbers


@case()
def reads_and_deletions_of_missing_keys_need_no_commit():
    with ReplicatedCluster(1, 3) as cluster, cluster.proxy.connect() as client:

        def commits():
            return sum(server.redis().info("replication")["master_repl_offset"] for server in cluster.servers.values())

        client.command(*mset(KEYS, 1))
        before = commits()
        for _ in range(50):
            assert client.command("MGET", *KEYS) == [b"1"] * len(KEYS)
            assert pipeline(client, ("MULTI",), *(("GET", key) for key in KEYS), ("EXEC",))[-1] == [b"1"] * len(KEYS)
            assert client.command("DEL", *(f"no {key}" for key in KEYS)) == 0
            assert client.command("DBSIZE") == len(KEYS)
        # The MSET may still have had to be forgotten, and idle shards log the time.
        assert commits() - before < 25


@case(slow=True, variants=PLACES)
def nobody_starves_in_a_crowd_with_hot_keys(place):
    names = [f"key:{rank}" for rank in range(1, 1001)]
    weights = [1 / rank for rank in range(1, 1001)]

    def step(connection, number):
        keys = random.choices(names, weights, k=8)
        anywhere = ("EVAL", "return redis.call('STRLEN', ARGV[1])", 1, *keys[:2])
        reply = connection.command(*random.choice([mset(keys, number), ("MGET", *keys), ("DEL", *keys), ("SET", keys[0], 1), anywhere]))
        assert not isinstance(reply, ReplyError), reply

    with place() as cluster:
        rounds = race(cluster.proxy, *[step] * 48, seconds=5)
        note(f"each client had {min(rounds)} to {max(rounds)} turns")
        assert min(rounds) >= max(2, max(rounds) // 10)


@case(slow=True, timeout=120)
def status_names_a_script_that_often_locks_all_keys():
    script = "return redis.call('INCR', ARGV[1])"
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client:
        name = client.command("SCRIPT", "LOAD", script).decode()

        def warning():
            race(cluster.proxy, lambda connection, number: connection.command("EVALSHA", name, 1, "key", number))
            return next((line for line in cluster.status_text().splitlines() if name in line), None)

        assert '"databases": [0]' in eventually(warning, "status names the script", 60)
        assert re.search(rf'ringhold_script_locks_all_keys{{script="{name}"}} 1', client.command("METRICS").decode())


@case(slow=True, timeout=180, variants=PLACES)
def large_commands_are_not_refused(place):
    with place() as cluster, cluster.proxy.connect(timeout=90) as client:
        many = [f"key:{number}" for number in range(200_000)]
        assert client.command(*mset(many, b"v" * 100)) == "OK"
        assert client.command("DBSIZE") == len(many)
        assert client.command("DEL", *many) == len(many)
        owners = cluster.owners()
        (source,), (target,) = (keys_of(owners, name, 1) for name in list(cluster.servers)[:2])
        assert client.command("SETRANGE", source, 100 << 20, "end") == (100 << 20) + 3
        assert client.command("RENAME", source, target) == "OK"
        assert client.command("GETRANGE", target, -3, -1) == b"end"
