"""Scripts that are ended after they have written: by SCRIPT KILL, or because they hold up their tenant's neighbours."""

import time

from harness import keyspace
from harness.case import case, expect_limit
from harness.cluster import Cluster
from harness.replicas import SLOWER, ReplicatedCluster
from harness.resp import encode
from harness.users import AsUser, add_tenant, ask, logged_in, says
from harness.wait import eventually

LOOP = " while true do pcall(function() while true do end end) end"
WRITES = "redis.call('INCR', 'n') redis.call('DEL', 'list') redis.call('SET', 'new', 1) redis.call('PUBLISH', 'news', 'ended')"
# More than the leader sets aside: it rebuilds its keys from its disk.
FLUSH = "redis.call('FLUSHDB') redis.call('SET', 'new', 1)"
LIMIT = ("--tenant-script-time-limit", "400ms")


def send_all(connection, *commands):
    connection.send(b"".join(encode(*words) for words in commands))


def kill(node, kind="SCRIPT"):
    with node.connect() as connection:
        eventually(lambda: connection.command(kind, "KILL") == "OK", "the script is killed")


def wait_unkillable(connection):
    """Waits until a script runs. Once that is past its time limit, it can be killed after all."""
    reply = eventually(lambda: not says(reply := connection.command("SCRIPT", "KILL"), "NOTBUSY") and reply, "it runs")
    expect_limit(reply != "OK", "the script was killed, which is allowed only after its time limit")
    assert says(reply, "UNKILLABLE"), reply


def two_tenants(cluster):
    for name in ("shop", "other"):
        add_tenant(cluster.proxy, name)
    shop = AsUser(cluster.proxy, "shop")
    keyspace.send(shop, ("SET", "n", 1), ("RPUSH", "list", *range(2000)))
    return shop


def held_by(server, database=0):
    return keyspace.contents(server, (database,), functions=False)


def expect_after_restart(cluster, reader, expected, database=0):
    assert not any(replica.get("differs") for replica in cluster.replicas().values())
    for server in cluster.servers.values():
        server.kill()
    for server in cluster.servers.values():
        server.start()
    cluster.wait_serving()
    keyspace.expect_same(held_by(reader, database), expected)


@case(timeout=60, slow=True)
def script_kill_takes_writes_back_on_a_durable_shard():
    with ReplicatedCluster() as cluster:
        node = cluster.proxy
        keyspace.send(node, *keyspace.every_type(large=300), ("SET", "n", 1), database=3)
        keyspace.send(node, ("FUNCTION", "LOAD", f"#!lua name=l\nredis.register_function('f', function() {WRITES}{LOOP} end)"))
        expected, term = held_by(node, 3), cluster.replicas()["a1"]["term"]
        with node.connect() as client, node.connect() as listener:
            assert client.command("SELECT", 3) == "OK" and listener.command("SUBSCRIBE", "news")[2] == 1
            assert listener.command("PSUBSCRIBE", "__keyevent@3__:*")[2] == 2
            # One batch, whose other commands count.
            send_all(client, ("EVAL", "return redis.call('INCR', 'n')", 0), ("EVAL", WRITES + LOOP, 0), ("DECR", "n"))
            kill(cluster.leader())
            assert client.reply() == 2 and says(client.reply(), "killed by user with SCRIPT KILL; it has had no effect") and client.reply() == 1
            client.send_command("FCALL", "f", 0)
            kill(node, "FUNCTION")
            assert says(client.reply(), "no effect")
            send_all(client, ("MULTI",), ("DEL", "hash"), ("EVAL", WRITES + LOOP, 0), ("EVAL", LOOP, 0), ("DEL", "set"), ("EXEC",))
            kill(node)
            assert says([client.reply() for _ in range(6)][-1], "EXECABORT")
            # A message may overtake key events, so each of the two has its own end.
            # Exempt by docs/queues-and-messages.md: "Messages of two channels may overtake each other."
            assert client.command("INCRBY", "n", 0) == 1 and client.command("PUBLISH", "news", "last") == 1
            heard = [listener.reply()[-2:] for _ in range(4)]
            assert sorted(heard) == [[b"__keyevent@3__:incrby", b"n"]] * 3 + [[b"news", b"last"]]
        keyspace.expect_same(held_by(node, 3), expected)
        assert cluster.replicas()["a1"]["term"] == term and "rebuilding" not in cluster.leader().log()
        expect_after_restart(cluster, node, expected, 3)


@case(timeout=60, variants={"one_replica": 1, "three_replicas": 3}, slow=True)
def writes_that_were_not_set_aside_are_taken_back_too(replicas):
    with ReplicatedCluster(replicas, flags=LIMIT) as cluster:
        shop = two_tenants(cluster)
        expected, leader = held_by(shop), cluster.leader()
        with shop.connect() as client, logged_in(leader, "shop") as own, logged_in(cluster.proxy, "other") as other:
            client.send_command("EVAL", FLUSH + LOOP, 0)
            wait_unkillable(own)
            eventually(lambda: other.command("SET", "k", 1) == "OK", "the neighbour is served")
            assert says(client.reply(), "no effect")
        assert "rebuilding the keys" in leader.log()
        keyspace.expect_same(held_by(shop), expected)
        expect_after_restart(cluster, shop, expected)


@case(timeout=60, variants={"proxy": lambda cluster: cluster.proxy, "leader": ReplicatedCluster.leader})
def a_pipeline_keeps_its_order_while_the_only_replica_rebuilds(door):
    with ReplicatedCluster(1, flags=LIMIT) as cluster:
        shop = two_tenants(cluster)
        with shop.connect() as client, logged_in(door(cluster), "other") as other, logged_in(cluster.leader(), "shop") as own:
            client.send_command("EVAL", FLUSH + LOOP, 0)
            wait_unkillable(own)
            send_all(other, ("SET", "k", "old"), ("SET", "pad", "x" * 400_000), ("SET", "k", "new"))
            assert [other.reply() for _ in range(3)] == ["OK"] * 3
            assert other.command("GET", "k") == b"new"
        assert "rebuilding the keys" in cluster.leader().log()


@case(timeout=60, variants={"proxy": lambda cluster: cluster.proxy, "leader": ReplicatedCluster.leader}, slow=True)
def a_neighbour_waits_no_longer_than_the_limit(door):
    with ReplicatedCluster(1, flags=LIMIT) as cluster:
        shop, node = two_tenants(cluster), door(cluster)
        expected = held_by(shop)
        with logged_in(node, "shop") as client, logged_in(node, "other") as other:
            send_all(client, *[("EVAL", WRITES + LOOP, 0)] * 300)
            time.sleep(0.15)
            started = time.monotonic()
            send_all(other, ("MULTI",), ("INCR", "k"), ("EXEC",), ("PING",))
            assert [other.reply() for _ in range(4)] == ["OK", "QUEUED", [1], "PONG"]
            expect_limit(time.monotonic() - started < 2 * SLOWER)
            replies = [client.reply() for _ in range(300)]
            assert says(replies[0], "held up others") and says(replies[-1], "this one was not run"), replies
            eventually(lambda: client.command("EVAL", "return 1", 0) == 1, "the tenant's scripts run again")
        keyspace.expect_same(held_by(shop), expected)


@case(timeout=60)
def a_script_goes_on_while_nobody_else_waits_and_ends_for_a_change_of_users():
    with ReplicatedCluster(1) as cluster:
        shop = two_tenants(cluster)
        assert ask(cluster.proxy, "CONFIG SET tenant-script-time-limit 200") == "OK"
        with shop.connect() as client, shop.connect() as own:
            client.send_command("EVAL", "local t = os.clock() while os.clock() - t < 0.8 do end return redis.call('INCR', 'n')", 0)
            eventually(lambda: says(own.command("GET", "n"), "BUSY"), "its own tenant is refused")
            assert client.reply() == 2
            client.send_command("EVAL", WRITES + LOOP, 0)
            eventually(lambda: says(own.command("GET", "n"), "BUSY"), "the next one runs")
            assert ask(cluster.proxy, "ACL DELUSER other") == 1
            assert says(client.reply(), "held up others") and own.command("GET", "n") == b"2"


@case(timeout=60)
def a_script_does_not_keep_a_follower_behind():
    with ReplicatedCluster(flags=(*LIMIT, "--reads", "local")) as cluster:
        two_tenants(cluster)
        follower = cluster.followers()[0]
        eventually(lambda: b"shop" in ask(follower, "ACL USERS"), "the follower knows the tenant")
        cluster.wait_whole(lag_max=0)
        with logged_in(follower, "shop") as client:
            assert says(client.command("EVAL_RO", LOOP, 0), "held up others")


@case(timeout=60)
def a_cache_rolls_back_a_script_that_holds_up_others():
    with Cluster(1, dataserver_flags=LIMIT) as cluster:
        shop = two_tenants(cluster)
        expected = held_by(shop)
        with shop.connect() as client, logged_in(cluster.proxy, "other") as other, cluster["a"].connect() as outsider:
            send_all(client, ("MULTI",), ("EVAL", WRITES, 0), *[("EVAL", FLUSH + LOOP, 0)] * 49, ("EXEC",))
            wait_unkillable(outsider)
            assert other.command("SET", "k", 1) == "OK"
            reply = [client.reply() for _ in range(52)][-1]
            assert says(reply, "EXECABORT") and says(reply, "held up others"), reply
        keyspace.expect_same(held_by(shop), expected)


@case(timeout=60)
def a_script_that_a_cache_cannot_roll_back_outlasts_its_time_limit():
    with Cluster(1, dataserver_flags=LIMIT) as cluster:
        shop = two_tenants(cluster)
        fill = "for i = 1, 11000 do redis.call('SET', i, i) end "
        wait = " local function ms() local t = redis.call('TIME') return t[1] * 1e3 + t[2] / 1e3 end local last = ms() + 800 while ms() < last do end"
        with shop.connect() as client, logged_in(cluster.proxy, "other") as other, cluster["a"].connect() as outsider:
            client.send_command("EVAL", fill + FLUSH + wait + " return redis.call('INCR', 'new')", 0)
            wait_unkillable(outsider)
            assert other.command("SET", "k", 1) == "OK"
            reply = client.reply()
            expect_limit(reply == 2, f"the script was stopped: {reply}")


@case(timeout=60)
def all_tenants_together_stay_within_the_memory_for_scripts():
    """Each leaves behind what it can: texts, compiled code and garbage."""
    with Cluster(1, dataserver_flags=("--script-memory", "8mb")) as cluster:
        server, names = cluster["a"], [f"t{number}" for number in range(12)]
        for name in names:
            add_tenant(server, name)
        before = server.rss()
        for name in names:
            with logged_in(server, name) as client:
                for number in range(40):
                    text = f"return #'{number} {'x' * 100_000}'"
                    loaded = client.command("SCRIPT", "LOAD", text)
                    assert isinstance(loaded, bytes) or says(loaded, "loaded scripts are limited"), loaded
                    assert client.command("EVAL", text, 0) > 100_000
                assert isinstance(client.command("SCRIPT", "LOAD", "return 1"), bytes)
                assert client.command("EVAL", "return #string.rep('x', 5e5)", 0) == 500_000
        expect_limit(server.rss() - before < 24 << 20, f"it has grown by {(server.rss() - before) >> 20} MB")
