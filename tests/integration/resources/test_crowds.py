"""Hundreds of transactions across shards at once, and the clients that only share their slots."""

import collections
import contextlib
import random
import time
from concurrent.futures import ThreadPoolExecutor

from harness import preload, workspace
from harness.case import FULL, case, expect_limit, note
from harness.cluster import keys_of
from harness.replicas import SLOWER, ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.wait import eventually

GET_SECONDS_MAX = 0.5 * SLOWER
COUNT_AND_SPIN = "local count = redis.call('INCR', KEYS[2]) for i = 1, ARGV[1] do end return count"


def multi(*commands):
    return [("MULTI",), *commands, ("EXEC",)]


def longest_get(reader, key, goes_on):
    longest = 0
    while goes_on():
        began = time.monotonic()
        reply = reader.command("GET", f"{{{key}}}other")
        assert reply is None, reply
        longest = max(longest, time.monotonic() - began)
        time.sleep(0.01)
    return longest


def burst(clients, shape, reader, hot_key):
    """All clients send their last command at the same moment. Returns its replies, and the longest GET in the slot of that key."""
    last = []
    for number, client in enumerate(clients):
        *queued, words = shape(number)
        last.append(words)
        if queued:
            client.send(b"".join(encode(*one) for one in queued))
            assert all(client.reply() in ("OK", "QUEUED") for _ in queued)

    def send_and_read():
        for client, words in zip(clients, last):
            client.send_command(*words)
        return [client.reply() for client in clients]

    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(send_and_read)
        longest = longest_get(reader, hot_key, lambda: not running.done())
    errors = collections.Counter(str(reply) for reply in running.result() if isinstance(reply, ReplyError))
    assert not errors, errors
    return running.result(), longest


@case(timeout=300, alone=True, variants={"300": 300, **({"2000": 2000} if FULL else {})})
def a_crowd_gets_no_error(count):
    slow_syncs = preload.environment(workspace.ROOT / "tests" / "compare" / "slow_sync.cpp")
    env = {f"{shard}{number}": slow_syncs for shard in "abc" for number in "123"}
    with ReplicatedCluster(3 if FULL else 1, 3, env=env) as cluster, contextlib.ExitStack() as stack:
        owners, rng, numbers = cluster.owners(), random.Random(1), list(range(1, count + 1))
        (queues, started), (queue, tally) = (keys_of(owners, cluster.leader(shard).name, 2) for shard in "ab")
        reader, *clients = (stack.enter_context(cluster.proxy.connect()) for _ in range(count + 1))
        for client in clients:
            client.settimeout(60 * SLOWER)
        assert reader.command("SADD", "popular", *range(100)) == 100
        shapes = {
            "enqueue": (lambda i: multi(("SADD", queues, "default"), ("LPUSH", queue, i + 1)), queue),
            "take": (lambda i: [("LMOVE", queue, started, "RIGHT", "LEFT")], queue),
            "read": (lambda i: [("SINTER", "popular", f"user:{i}")], "popular"),
            "tally": (lambda i: multi(("SET", f"event:{i}", 1), ("INCR", tally)), tally),
            # One is too slow for a group, after it has written to its copy.
            "script": (lambda i: [("EVAL", COUNT_AND_SPIN, 2, queues, "runs", 5_000_000 if i == 100 else 0)], "runs"),
            "own": (lambda i: multi(*[("SET", f"{i}:{rng.getrandbits(64)}", 1) for _ in range(300)]), queue),
        }
        replies, waits = {}, {}
        for name, (shape, hot_key) in shapes.items():
            replies[name], waits[name] = burst(clients, shape, reader, hot_key)
        assert sorted(length for _, length in replies["enqueue"]) == sorted(total for _, total in replies["tally"]) == numbers
        assert sorted(map(int, replies["take"])) == sorted(map(int, reader.command("LRANGE", started, 0, -1))) == numbers
        assert sorted(replies["script"]) == numbers
        assert replies["read"] == [[]] * count and replies["own"] == [["OK"] * 300] * count
        assert reader.command("DBSIZE") == 301 * count + 5
        note("the longest GET: " + ", ".join(f"{name} {wait:.2f} s" for name, wait in waits.items()))
        expect_limit(max(waits.values()) < GET_SECONDS_MAX, waits)


def loops_for(connection, seconds):
    """How many turns of an empty Lua loop take that long."""
    began = time.monotonic()
    connection.command("EVAL", "for i = 1, 10000000 do end", 1, "any")
    return int(10_000_000 * seconds / (time.monotonic() - began))


@case(timeout=120, slow=True, alone=True)
def transactions_wait_for_shards_that_scripts_overload():
    """No script is long, but each step of a transaction queues behind many, and its locks hold up plain commands."""
    with ReplicatedCluster(1, 3, "--deadline", "1s", flags=("--deadline", "1s")) as cluster, contextlib.ExitStack() as stack:
        clients = [stack.enter_context(cluster.proxy.connect(timeout=100)) for _ in range(300)]
        keys, rng = [f"count:{number}" for number in range(500)], random.Random(1)
        spin = f"for i = 1, {loops_for(clients[0], 0.01)} do end return redis.call('INCR', KEYS[1])"
        assert clients[0].command("MSETNX", *(word for key in keys for word in (key, 0))) == 1
        shapes = (lambda key: [("INCR", key)], lambda key: [("EVAL", spin, 1, key)], lambda key: multi(("INCR", key), ("SET", f"{key}:other", 1)))

        def work(number):
            replies = []
            for _ in range(15):
                commands = shapes[number % len(shapes)](rng.choice(keys))
                clients[number].send(b"".join(encode(*words) for words in commands))
                replies += [clients[number].reply() for _ in commands]
            return [str(reply) for reply in replies if isinstance(reply, ReplyError)]

        with ThreadPoolExecutor(len(clients)) as pool:
            errors = collections.Counter(error for some in pool.map(work, range(len(clients))) for error in some)
        assert not errors, errors
        assert sum(map(int, clients[0].command("MGET", *keys))) == 15 * len(clients)


@contextlib.contextmanager
def stopped(cluster, _key):
    cluster["b1"].pause()
    try:
        yield
    finally:
        cluster["b1"].resume()


@contextlib.contextmanager
def spinning(cluster, key):
    with cluster.proxy.connect() as spinner, cluster["b1"].connect("admin") as admin:
        spinner.send_command("EVAL", "redis.log(redis.LOG_WARNING, 'spinning') while true do end", 1, key)
        cluster["b1"].wait_log("spinning")
        try:
            yield
        finally:
            admin.command("SCRIPT", "KILL")


@case(slow=True, variants={"stopped": stopped, "script": spinning})
def a_silent_shard_holds_up_only_those_that_name_it(trouble):
    with ReplicatedCluster(1, 3) as cluster, cluster.proxy.connect(timeout=30) as writer, cluster.proxy.connect() as client:
        owners = cluster.owners()
        a, b, c = (keys_of(owners, name, 1)[0] for name in ("a1", "b1", "c1"))
        with trouble(cluster, b), ThreadPoolExecutor(1) as pool:
            held_up = pool.submit(writer.command, "MSETNX", a, "held up", b, "held up")
            until = time.monotonic() + 1
            longest = longest_get(client, a, lambda: time.monotonic() < until)
            assert client.command("MSETNX", a, "passed", c, "passed") == 1
            assert str(held_up.result()).startswith("CLUSTERDOWN shard 'b'"), held_up.result()
        eventually(lambda: client.command("RENAMENX", a, b) == 1, "the shard takes part again", 20)
        assert client.command("GET", b) == b"passed"
        note(f"the longest GET: {longest:.2f} s")
        expect_limit(longest < GET_SECONDS_MAX, longest)
