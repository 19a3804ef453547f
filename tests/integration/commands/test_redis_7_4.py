"""Replies and statistics of Redis 7.4 that the differential tests cannot compare, or not on a durable shard."""

import contextlib
import re
import time

from harness.case import case, expect_limit
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.wait import eventually


@contextlib.contextmanager
def second_door():
    with cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 1, *flags)) as (_, door):
        yield door


EVERYWHERE = {"alone": standalone, "door": second_door}
CALL = "return redis.call(unpack(ARGV))"


def info(connection):
    return dict(re.findall(r"^([\w|]+):(.*)\r", connection.command("INFO", "all").decode(), re.MULTILINE))


def expect_info(connection, **wanted):
    shown = info(connection)
    got = {name: shown.get(name) for name in wanted}
    assert got == {name: str(value) for name, value in wanted.items()}, got


def library(name, *functions):
    return f"#!lua name={name}\n" + " ".join(f"redis.register_function('{one}', function() return '{name}' end)" for one in functions)


@case(variants=EVERYWHERE)
def blocking_commands_return_at_once_in_scripts(place):
    with place() as node, node.connect() as client:
        call = lambda text: client.command("EVAL", CALL, 0, *text.split())
        assert call("BLPOP todo 0") is call("BZPOPMAX ranks 0") is call("XREAD BLOCK 0 STREAMS log $") is None
        assert call("RPUSH todo 1 2") == 2 and call("BRPOPLPUSH todo done 0") == b"2" and call("BRPOP todo 0") == [b"todo", b"1"]
        assert client.command("LRANGE", "done", 0, -1) == [b"2"] and client.command("EXISTS", "todo") == 0


@case(variants=EVERYWHERE)
def replies_come_before_what_their_commands_cause(place):
    with place() as node, node.connect("admin") as client:
        assert client.command("ACL", "SETUSER", "ann", "on", ">secret", "+@all", "&chat") == "OK"
        client.command("HELLO", 3, "AUTH", "ann", "secret")
        client.command("SUBSCRIBE", "chat")
        texts = [b"%d" % (number % 7) for number in range(200)]
        client.send(b"".join(b"PUBLISH chat %b\r\n" % text for text in texts))
        answered, heard = 0, []
        while len(heard) < len(texts):
            if (reply := client.reply()) == 1:
                answered += 1
            else:
                heard.append(reply[-1])
            assert len(heard) <= answered, "a message has overtaken the reply to its PUBLISH"
        assert heard == texts
        assert client.command("ACL", "SETUSER", "ann", "resetchannels") == "OK" and client.closed_within(5)


@case(variants=EVERYWHERE)
def info_counts_what_clients_share_once(place):
    with place() as node, contextlib.ExitStack() as stack:
        admin, *clients = (stack.enter_context(node.connect("admin")) for _ in range(7))
        admin.command("XGROUP", "CREATE", "log", "g", "$", "MKSTREAM")
        commands = ("WATCH a b", "WATCH b c", "SUBSCRIBE x y", "SUBSCRIBE y", "BLPOP p q p 100", "XREADGROUP GROUP g c BLOCK 0 STREAMS log >")
        for client, command in zip(clients, commands):
            client.send_command(*command.split())
        for client in clients[:4]:
            client.reply()
        eventually(lambda: info(admin)["blocked_clients"] == "2", "two clients wait")
        expect_info(admin, watching_clients=2, total_watched_keys=3, pubsub_clients=2, pubsub_channels=2)
        expect_info(admin, total_blocking_keys=3, total_blocking_keys_on_nokey=1, clients_in_timeout_table=1)
        clients[0].command("WATCH", *range(100))
        clients[1].command("UNWATCH")
        expect_info(admin, watching_clients=1, total_watched_keys=102)


@case(variants=EVERYWHERE)
def info_counts_fields_with_deadlines_and_functions(place):
    with place() as node, node.connect("admin") as admin:
        say = admin.command
        say("FUNCTION", "LOAD", library("a", "f", "g"))
        for database, key, ms in ((0, "stays", 100_000), (3, "stays", 100_000), (3, "too", 100_000), (3, "goes", 1)):
            say("SELECT", database)
            say("HSETEX", key, "PX", ms, "FIELDS", 2, "f", 1, "g", 2)
        say("HPEXPIRE", "too", 1, "FIELDS", 1, "f")
        eventually(lambda: info(admin).get("expired_subkeys") == "3", "three fields have expired")
        hashes = "keys={0},expires=0,avg_ttl=0,subexpiry={0}".format
        expect_info(admin, db0=hashes(1), db3=hashes(2), number_of_libraries=1, number_of_functions=2)
        assert say("FLUSHDB") == say("FUNCTION", "FLUSH") == say("CONFIG", "RESETSTAT") == say("SET", "k", 1) == "OK"
        expect_info(admin, db0=hashes(1), db3="keys=1,expires=0,avg_ttl=0,subexpiry=0", number_of_functions=0, expired_subkeys=0)


@case(variants={"packed": 2, "table": 600})
def subexpiry_counts_hashes_while_a_field_has_an_expiry(fields):
    with standalone() as node, node.connect("admin") as admin:
        say = admin.command
        count = lambda: int(info(admin)["db0"].rpartition("subexpiry=")[2])  # noqa: E731
        say("HSET", "h", *(word for number in range(fields) for word in (number, number)))
        for ending in (("HPERSIST", "h", "FIELDS", 1, "f"), ("HDEL", "h", "f"), ("HSET", "h", "f", 2), ("HPEXPIRE", "h", 1, "FIELDS", 1, "f")):
            say("HSETEX", "h", "EX", 100, "FIELDS", 2, "f", 1, "g", 1)
            say("HDEL", "h", "g")
            assert say("COPY", "h", "{h}copy") == say("EXPIRE", "h", 100) == 1 and count() == 2
            say(*ending)
            eventually(lambda: count() == 1, f"only the copy counts after {ending}")
            assert say("COPY", "h", "{h}copy", "REPLACE") == 1 and count() == 0
            assert say("DEL", "{h}copy") == 1 and count() == 0


@case()
def calls_count_as_done_rejected_or_failed():
    with standalone() as node, node.connect("admin") as admin:
        say = admin.command
        say("CONFIG", "RESETSTAT")
        say("EVAL", "redis.call('SET', 'k', 'v') redis.pcall('LPOP', 'k') return redis.call('LPOP', 'k')", 0)
        say("EVAL_RO", CALL, 0, "DEL", "k")
        say("EVALSHA", "none", 0)
        say("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", 1)
        say("SET", "k", "v")
        say("EVAL", CALL, 0, "SET", "k", "v")
        expect_info(admin, errorstat_WRONGTYPE="count=2", errorstat_OOM="count=2", total_error_replies=6, total_commands_processed=9)
        for name, counts in {"set": "1 2 0", "lpop": "2 0 2", "del": "0 1 0", "eval": "2 0 2", "evalsha": "1 0 1"}.items():
            assert re.findall(r"calls=(\d+)", info(admin)[f"cmdstat_{name}"]) == counts.split(), name


@case()
def refusals_are_logged_with_their_command_and_counted():
    with standalone() as node, node.connect("admin") as admin, node.connect() as client:
        admin.command("ACL", "SETUSER", "bob", "on", ">secret", "+@all", "-del", "~own")
        client.command("HELLO", 2, "AUTH", "bob", "secret", "SETNAME", "shop")
        for words in (("del", "own"), ("get", "other"), ("publish", "news", 1), ("auth", "bob", "wrong"), ("eval", CALL, 0, "get", "other")):
            client.command(*words)
            entry = str(admin.command("ACL", "LOG", 1))
            assert re.search(f" name=shop .* cmd={words[0]} user=bob ", entry), entry
        expect_info(admin, acl_access_denied_auth=1, acl_access_denied_cmd=1, acl_access_denied_key=2, acl_access_denied_channel=1)


@case()
def pause_and_kill_go_by_their_options():
    with standalone() as node, node.connect("admin") as admin, node.connect() as reader:
        assert admin.command("CLIENT", "PAUSE", 50_000, "WRITE") == "OK" and reader.command("GET", "k") is None
        assert admin.command("CLIENT", "UNPAUSE") == "OK"
        start = time.monotonic()
        assert admin.command("CLIENT", "PAUSE", 200, "ALL") == "OK" and reader.command("GET", "k") is None
        assert time.monotonic() - start > 0.15
        own = admin.command("CLIENT", "ID")
        assert [admin.command("CLIENT", "KILL", "ID", own, "SKIPME", word) for word in ("YES", "NO")] == [0, 1]


@case(slow=True)
def a_library_costs_the_same_among_many():
    with standalone() as node, node.connect() as client:
        say, seconds = client.command, []
        for number in range(1100):
            start = time.monotonic()
            assert say("FUNCTION", "LOAD", library(f"l{number}", f"f{number}")) == say("FCALL", f"f{number}", 0) == b"l%d" % number
            say("FUNCTION", "STATS")
            seconds.append(time.monotonic() - start)
        expect_limit(min(seconds[-50:]) < 10 * min(seconds[:50]), f"{min(seconds[:50])} s at first, {min(seconds[-50:])} s at last")
        assert "already exists" in str(say("FUNCTION", "LOAD", library("new", "F7")))
        assert say("FUNCTION", "DELETE", "l7") == "OK" and say("FUNCTION", "LOAD", "REPLACE", library("l8", "f7")) == b"l8"
        assert say("FCALL", "f7", 0) == b"l8" and "not found" in str(say("FCALL", "f8", 0))
