"""Commands, transactions and scripts on keys of several shards, in database 0."""

import contextlib
import json
import re
import time

from harness.case import case, note
from harness.cluster import Cluster, keys_of
from harness.replicas import ReplicatedCluster
from harness.spread_bank import PAY, SpreadBank
from harness.wait import eventually

PLACES = {"caches": lambda *flags: Cluster(3, *flags), "logs": lambda *flags: ReplicatedCluster(1, 3, *flags)}
QUEUE = """
local job = redis.call('RPOPLPUSH', KEYS[1], KEYS[2])
redis.call('HSET', KEYS[3], 'job', job, 'picked', redis.call('SPOP', KEYS[4]))
redis.call('PEXPIRE', KEYS[3], 100000)
redis.call('PUBLISH', 'jobs', job)
return {job, redis.call('LLEN', KEYS[1])}"""
LATEST = 2**63 - 1
SESSION = (
    "SET greeting hello EX 100", "RENAME greeting other", "TTL other", "RENAME greeting other", "COPY other third", "RENAMENX other third",
    "MSETNX m1 1 m2 2", "MSETNX m2 3 m3 4", "LCS other third", "BITOP XOR bits other m1", "GET bits",
    "RPUSH todo a b c d", "LMOVE todo doing LEFT RIGHT", "RPOPLPUSH todo doing", "LMOVE none doing LEFT LEFT", "LMOVE todo m1 LEFT LEFT",
    "LMOVE todo doing UP DOWN", "LMPOP 2 none doing LEFT", "SORT todo ALPHA STORE sorted", "LRANGE sorted 0 -1",
    "SADD s1 1 2 3", "SADD s2 3 4", "SMOVE s1 s2 1", "SMOVE s1 s2 9", "SMOVE none m1 1", "SMOVE s1 m1 2", "SINTERSTORE s3 s1 s2", "SINTERCARD 2 s1 s2",
    "ZADD z1 1 a 2 b", "ZUNIONSTORE z2 2 z1 s1 WEIGHTS 2 3", "ZRANGE z2 0 -1 WITHSCORES", "ZRANGESTORE z3 z2 0 1", "ZDIFF 2 z2 z3",
    "PFADD p1 a b", "PFMERGE p2 p1 none", "PFCOUNT p1 p2", "XADD x1 1-1 f v", "XADD x2 2-1 f v", "XREAD STREAMS x1 x2 0 0",
    "WATCH m1 m2 none", "MULTI", "INCR m1", "INCR other", "MGET m1 none m2", "PING", "DEL m2 none third", "RENAME s3 s4", "SCARD s4", "EXEC",
    "WATCH m1 none", "SET none 1", "MULTI", "INCR m1", "INCR m2", "EXEC", "MULTI", "GET m1", "LLEN todo", "EXISTS m1 m1 m2", "EXEC",
    f"SET far 1 PXAT {LATEST}", f"SET near 1 PXAT {LATEST - 1}", "WATCH far near", "MULTI", "INCR far", "INCR m1", "INCR m2", "EXEC",
    "RENAME far m2", "COPY m2 far", "PEXPIRETIME far", "PEXPIRETIME m2",
    ("EVAL", QUEUE, 4, "todo", "doing", "state", "s4"), "HGETALL state", "TTL state",
    ("EVAL", "redis.call('SET', KEYS[1], 1) return redis.call('INCR', KEYS[2])", 2, "before", "todo"), "GET before",
    ("EVAL_RO", "return redis.call('MGET', KEYS[1], KEYS[2])", 2, "m1", "other"),
)


def play(node, database):
    """The replies to SESSION, and the key events and messages that it causes, by channel."""
    with node.connect() as listener, node.connect() as client:
        listener.command("PSUBSCRIBE", f"__keyspace@{database}__:*")
        listener.command("SUBSCRIBE", "jobs")
        client.command("SELECT", database)
        replies = [(line, str(client.command(*(line.split() if isinstance(line, str) else line)))) for line in SESSION]
        names = [key.decode() for key in client.command("KEYS", "*")]
        # Each key's last event follows all others of its shard.
        client.command("DEL", *names)
        events = {}
        while any(events.get(name, [""])[-1] != "del" for name in names) or "jobs" not in events:
            *_, channel, text = listener.reply()
            events.setdefault(channel.decode().rpartition(":")[2], []).append(text.decode())
        return replies, {name: events[name] for name in [*names, "jobs"]}


@case(variants=PLACES)
def database_0_answers_like_a_whole_database(place):
    with place() as cluster:
        with cluster.proxy.connect("admin") as admin:
            assert admin.command("CONFIG", "SET", "notify-keyspace-events", "KA") == "OK"
        (spread, spread_events), (whole, whole_events) = play(cluster.proxy, 0), play(cluster.proxy, 1)
        assert spread == whole, [pair for pair in zip(spread, whole) if pair[0] != pair[1]]
        assert spread_events == whole_events, (spread_events, whole_events)
        assert not any("CROSSSLOT" in reply for _, reply in spread)


@case(variants=PLACES)
def a_data_server_takes_any_keys_until_its_client_knows_the_cluster(place):
    with place() as cluster, next(iter(cluster.servers.values())).connect() as client:
        for words in (("SET", "a", 1), ("RENAME", "a", "b"), ("INCR", "b"), ("EVAL", PAY, 2, "b", "c"), ("GET", "c")):
            client.send_command(*words)
        assert [client.reply() for _ in range(5)] == ["OK", "OK", 2, 3, b"3"]
        client.command("CLUSTER", "SLOTS")
        for words in (("RENAME", "b", "c"), ("EVAL", PAY, 2, "b", "c"), ("WATCH", "b", "c")):
            assert str(client.command(*words)).startswith("CROSSSLOT"), words


@case(slow=True)
def a_bank_goes_on_through_failovers_and_a_resize():
    patient = ("--deadline", "8s")
    with ReplicatedCluster(3, 2, *patient, flags=patient, spare_shards=1) as cluster, SpreadBank(cluster.proxy) as bank:
        for shard in "ab":
            bank.flows()
            leader = cluster.leader(shard)
            leader.kill()
            bank.flows()
            leader.start()
        cluster.write(cluster.entries(*cluster.servers))
        cluster.wait_shards("abc")
        bank.flows()
        note(f"{sum(bank.counts)} transfers")


@case(slow=True)
def a_stuck_lock_is_named_and_does_not_spread():
    """The home stops while a script holds a lock on another shard."""
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as holder, cluster.proxy.connect() as client:
        owners = cluster.owners()
        (home,), (locked, free) = keys_of(owners, "a1", 1), keys_of(owners, "b1", 2)
        holder.send_command("EVAL", "redis.call('SET', KEYS[2], 'half') redis.log(redis.LOG_WARNING, 'spinning') while true do end", 2, home, locked)
        cluster["a1"].wait_log("spinning")
        cluster["a1"].pause()
        try:
            assert str(client.command("GET", locked)).startswith("CLUSTERDOWN a transaction across shards has locked the slot")
            assert client.command("SET", free, 1) == "OK"

            def reason():
                waits = json.loads(cluster.proxy.ringhold("status", "--json").stdout).get("long_waits", [])
                return next((wait["reason"] for wait in waits if wait["name"] == "slot-lock"), None)

            assert "is locked by a transaction of shard 'a'" in eventually(reason, "status names the lock", 20)
            began = time.monotonic()
            assert str(client.command("SET", locked, 1)).startswith("CLUSTERDOWN")
            note(f"refused after {time.monotonic() - began:.3f} s")
        finally:
            cluster["a1"].resume()
        eventually(lambda: client.command("GET", locked) is None, "the script is ended, and has had no effect", 20)


@case(slow=True)
def the_size_of_keys_matters_only_for_copies():
    with Cluster(3, dataserver_flags=("--buffer-memory", "128mb")) as cluster, cluster.proxy.connect() as client:
        for _ in range(70):
            client.command("RPUSH", "large", *[b"x" * 10_000] * 100)
        assert len(client.command("LMOVE", "large", "small", "LEFT", "LEFT")) == 10_000
        for words in (("MULTI",), ("LPUSH", "large", "y"), ("LLEN", "small")):
            client.command(*words)
        assert client.command("EXEC") == [7000, 1]
        error = str(client.command("RENAME", "large", "small"))
        assert "copies at most 64 MB" in error and "'large' is the largest" in error and "hash tag" in error, error
        assert any("copy the key 'large'" in server.log() for server in cluster.servers.values())
        refusal = eventually(lambda: (said := cluster.proxy.ringhold("status", "--check")).returncode == 1 and said.stdout + said.stderr, "it warns")
        assert "copy the key 'large' of 6" in refusal and "hash tag" in refusal, refusal
        assert "copy the key 'large'" in cluster.proxy.ringhold("status").stdout
        assert re.search(rb'ringhold_copied_key_bytes{shard="[abc]"} ', client.command("METRICS"))
        assert client.command("LTRIM", "large", 0, 999) == "OK" and client.command("RENAME", "large", "small") == "OK"
        assert [client.command("LLEN", key) for key in ("large", "small")] == [0, 1000]
        assert client.command("DEL", "small") == 1 and client.command("COPY", "large", "small") == 0
        eventually(lambda: cluster.proxy.ringhold("status", "--check").returncode == 0, "the warning ends with the key's size")


@case()
def nothing_is_committed_that_a_shard_cannot_take():
    with Cluster(2, dataserver_flags=("--buffer-memory", "16mb", "--max-memory", "24mb", "--eviction", "noeviction")) as cluster:
        owners, client = cluster.owners(), cluster.proxy.connect()
        (source, none), (target,) = keys_of(owners, "a", 2), keys_of(owners, "b", 1)
        for _ in range(36):
            client.command("RPUSH", source, b"x" * 250_000)
        assert "--buffer-memory" in str(client.command("RENAME", source, target))
        assert [client.command("LLEN", key) for key in (source, target)] == [36, 0]
        assert client.command("LTRIM", source, 0, 3) == "OK"
        assert any(str(client.command("SET", f"{{{source}}}{number}", b"x" * 250_000)).startswith("OOM") for number in range(200))
        assert str(client.command("COPY", source, none)).startswith("OOM")
        assert client.command("LMPOP", 2, target, source, "LEFT")[0] == source.encode() and client.command("LLEN", source) == 3
        assert str(client.command("EVAL", "return redis.error_reply('ERR unknown command x')", 2, target, source)) == "ERR unknown command x"


@case()
def a_copy_that_does_not_fit_is_not_called_executed():
    with Cluster(2, dataserver_flags=("--buffer-memory", "16mb")) as cluster, cluster.proxy.connect() as client:
        (mark,), (large,) = (keys_of(cluster.owners(), shard, 1) for shard in "ab")
        for _ in range(30):
            client.command("RPUSH", large, b"x" * 1_000_000)
        for command in (("EVAL", "redis.call('SET', KEYS[1], 1) return redis.call('LPOP', KEYS[2])", 2, mark, large), ("SUNIONSTORE", mark, large)):
            error = str(client.command(*command))
            assert "--buffer-memory" in error and "has written nothing" in error, error[:200]
            assert [client.command("EXISTS", mark), client.command("LLEN", large)] == [0, 30]


@case(slow=True, variants={"refusing": "noeviction", "evicting": "allkeys-lru"})
def transactions_at_once_share_the_free_memory(eviction):
    flags = ("--max-memory", "16mb", "--buffer-memory", "32mb", "--eviction", eviction)
    with ReplicatedCluster(1, 2, flags=flags) as cluster, contextlib.ExitStack() as stack:
        homes, bitmaps = (keys_of(cluster.owners(), server, 40) for server in ("a1", "b1"))
        clients = [stack.enter_context(cluster.proxy.connect()) for _ in homes]
        for client, home, bitmap in zip(clients, homes, bitmaps):
            assert [client.command(*words) for words in (("MULTI",), ("INCR", home), ("SETBIT", bitmap, 16_000_000, 1))][-1] == "QUEUED"
        for client in clients:
            client.send_command("EXEC")
        errors = [str(reply) for client in clients if (reply := client.reply()) != [1, 0]]
        assert all("OOM" in error for error in errors) and len(errors) <= (32 if eviction == "noeviction" else 0), errors
        assert clients[0].command("EXISTS", *homes) == len(homes) - len(errors)
        assert clients[0].command("EXISTS", *bitmaps) <= 17


@case()
def a_script_does_only_what_its_user_may():
    with Cluster(3) as cluster, cluster.proxy.connect("admin") as client:
        assert client.command("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+eval", "+get") == "OK"
        assert client.command("AUTH", "reader", "secret") == "OK"
        assert "ACL failure in script" in str(client.command("EVAL", PAY, 2, "a", "b"))
        assert client.command("GET", "a") is None


@case()
def a_waiting_client_gets_the_element_and_a_monitor_sees_one_command():
    with Cluster(3) as cluster, cluster.proxy.connect() as waiter, cluster.proxy.connect() as client, cluster.proxy.connect("admin") as monitor:
        waiter.send_command("BLPOP", "doing", 0)
        eventually(lambda: b"flags=b" in client.command("CLIENT", "LIST"), "it waits")
        client.command("RPUSH", "todo", "job")
        assert monitor.command("MONITOR") == "OK"
        assert client.command("LMOVE", "todo", "doing", "LEFT", "LEFT") == b"job"
        assert waiter.reply() == [b"doing", b"job"]
        assert monitor.reply().endswith('"LMOVE" "todo" "doing" "LEFT" "LEFT"')
        client.command("GET", "todo")
        assert monitor.reply().endswith('"GET" "todo"')
