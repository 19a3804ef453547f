"""What test suites that were written for Redis do before their cases: an error there would end the whole file."""

import contextlib

from harness.case import case
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError
from harness.second_door import cluster_with_second_door
from harness.wait import eventually

# Both names of each, what Redis 7.0 has, and another value.
SIZES = {
    "hash-max-listpack-entries": (512, 0),
    "zset-max-ziplist-entries": (128, 0),
    "set-max-intset-entries": (512, 1),
    "list-max-ziplist-size": (-2, 5),
    "list-compress-depth": (0, 2),
    "stream-node-max-entries": (100, 10),
    "latency-monitor-threshold": (0, 200),
    "lua-time-limit": (5000, 100),
}


@contextlib.contextmanager
def second_door():
    with cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 2, *flags)) as (_, door):
        yield door


EVERYWHERE = {"alone": standalone, "door": second_door}


def shown(connection, name):
    return connection.command("CONFIG", "GET", name)[1].decode()


@case(variants=EVERYWHERE)
def settings_of_redis_can_be_set(place):
    with place() as node, node.connect("admin") as connection:
        for name, (before, other) in SIZES.items():
            assert shown(connection, name) == str(before), name
            assert connection.command("CONFIG", "SET", name, str(other)) == "OK", name
            assert shown(connection, name) == str(other), name
        assert shown(connection, "list-max-listpack-size") == "5"  # the other name of the same
        # To set what is so anyway is no mistake.
        for name in ("save", "appendonly", "timeout", "maxmemory", "maxmemory-policy", "maxclients"):
            assert connection.command("CONFIG", "SET", name, shown(connection, name)) == "OK", name
        for name, value in {"save": "900 1", "appendonly": "yes", "databases": "16"}.items():
            assert "immutable" in str(connection.command("CONFIG", "SET", name, value)), name
        # These would be promises.
        for name in ("requirepass", "appendfsync", "min-replicas-to-write"):
            assert "Unknown option" in str(connection.command("CONFIG", "SET", name, "1")), name


@case(variants=EVERYWHERE)
def sizes_of_packed_values_reach_the_keys(place):
    """Through a proxy, too: it has no keys, and tells all data servers."""
    with place() as node, node.connect("admin") as connection:
        say = connection.command
        for entries, encoding in ((0, b"hashtable"), (512, b"listpack")):
            assert say("CONFIG", "SET", "hash-max-ziplist-entries", str(entries), "slowlog-max-len", "100") == "OK"
            for database in ("0", "1", "2", "3"):
                assert say("SELECT", database) == "OK" and say("DEL", "h") in (0, 1)
                assert say("HSET", "h", "f", "v") == 1 and say("OBJECT", "ENCODING", "h") == encoding, (entries, database)
        refused = say("CONFIG", "SET", "hash-max-ziplist-entries", "0", "zset-max-ziplist-entries", "many")
        assert isinstance(refused, ReplyError) and shown(connection, "hash-max-listpack-entries") == "512", refused


@case()
def streams_are_trimmed_in_steps_that_can_be_set():
    """By a cache: replicas have to agree."""
    with standalone() as node, node.connect("admin") as connection:
        say = connection.command
        for number in range(1, 101):
            say("XADD", "s", str(number), "f", "v")
        assert say("XTRIM", "s", "MAXLEN", "~", "45") == 0
        assert say("CONFIG", "SET", "stream-node-max-entries", "10") == "OK"
        assert say("XTRIM", "s", "MAXLEN", "~", "45", "LIMIT", "30") == 30
        assert say("XTRIM", "s", "MAXLEN", "~", "45") == 20


@case(variants=EVERYWHERE)
def functions_can_be_flushed(place):
    with place() as node, node.connect() as connection:
        assert connection.command("FUNCTION", "FLUSH") == connection.command("FUNCTION", "FLUSH", "SYNC") == "OK"
        assert "SYNC|ASYNC" in str(connection.command("FUNCTION", "FLUSH", "NOW"))
        assert connection.command("FUNCTION", "LIST") == []
        assert "No functions registered" in str(connection.command("FUNCTION", "LOAD", "#!lua name=a\n"))


@case(variants=EVERYWHERE)
def cached_scripts_are_counted(place):
    with place() as node, node.connect() as connection:
        for number in range(10):
            connection.command("SCRIPT", "LOAD", f"return {number}")
        assert b"number_of_cached_scripts:10\r" in connection.command("INFO", "memory")
        assert connection.command("SCRIPT", "FLUSH") == "OK"
        assert b"number_of_cached_scripts:0\r" in connection.command("INFO", "memory")


@case(variants=EVERYWHERE)
def confirmations_come_to_silent_clients(place):
    """CLIENT REPLY OFF is about replies, not about messages."""
    with place() as node, node.connect() as silent, node.connect() as other:
        silent.send(b"CLIENT REPLY OFF\r\nPSUBSCRIBE c*\r\n")
        assert silent.reply() == [b"psubscribe", b"c*", 1]
        assert other.command("PUBLISH", "ch", "text") == 1
        assert silent.reply() == [b"pmessage", b"c*", b"ch", b"text"]
        silent.send(b"NOSUCH\r\nPUNSUBSCRIBE\r\nPING\r\nCLIENT REPLY ON\r\n")
        assert silent.reply() == [b"punsubscribe", b"c*", 0] and silent.reply() == "OK"


@case(variants=EVERYWHERE)
def client_list_shows_transactions(place):
    with place() as node, node.connect() as connection, node.connect("admin") as admin:
        connection.command("CLIENT", "SETNAME", "writer")
        connection.command("MULTI")
        connection.command("SET", "a", "b")
        lines = admin.command("CLIENT", "LIST").decode().splitlines()
        line = next(line for line in lines if "name=writer" in line)
        assert " flags=x " in line and " multi=1 " in line and " cmd=set " in line, line


@case(variants=EVERYWHERE)
def transactions_while_a_script_runs(place):
    """What comes during a script that takes too long spoils them."""
    with place() as node, node.connect("admin") as admin, node.connect() as busy, node.connect() as client:
        admin.command("CONFIG", "SET", "lua-time-limit", "10")
        assert client.command("MULTI") == "OK" and client.command("INCR", "x") == "QUEUED"
        busy.send_command("EVAL", "while true do end", "0")
        eventually(lambda: str(admin.command("PING")).startswith("BUSY"), "the script takes too long")
        assert str(admin.command("GET", "x")).startswith("BUSY") and admin.command("CONFIG", "GET", "port")[0] == b"port"
        assert str(client.command("EXEC")).startswith("EXECABORT Transaction discarded because of: BUSY")
        assert client.command("MULTI") == "OK" and str(client.command("INCR", "x")).startswith("BUSY")
        assert str(client.command("EXEC")).startswith("EXECABORT Transaction discarded because of: BUSY")
        assert client.command("MULTI") == "OK" and str(client.command("INCR", "x")).startswith("BUSY")
        assert admin.command("SCRIPT", "KILL") == "OK" and "killed" in str(busy.reply())
        eventually(lambda: admin.command("PING") == "PONG", "the script is over")
        assert client.command("INCR", "x") == "QUEUED" and str(client.command("EXEC")).startswith("EXECABORT")
        assert client.command("GET", "x") is None


def transaction(connection, *commands):
    """The reply to EXEC of commands given as texts."""
    assert connection.command("MULTI") == "OK"
    for command in commands:
        assert connection.command(*command.split()) == "QUEUED", command
    return connection.command("EXEC")


@case(variants=EVERYWHERE)
def transactions_with_commands_about_the_server(place):
    """Their replies have their places among those of the commands on keys."""
    with place() as node, node.connect("admin") as connection:
        say = connection.command
        replies = transaction(connection, "SET a 1", "CONFIG SET slowlog-max-len 77", "INCR a", "CLIENT SETNAME me", "CLIENT GETNAME", "PING", "GET a")
        assert replies == ["OK", "OK", 2, "OK", b"me", "PONG", b"2"], replies
        assert shown(connection, "slowlog-max-len") == "77"
        assert b"redis_version" in transaction(connection, "INFO server")[0]
        # Nothing of it happens if a watched key has changed.
        assert say("WATCH", "a") == "OK" and say("INCR", "a") == 3
        assert transaction(connection, "CONFIG SET slowlog-max-len 78", "GET a") is None and shown(connection, "slowlog-max-len") == "77"


@case(variants=EVERYWHERE)
def transactions_choose_their_database(place):
    with place() as node, node.connect() as connection:
        say = connection.command
        assert transaction(connection, "SELECT 5", "SET a five", "GET a") == ["OK", "OK", b"five"]
        assert say("GET", "a") == b"five" and say("SELECT", "6") == "OK" and say("GET", "a") is None
        # Another database may be on another shard.
        assert say("MULTI") == "OK" and say("SET", "a", "six") == "QUEUED" and say("SELECT", "5") == "QUEUED"
        assert "the keys of one database" in str(say("GET", "a")) and str(say("EXEC")).startswith("EXECABORT")
        assert say("GET", "a") is None and say("WATCH", "a") == "OK" and say("SELECT", "5") == "OK"
        assert "another database are being watched" in str(say("WATCH", "a")) and say("UNWATCH") == say("WATCH", "a") == "OK"


@case(variants=EVERYWHERE)
def memory_can_be_bounded_for_a_while(place):
    """Commands that need memory are refused when they are queued, as they are outside of a transaction."""
    with place() as node, node.connect("admin") as admin, node.connect() as client:
        before = shown(admin, "maxmemory")
        assert admin.command("SET", "a", "1") == "OK"
        assert admin.command("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "1") == "OK"
        assert shown(admin, "maxmemory") == "1" and shown(admin, "maxmemory-policy") == "noeviction"
        eventually(lambda: str(client.command("SET", "a", "2")).startswith("OOM"), "there is no memory")

        def is_refused_in_a_transaction():
            assert client.command("MULTI") == "OK"
            reply, ended = client.command("SET", "a", "3"), client.command("EXEC")
            return str(reply).startswith("OOM") and str(ended).startswith("EXECABORT")

        eventually(is_refused_in_a_transaction, "it is known where commands are queued")
        assert client.command("GET", "a") == b"1" and admin.command("CONFIG", "SET", "maxmemory", before) == "OK"
        eventually(lambda: client.command("SET", "a", "4") == "OK", "there is memory")


@case(variants=EVERYWHERE)
def times_of_commands_are_shown(place):
    with place() as node, node.connect("admin") as admin:
        for _ in range(3):
            admin.command("SET", "a", "1")
        name, figures = admin.command("LATENCY", "HISTOGRAM", "set", "nosuch")
        assert name == b"set" and figures[:3] == [b"calls", 3, b"histogram_usec"] and figures[3][-1] == 3, figures
        assert admin.command("LATENCY", "HISTOGRAM", "lpush") == []


@case(variants=EVERYWHERE)
def clients_that_are_shown_as_blocked_are_in_line(place):
    """Suites wait for that before they go on."""
    with place() as node, node.connect("admin") as admin, node.connect() as waiting:
        admin.command("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
        for _ in range(50):
            waiting.send_command("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">")
            while b"blocked_clients:1" not in admin.command("INFO", "clients"):
                pass
            admin.command("DEL", "s")
            assert str(waiting.reply()).startswith("NOGROUP"), "it has come too late"
            admin.command("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")


@case(variants=EVERYWHERE)
def slow_log_has_commands_that_waited(place):
    """Once they are over, as their clients have said them."""
    with place() as node, node.connect("admin") as admin, node.connect() as waiting:
        admin.command("CONFIG", "SET", "slowlog-log-slower-than", "0")
        waiting.send_command("BLPOP", "list", "0")
        eventually(lambda: b"blocked_clients:1" in admin.command("INFO", "clients"), "it waits")

        def logged():
            return [entry[3] for entry in admin.command("SLOWLOG", "GET", "-1") if entry[3][0].upper() == b"BLPOP"]

        assert logged() == []
        assert admin.command("LPUSH", "list", "a") == 1 and waiting.reply() == [b"list", b"a"]
        assert logged() == [[b"BLPOP", b"list", b"0"]], logged()
        admin.command("EVAL", "return 1", "0")
        newest = [entry[3] for entry in admin.command("SLOWLOG", "GET", "3")]
        assert any(words[0].lower() == b"eval" for words in newest), newest


@case(variants=EVERYWHERE)
def scripts_see_sets_in_order(place):
    with place() as node, node.connect() as connection:
        members = [b"%d" % number for number in range(200, 500)] + [b"a", b"aa", b"z"]
        connection.command("SADD", "s", *members)
        script = "return redis.call('SORT', KEYS[1], 'BY', 'nosort')"
        assert connection.command("EVAL", script, "1", "s") == sorted(members)
