"""A write that changes nothing is answered without a commit, and still takes effect at most once and in its order."""

import contextlib
import json
import time
from types import SimpleNamespace

from harness import certs, workspace
from harness.case import case
from harness.cluster import dataserver, durable_standalone, entry, proxy, standalone
from harness.relay import Relay
from harness.wait import eventually

POLL = "if redis.call('LLEN', KEYS[1]) == 0 then return 0 end return redis.call('RPOP', KEYS[1])"
IDLE = [
    (("RPOP", "queue"), None),
    (("DEL", "none", "other"), 0),
    (("SET", "lock", "b", "NX", "PX", 60_000), None),
    (("SADD", "set", "a"), 0),
    (("EVAL", "return redis.call('GET', KEYS[1])", 1, "lock"), b"a"),
    (("EVAL", "return redis.call('DEL', KEYS[1])", 1, "none"), 0),
    (("EVAL", POLL, 1, "queue"), 0),
    (("WATCH", "lock"), "OK"),
]


@contextlib.contextmanager
def durable_shard():
    """A durable shard, its proxy, and the relay between them."""
    folder, port = workspace.new_folder("idle"), workspace.free_port()
    with Relay(SimpleNamespace(port=port, certs=certs.good())) as relay:
        server = dataserver("a", "--data-dir", folder / "data", "--advertise", f"127.0.0.1:{relay.port}", folder=folder, port=port).start()
        (folder / "servers.json").write_text(json.dumps({"servers": [entry("a", relay.port)]}))
        front = proxy(folder / "servers.json", "--deadline", "10s", folder=folder).start()
        with front.connect() as client:
            eventually(lambda: client.command("SET", "lock", "a") == "OK", "the shard takes writes")
        yield server, front, relay
        front.stop()
        server.stop()


def commits(server):
    return server.redis().info("replication")["master_repl_offset"]


@case()
def take_no_commit():
    """A leader may add an empty entry now and then, when kept replies expire."""
    with durable_shard() as (server, front, _):
        for node, database in ((front, 0), (front, 1), (server, 0)):
            with node.connect() as client:
                for words in (("SELECT", database), ("SET", "lock", "a"), ("SADD", "set", "a"), ("WATCH", "lock")):
                    client.command(*words)
                for words, reply in IDLE:
                    before = commits(server)
                    assert [client.command(*words) for _ in range(20)] == [reply] * 20, words
                    assert commits(server) - before <= 1, words


@case()
def a_watch_without_a_commit_sees_the_next_change():
    with durable_shard() as (server, front, _), front.connect() as client, front.connect() as other:
        before = commits(server)
        for number in range(20):
            assert client.command("WATCH", "count") == "OK"
            is_disturbed = number % 2 == 1
            if is_disturbed:
                assert other.command("INCR", "count") == number + 1
            client.command("MULTI")
            client.command("INCR", "count")
            assert client.command("EXEC") == (None if is_disturbed else [number + 1])
        assert commits(server) - before <= 20 + 10 + 2


@case()
def a_script_that_writes_is_counted_once():
    library = "#!lua name=l\nlocal n = 0 redis.register_function('f', function(keys) n = n + 1 redis.call('SET', keys[1], n) return n end)"
    with durable_shard() as (server, front, _), front.connect() as client:
        server.redis("admin").config_resetstat()
        assert client.command("EVAL", POLL, 1, "queue") == 0
        assert client.command("LPUSH", "queue", "job") == 1
        assert client.command("EVAL", POLL, 1, "queue") == b"job"
        info = server.redis().info("all")
        assert (info["cmdstat_llen"]["calls"], info["cmdstat_rpop"]["calls"]) == (2, 1), info
        assert (info["keyspace_hits"], info["keyspace_misses"], info["total_error_replies"]) == (1, 1, 0), info
        with front.connect("admin") as admin:
            assert admin.command("FUNCTION", "LOAD", library) == b"l"
        assert [client.command("FCALL", "f", 1, "key") for _ in range(3)] == [1, 2, 3]


# Lua expressions that are true in one call of ten.
CHANCES = {
    "math_random": "math.random(10) == 1",
    "srandmember": "redis.call('SRANDMEMBER', KEYS[2]) == '0'",
    "time": "redis.call('TIME')[2] % 10 == 0",
    "address": "tonumber(redis.sha1hex(tostring({}) .. ARGV[1]):sub(1, 6), 16) % 10 == 0",
    "memory": "tonumber(redis.sha1hex(collectgarbage('count') .. ARGV[1]):sub(1, 6), 16) % 10 == 0",
}


@case(timeout=60, variants=CHANCES)
def a_script_keeps_its_chance_of_writing(condition):
    """A trial that threw its draw away would square the chance. The bounds are six standard deviations from the mean."""
    script = f"if {condition} then redis.call('INCR', KEYS[1]) end"
    with durable_standalone() as server, server.connect() as client:
        eventually(lambda: client.command("SADD", "{k}digits", *range(10)) == 10, "the server takes writes")
        for call in range(1000):
            assert client.command("EVAL", script, 2, "{k}count", "{k}digits", call) is None
        assert 43 <= int(client.command("GET", "{k}count")) <= 157


@case()
def a_trial_leaves_no_line_in_the_log_and_no_change_in_a_library():
    library = """#!lua name=l
local n = 0
redis.register_function{function_name='f', flags={'no-writes'}, callback=function() n = n + 1 redis.pcall('NOSUCH') return n end}"""
    with durable_standalone() as server, server.connect("admin") as client:
        eventually(lambda: client.command("FUNCTION", "LOAD", library) == b"l", "the server takes writes")
        assert [client.command("FCALL", "f", 1, "key") for _ in range(3)] == [1, 2, 3]
        assert client.command("EVAL", "redis.log(redis.LOG_WARNING, 'just once') return redis.call('INCR', KEYS[1])", 1, "key") == 1
        assert client.command("EVAL", "redis.log(redis.LOG_WARNING, 'the end')", 0) is None
        server.wait_log("script: the end")
        assert server.log().count("script: just once") == 1


def with_lost_replies(relay, client, commands, have_arrived):
    relay.release(down=0)
    for words in commands:
        client.send_command(*words)
    eventually(have_arrived, "the commands have taken effect")
    relay.cut()
    return [client.reply() for _ in commands]


@case()
def a_retry_does_not_overtake_a_later_write():
    large = "x" * 5000
    with durable_shard() as (server, front, relay), front.connect() as client, server.connect() as observer:
        assert client.command("SET", "{k}text", large) == "OK"
        commands = [("DEL", "{k}key"), ("EVAL", "return redis.call('GET', KEYS[1])", 1, "{k}text"), ("MSET", "{k}key", "new", "{k}text", "new")]
        replies = with_lost_replies(relay, client, commands, lambda: observer.command("GET", "{k}key") == b"new")
        assert replies == [0, large.encode(), "OK"]
        assert observer.command("GET", "{k}key") == b"new"


@case()
def a_retry_gets_the_reply_of_its_first_attempt():
    with durable_shard() as (server, front, relay), front.connect() as client, server.connect() as observer:
        assert client.command("LPUSH", "queue", "job") == 1
        assert with_lost_replies(relay, client, [("RPOP", "queue")], lambda: observer.command("LLEN", "queue") == 0) == [b"job"]


@case()
def a_stamp_of_the_client_keeps_its_reply():
    deadline = int(time.time() * 1000) + 60_000
    with durable_shard() as (server, front, _):
        for session, node in enumerate((front, server), 7):
            with node.connect() as client:
                for length in (1, 2):
                    assert client.command("CLIENT", "STAMP", session, 1, 1, deadline) == "OK"
                    assert client.command("RPOP", f"queue{session}") is None
                    assert client.command("LPUSH", f"queue{session}", "job") == length


@case()
def a_leader_without_a_lease_commits():
    with standalone("--data-dir", workspace.new_folder("data"), "--reads", "quorum") as server, server.connect() as client:
        eventually(lambda: client.command("SET", "lock", "a") == "OK", "the server takes writes")
        before = commits(server)
        assert [client.command("DEL", "none") for _ in range(20)] == [0] * 20
        assert commits(server) - before >= 20
