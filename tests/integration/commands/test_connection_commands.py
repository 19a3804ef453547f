"""What commands about the connection or the server do to other commands, on caches and durable shards, directly and through a proxy."""

import contextlib
import hashlib
import re

from harness.case import case
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.second_door import cluster_with_second_door
from harness.wait import eventually, holds_for


@contextlib.contextmanager
def second_door():
    with cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 1, *flags)) as (_, door):
        yield door


@contextlib.contextmanager
def leader():
    with ReplicatedCluster(1) as cluster:
        yield cluster["a1"]


EVERYWHERE = {"alone": standalone, "door": second_door, "leader": leader}
CALL = "return redis.call(unpack(ARGV))"


def words(command):
    return command.split() if isinstance(command, str) else command


def pipeline(client, *commands):
    client.send(b"".join(encode(*words(command)) for command in commands))
    return [client.reply() for _ in commands]


def transaction(client, *commands):
    return pipeline(client, "MULTI", *commands, "EXEC")[-1]


def figure(client, name):
    return int(re.search(rf"\n{name}:(\d+)", client.command("INFO").decode())[1])


def sha1(script):
    return hashlib.sha1(script.encode()).hexdigest()


@case(variants=EVERYWHERE)
def no_touch_leaves_keys_idle(place):
    with place() as node, node.connect() as client:
        pipeline(client, "SET k 1", "RPUSH l a b c", "XADD s 1 f v")
        dumps = {key: client.command("DUMP", key) for key in "kls"}

        def touches(key, *commands):
            assert client.command("RESTORE", key, 0, dumps[key], "REPLACE", "IDLETIME", 1000) == "OK"
            replies = pipeline(client, *commands)
            assert not any(isinstance(reply, ReplyError) for reply in replies), replies
            return client.command("OBJECT", "IDLETIME", key) < 1000

        script = lambda *args: ("EVAL", CALL, 1, "k", *args)
        uses = [("k", "GET k"), ("k", "MGET k other"), ("k", "INCR k"), ("k", "SET k 2"), ("k", "SETNX k 2"), ("k", "INCR k", "GET k", "INCR k")]
        uses += [("k", "MULTI", "GET k", "INCR k", "EXEC"), ("k", script("GET", "k")), ("k", script("INCR", "k"))]
        uses += [("l", "BLPOP l 0"), ("s", "XREAD BLOCK 0 STREAMS s 0")]
        assert [use for use in uses if not touches(*use)] == []
        assert client.command("CLIENT", "NO-TOUCH", "ON") == "OK"
        assert [use for use in uses if touches(*use)] == []
        assert touches("k", "TOUCH k") and touches("k", script("TOUCH", "k")) and touches("k", "MULTI", "TOUCH k", "EXEC")
        assert not touches("k", "INCR k", "CLIENT NO-TOUCH OFF") and touches("k", "GET k", "CLIENT NO-TOUCH ON")
        assert touches("k", "MULTI", "CLIENT NO-TOUCH OFF", "GET k", "CLIENT NO-TOUCH ON", "EXEC") and not touches("k", "GET k")
        assert touches("k", "RESET", "GET k")


@case(variants=EVERYWHERE)
def a_pause_of_writes_lets_read_only_scripts_pass(place):
    reads, writes = "#!lua flags=no-writes\nreturn 1", "return 2"
    library = """#!lua name=both
        redis.register_function{function_name='Reads', callback=function() return 1 end, flags={'no-writes'}}
        redis.register_function('writes', function() return 2 end)"""
    with place() as node, contextlib.ExitStack() as stack:
        admin, reader, *writers = (stack.enter_context(node.connect("admin")) for _ in range(5))
        pipeline(admin, ("FUNCTION", "LOAD", library), ("SCRIPT", "LOAD", writes))
        pipeline(writers[2], "MULTI", "FCALL reads 0", "FCALL writes 0")
        assert admin.command("CLIENT", "PAUSE", 60_000, "WRITE") == "OK"
        passing = [("EVALSHA", reader.command("SCRIPT", "LOAD", reads).upper(), 0), "FCALL READS 0", ("EVAL", reads, 0)]
        assert pipeline(reader, *passing) == transaction(reader, *passing) == [1, 1, 1]
        writers[0].send_command("EVALSHA", sha1(writes), 0)
        writers[1].send_command("FCALL", "writes", 0)
        writers[2].send_command("EXEC")
        eventually(lambda: figure(admin, "blocked_clients") == 3, "scripts that may write are held")
        holds_for(lambda: figure(admin, "blocked_clients") == 3, "they stay held", 0.2, 0.05)
        assert admin.command("CLIENT", "UNPAUSE") == "OK"
        assert [writer.reply() for writer in writers] == [2, 2, [1, 2]]

        # The flags are those of the function as it is now.
        assert admin.command("FUNCTION", "LOAD", "REPLACE", library.replace("'no-writes'", "")) == b"both"
        assert admin.command("CLIENT", "PAUSE", 60_000, "WRITE") == "OK"
        reader.send_command("FCALL", "reads", 0)
        eventually(lambda: figure(admin, "blocked_clients") == 1, "the new function is held")
        assert admin.command("CLIENT", "UNPAUSE") == "OK" and reader.reply() == 1


@case()
def a_paused_server_keeps_expired_keys():
    with standalone() as node, node.connect("admin") as admin:
        assert transaction(admin, "SET read 1 PX 10", "SET unread 1 PX 10", "CLIENT PAUSE 60000 WRITE") == ["OK"] * 3
        eventually(lambda: admin.command("GET", "read") is None, "the key is absent")
        holds_for(lambda: (figure(admin, "expired_keys"), admin.command("DBSIZE")) == (0, 2), "no key is removed", 0.4, 0.1)
        assert pipeline(admin, "CLIENT UNPAUSE", "GET read") == ["OK", None] and figure(admin, "expired_keys") >= 1
        eventually(lambda: admin.command("DBSIZE") == 0, "both keys are removed")


@case(variants=EVERYWHERE)
def a_script_of_a_transaction_is_known_once_it_has_run(place):
    is_unknown = lambda reply: str(reply).startswith("NOSCRIPT")
    run, call = (lambda text: ("EVAL", text, 0)), (lambda text: ("EVALSHA", sha1(text), 0))
    with place() as node, node.connect() as client:
        early, *later = transaction(client, call("return 1"), run("return 1"), call("return 1"))
        assert is_unknown(early) and later == [1, 1], (early, later)
        assert pipeline(client, "MULTI", run("return 2"), "EXEC", call("return 2"))[-2:] == [[2], 2]
        *_, aborted, after = pipeline(client, "WATCH k", "INCR k", "MULTI", run("return 3"), "EXEC", call("return 3"))
        assert aborted is None and is_unknown(after), after
        assert client.command(*run("return 4")) == 4
        assert is_unknown(pipeline(client, "MULTI", "SCRIPT FLUSH", "EXEC", call("return 4"))[-1])


@case(variants=EVERYWHERE)
def commands_at_the_start_of_a_transaction_take_effect_first(place):
    with place() as node, node.connect("admin") as client, node.connect() as worker:
        assert transaction(client, "CONFIG SET hash-max-listpack-entries 0", "HSET h f v", "OBJECT ENCODING h") == ["OK", 1, b"hashtable"]
        worker.send_command("BLPOP", "jobs", 0)
        eventually(lambda: figure(client, "blocked_clients") == 1, "the worker waits")
        worker_id = re.search(r"id=(\d+) .* cmd=blpop", client.command("CLIENT", "LIST").decode())[1]
        assert transaction(client, f"CLIENT UNBLOCK {worker_id}", "SET k 1") == [1, "OK"] and worker.reply() is None
        assert transaction(client, "SUBSCRIBE chat", "PUBLISH chat hello", "GET k") == [[b"subscribe", b"chat", 1], 1, b"1"]
        assert client.reply() == [b"message", b"chat", b"hello"]


@case()
def info_at_the_start_of_a_transaction_does_not_show_its_writes():
    with standalone() as node, node.connect("admin") as client:
        assert client.command("WATCH", "k") == "OK"
        before, _, after = transaction(client, "INFO keyspace", "SET k 1", "INFO keyspace")
        assert b"keys=" not in before and b"keys=1" in after, (before, after)
        assert pipeline(client, "WATCH k", "INCR k", "MULTI", "INFO keyspace", "SET k 1", "EXEC", "GET k")[-2:] == [None, b"2"]
        assert transaction(client, "CONFIG RESETSTAT", "GET k") == ["OK", b"2"] and figure(client, "keyspace_hits") == 1


@case()
def a_transaction_whose_order_cannot_be_kept_is_refused():
    with standalone() as node, node.connect("admin") as client:
        for commands in (
            ("MULTI", "SET k 1", "CONFIG SET hash-max-listpack-entries 0", "HSET h f v"),
            ("MULTI", "SET k 1", "CLIENT NO-TOUCH ON", "GET k"),
            ("MULTI", "PING", "SUBSCRIBE chat", "PUBLISH chat hello", "GET k"),
            ("WATCH k", "MULTI", "SUBSCRIBE chat", "SET k 1"),
        ):
            *_, refusal, outcome = map(str, pipeline(client, *commands, "EXEC"))
            assert "send it before MULTI" in refusal and outcome.startswith("EXECABORT"), (commands, refusal, outcome)
        assert client.command("DBSIZE") == 0
        # Here the order makes no difference.
        harmless = ("SET k 1", "CLIENT SETNAME me", "CONFIG SET slowlog-max-len 5", "INCR k", "CONFIG SET hash-max-listpack-entries 0", "GET k")
        assert transaction(client, *harmless) == ["OK", "OK", "OK", 2, "OK", b"2"]


@case(variants=EVERYWHERE)
def client_list_counts_watched_keys(place):
    with place() as node, node.connect("admin") as client:
        watched = lambda about: int(re.search(rb" multi=-?\d+ watch=(\d+) qbuf=", client.command("CLIENT", *about))[1])
        for ending in (["UNWATCH"], ["MULTI", "EXEC"], ["MULTI", "DISCARD"], ["RESET"]):
            assert pipeline(client, "WATCH a b", "WATCH b c") == ["OK", "OK"]
            assert watched(["INFO"]) == watched(["LIST", "ID", client.command("CLIENT", "ID")]) == 3
            pipeline(client, *ending)
            assert watched(["INFO"]) == 0, ending


@case(variants=EVERYWHERE)
def a_woken_client_executes_its_whole_command_again(place):
    with place() as node, node.connect("admin") as client, node.connect() as worker:

        def reply_after(*commands):
            client.command("DEL", "{q}a", "{q}b")
            worker.send_command("BLPOP", "{q}a", "{q}b", 0)
            eventually(lambda: figure(client, "blocked_clients") == 1, "the worker waits")
            transaction(client, *commands)
            return worker.reply()

        assert reply_after("RPUSH {q}b 1", "RPUSH {q}a 2") == [b"{q}a", b"2"]
        assert str(reply_after("SET {q}a text", "RPUSH {q}b 1")).startswith("WRONGTYPE")
        assert client.command("LRANGE", "{q}b", 0, -1) == [b"1"]


@case(variants=EVERYWHERE)
def writes_that_change_nothing_count_for_watch_as_in_redis(place):
    with place() as node, node.connect() as client, node.connect() as other:
        pipeline(client, "RPUSH l a b", "SET k 1", "XGROUP CREATE s g 0 MKSTREAM", "XADD s 1 f v")
        counts = {"LTRIM l 0 -1": True, "LMOVE l l LEFT LEFT": True, "GETEX k PERSIST": False, "SETBIT k 0 0": False}
        counts |= {"BITFIELD k INCRBY u2 0 0": False, "XREADGROUP GROUP g c STREAMS s >": False, "XACK s g 1": False, "XDEL s 1": True}
        for command, aborts in counts.items():
            assert client.command("WATCH", "l", "k", "s") == "OK" and not isinstance(other.command(*words(command)), ReplyError)
            assert (transaction(client, "INCR done") is None) == aborts, command


@case(variants=EVERYWHERE)
def xread_and_a_move_in_place_send_the_events_of_redis(place):
    with place() as node, node.connect("admin") as client, node.connect() as listener:
        assert pipeline(client, "RPUSH {q}l a b", "CONFIG SET notify-keyspace-events Klm") == [2, "OK"]
        listener.command("PSUBSCRIBE", "__keyspace@0__:{q}*")
        pipeline(client, "XREAD STREAMS {q}s {q}t 0 0", "LMOVE {q}l {q}l LEFT LEFT")
        heard = [(channel[-1:], event) for _, _, channel, event in (listener.reply() for _ in range(6))]
        assert heard == [(b"s", b"keymiss"), (b"t", b"keymiss")] * 2 + [(b"l", b"lpush"), (b"l", b"lpop")], heard


@case(variants=EVERYWHERE)
def a_pattern_for_all_channels_gets_key_events_only_once_they_are_configured(place):
    with place() as node, node.connect("admin") as client, node.connect() as to_all, node.connect() as to_events:
        to_all.command("PSUBSCRIBE", "*")
        to_events.command("PSUBSCRIBE", "__keyevent@*")
        for setting, gets_events in ((None, False), ("AKE", True), ("default", False)):
            assert setting is None or client.command("CONFIG", "SET", "notify-keyspace-events", setting) == "OK"
            assert client.command("SET", "k", 1) == "OK" and to_events.reply()[2:] == [b"__keyevent@0__:set", b"k"]
            assert client.command("PUBLISH", "end", "") == 1
            expected = [b"__keyspace@0__:k", b"__keyevent@0__:set"] * gets_events + [b"end"]
            assert sorted(to_all.reply()[2] for _ in expected) == sorted(expected), setting


@case(variants={"alone": standalone, "leader": leader})
def a_message_does_not_overtake_the_event_of_an_earlier_write(place):
    with place() as node, node.connect() as client, node.connect() as listener:
        pipeline(listener, "SUBSCRIBE __keyevent@0__:set", "SUBSCRIBE done")
        for number in range(100):
            assert pipeline(client, f"SET k {number}", "PUBLISH done all") == ["OK", 1]
            assert [listener.reply()[2] for _ in range(2)] == [b"k", b"all"], number
