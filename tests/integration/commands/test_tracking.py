"""CLIENT TRACKING, MONITOR and CLIENT PAUSE, at a proxy with two workers and at a data server."""

import contextlib
import functools

from harness import http
from harness.case import case
from harness.cluster import Cluster, keys_of, standalone
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.wait import eventually

PLACES = {"proxy": functools.partial(http.BOTH["proxy"], "--threads", "2"), "dataserver": standalone}


def tracking(node, *options, user=()):
    connection = node.connect()
    assert connection.command("HELLO", 3, *user)[b"proto"] == 3
    assert connection.command("CLIENT", "TRACKING", "ON", *options) == "OK"
    return connection


def invalidated(connection, last):
    """The keys of the next invalidations, up to `last`. Keys of one shard come in order."""
    keys = []
    while last not in keys:
        kind, *_, names = connection.reply()
        assert kind in (b"invalidate", b"message"), kind
        keys += [name.decode() for name in names]
    return keys


def write(node, *keys):
    with node.connect() as connection:
        for key in keys:
            assert connection.command("SET", key, "new") == "OK"


@case(timeout=60, variants=PLACES, slow=True)
def every_kind_of_change_invalidates(place):
    changes = [["SET", "k", 2], ["DEL", "k"], ["RENAME", "k", "{k}2"], ["EVAL", "redis.call('incr', KEYS[1])", 1, "k"]]
    with place() as node, node.connect() as writer, tracking(node) as cache:
        for change in changes:
            assert writer.command("SET", "k", 1) == "OK"
            assert cache.command("MGET", "k", "a", "b") == [b"1", None, None]
            writer.command(*change)
            assert invalidated(cache, "k") == ["k"], change
        write(node, "a")
        assert invalidated(cache, "a") == ["a"]
        writer.command("SET", "brief", 1, "PX", 1500)
        assert cache.command("GET", "brief") == b"1"
        assert invalidated(cache, "brief") == ["brief"]
        writer.command("FLUSHALL")
        assert cache.reply() == [b"invalidate", None]


@case(timeout=60)
def an_eviction_invalidates():
    with Cluster(1, dataserver_flags=("--max-memory", "4mb")) as cluster, cluster.proxy.connect() as writer, tracking(cluster.proxy) as cache:
        write(cluster.proxy, "old")
        assert cache.command("GET", "old") == b"new"
        for number in range(1000):
            assert writer.command("SET", number, "x" * 50_000) == "OK"
        assert writer.command("EXISTS", "old") == 0
        assert invalidated(cache, "old") == ["old"]


@case(timeout=60, variants=PLACES)
def modes_choose_the_keys(place):
    with place() as node:
        with tracking(node, "OPTIN") as cache:
            for words in ("CLIENT CACHING YES", "MULTI", "PTTL {t}a", "GET {t}c", "EXEC", "GET {t}b"):
                assert not isinstance(cache.command(*words.split()), ReplyError)
            write(node, "{t}a", "{t}b", "{t}c")
            assert invalidated(cache, "{t}c") == ["{t}a", "{t}c"]
        with tracking(node, "OPTOUT", "NOLOOP") as cache:
            for words in ("CLIENT CACHING NO", "GET {t}a", "GET {t}b", "SET {t}b own", "GET {t}c"):
                assert cache.command(*words.split()) in ("OK", b"new")
            write(node, "{t}a", "{t}c")
            assert invalidated(cache, "{t}c") == ["{t}c"]
        with node.connect("admin") as admin:
            assert admin.command("ACL", "SETUSER", "u", "on", ">secret", "+@all", "~*open") == "OK"
        with tracking(node, "BCAST", "PREFIX", "{t}p:", user=("AUTH", "u", "secret")) as cache:
            write(node, "{t}q:open", "{t}p:hidden", "{t}p:open")
            assert invalidated(cache, "{t}p:open") == ["{t}p:open"]


@case(timeout=60, variants=PLACES)
def redirect_reaches_a_client_of_any_worker(place):
    with place() as node, node.connect() as listener, contextlib.ExitStack() as stack:
        target = listener.command("CLIENT", "ID")
        listener.command("SUBSCRIBE", "__redis__:invalidate")
        for number in range(8):
            cache = stack.enter_context(node.connect())
            assert "does not exist" in str(cache.command("CLIENT", "TRACKING", "ON", "REDIRECT", 1))
            assert cache.command("CLIENT", "TRACKING", "ON", "REDIRECT", target) == "OK"
            assert cache.command("CLIENT", "GETREDIR") == target
            assert cache.command("GET", number) is None
            write(node, number)
            assert invalidated(listener, str(number)) == [str(number)]


@case(timeout=60, variants=PLACES)
def monitor_shows_the_commands_of_every_shard(place):
    with place() as node, node.connect("admin") as monitor, node.connect() as client:
        assert "NOPERM" in str(client.command("MONITOR"))
        assert monitor.command("MONITOR") == "OK"
        for number in range(20):
            client.command("SET", number, "a\nb")
            line = monitor.reply()
            assert line.endswith(f'] "SET" "{number}" "a\\nb"'), line
        client.command("EVAL", "return redis.call('get', KEYS[1])", 1, "k")
        assert '"EVAL"' in monitor.reply()
        line = monitor.reply()
        assert line.endswith('[0 lua] "get" "k"'), line
        client.command("SET", "k", "x" * 100_000)
        assert len(monitor.reply()) < 1200


@case(timeout=60, variants=PLACES)
def a_pause_holds_writes_and_loses_none(place):
    with place() as node, node.connect("admin") as admin, contextlib.ExitStack() as stack:
        writers = [stack.enter_context(node.connect()) for _ in range(4)]
        assert admin.command("CLIENT", "PAUSE", 50_000, "WRITE") == "OK"
        for writer in writers:
            writer.send(encode("INCR", "n") * 50)
        assert writers[0].outcome(0.3) == ("silent", b"")
        writers[0].settimeout(10)
        assert admin.command("GET", "n") is None
        eventually(lambda: b"blocked_clients:4" in admin.command("INFO", "clients"), "they count as blocked")
        reading = ("EVAL", "#!lua flags=no-writes\nreturn 7", 0)
        assert [admin.command(*words) for words in (reading, ["MULTI"], reading, ["EXEC"])] == [7, "OK", "QUEUED", [7]]
        assert admin.command("CLIENT", "UNPAUSE") == "OK"
        assert sorted(writer.reply() for writer in writers for _ in range(50)) == list(range(1, 201))


@case(timeout=60, variants=PLACES, slow=True)
def a_pause_drops_the_writes_of_clients_that_gave_up_and_delays_no_stop(place):
    with contextlib.ExitStack() as stack, place() as node, node.connect("admin") as admin:
        assert admin.command("CLIENT", "PAUSE", 50_000, "WRITE") == "OK"
        for size in (1, 1_000_000):
            with node.connect() as impatient:
                assert impatient.command("CLIENT", "SETNAME", "impatient") == "OK"
                impatient.send_command("SET", "k", "x" * size)
                assert impatient.outcome(0.2) == ("silent", b"")
        eventually(lambda: b"impatient" not in admin.command("CLIENT", "LIST"), "they have left")
        assert admin.command("CLIENT", "UNPAUSE") == "OK"
        assert admin.command("CLIENT", "PAUSE", 50_000, "WRITE") == "OK"
        assert admin.command("EXISTS", "k") == 0
        held = stack.enter_context(node.connect())
        held.send_command("SET", "k", "v")
        assert held.outcome(0.2) == ("silent", b"")


@case(timeout=60)
def a_shard_that_is_down_does_not_silence_another():
    with Cluster(2) as cluster, tracking(cluster.proxy, "BCAST") as cache, cluster.proxy.connect() as listener, cluster.proxy.connect() as writer:
        [key] = keys_of(cluster.owners(), "a", 1)
        listener.command("PSUBSCRIBE", "*")
        cluster["b"].kill()
        cluster.proxy.wait_log("is down")
        cluster["a"].kill()
        cluster["a"].start()
        eventually(lambda: writer.command("PUBLISH", key, "news") == 1, "the pattern is renewed")
        assert listener.reply()[-1] == b"news"
        eventually(lambda: writer.command("SET", key, 1) == "OK" and key.encode() in cache.outcome(0.1)[1], "the broadcast is renewed")
        cluster["b"].start()


@case(timeout=60, variants=PLACES)
def a_smaller_table_invalidates_the_oldest_keys(place):
    with place() as node, node.connect("admin") as admin, tracking(node) as cache:
        cache.command("MGET", "a", "b", "c")
        assert admin.command("CONFIG", "SET", "tracking-table-max-keys", 1) == "OK"
        assert invalidated(cache, "b") == ["a", "b"] and cache.command("PING") == "PONG"


@case(timeout=60, variants={"cache": lambda: Cluster(1), "durable": lambda: ReplicatedCluster(1, 1)})
def noloop_silences_only_the_own_scripts(make):
    script = ("EVAL", "return redis.call('incr', KEYS[1])", 1)
    with make() as cluster, tracking(cluster.proxy, "NOLOOP") as cache, tracking(cluster.proxy, "NOLOOP") as other:
        cache.command("MGET", "a", "b")
        assert cache.command(*script, "a") == other.command(*script, "b") == 1
        assert invalidated(cache, "b") == ["b"]


@case(timeout=60)
def the_reply_to_a_flush_precedes_its_invalidation():
    with ReplicatedCluster(1, 2) as cluster, tracking(cluster.proxy) as cache:
        for _ in range(30):
            assert cache.command("GET", "k") is None and cache.command("FLUSHDB") == "OK"
            assert cache.reply() == [b"invalidate", None]
