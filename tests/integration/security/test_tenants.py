"""Tenants: each sees a Redis of its own at every door, within its limits, and keeps its keys."""

import contextlib
import re
import time

from harness import certs as certificates
from harness import http, workspace
from harness.case import case, expect_limit
from harness.cluster import Cluster, standalone
from harness.replicas import Counting, ReplicatedCluster
from harness.resp import Connection, ReplyError, encode
from harness.users import AsUser, add_tenant, ask, command_table, define, file_with, logged_in, over_http, says
from harness.wait import eventually

KINDS = {"caches": lambda *flags: Cluster(2, dataserver_flags=flags), "durable": lambda *flags: ReplicatedCluster(flags=flags)}
DOORS = {"proxy": lambda cluster: cluster.proxy, "dataserver": lambda cluster: cluster["a"]}
ALL_NUMBERS = "databases=" + ",".join(map(str, range(16)))


def pipelined(connection, commands):
    connection.send(b"".join(encode(*words) for words in commands))
    return [connection.reply() for _ in commands]


def status_of(cluster, name):
    return next(tenant for tenant in cluster.status()["tenants"] if tenant["name"] == name)


def leave_traces(node, name, stack):
    """Puts the word HIDDEN wherever a client can."""
    worker, listener = (stack.enter_context(logged_in(node, name)) for _ in range(2))
    commands = [["CLIENT", "SETNAME", "HIDDEN"], ["SET", "1", "HIDDEN"], ["SCRIPT", "LOAD", "return 'HIDDEN'"], *[["SET", "HIDDEN", "HIDDEN"]] * 300]
    script = pipelined(worker, commands)[2]
    pipelined(listener, [[verb, "HIDDEN"] for verb in ("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE")])
    return worker, script


@case(timeout=180, variants=DOORS)
def no_command_at_any_door_reaches_another_tenant(door):
    with Cluster(1) as cluster, contextlib.ExitStack() as stack:
        node = door(cluster)
        add_tenant(node, "HIDDEN")
        add_tenant(node, "spy")
        define(node, "spy admin")
        assert ask(node, "CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1000") == "OK"
        (victim, script), (outsider, _) = leave_traces(node, "HIDDEN", stack), leave_traces(node, "default", stack)
        assert outsider.command("FUNCTION", "LOAD", "#!lua name=HIDDEN\nredis.register_function('1', function() return 'HIDDEN' end)") == b"HIDDEN"
        aimed = ["KEYS *", "SCAN 0 COUNT 9999", "INFO everything", "CONFIG GET *", "SLOWLOG GET -1", "BUSYKEYS", "GET 1", "FCALL 1 0", "SELECT 17",
                 f"EVALSHA {script.decode()} 0", "CLIENT KILL TYPE normal", *(f"SCAN {slot << 39}" for slot in (1024, 2**24, 2**25 - 1024))]
        closed = set()
        for name, flags, words in [*((line, [], line.split()) for line in aimed), *command_table(node)]:
            if "blocking" in flags:
                words[-1] = "0.001"
            for commands in ([words], [["MULTI"], words, ["EXEC"]], [["EVAL", "return redis.pcall(unpack(ARGV))", 0, *words]]):
                with Connection(node.port, node.certs.shared_context()) as spy:
                    assert spy.command("AUTH", "spy", "secret") == "OK"
                    replies = pipelined(spy, commands[:2] if name == "quit" else commands)
                assert "HIDDEN" not in repr(replies), (commands, replies)
                if says(replies[0], "NOPERM") or says(replies[0], "cluster support disabled"):
                    closed.add(name)
        assert {"shutdown", "acl|list", "config|set", "function|list", "cluster|status", "load|scan", "client|pause", "metrics"} <= closed
        for path in ("/key/1", "/randomkey", "/slowlog", "/busykeys", "/clients", "/cluster", "/metrics"):
            assert b"HIDDEN" not in http.once(node, "GET", path, None, over_http("spy")).body, path
        for connection in (victim, outsider):
            assert pipelined(connection, [["GET", "1"], ["DBSIZE"], ["EVALSHA", script, 0], ["PUBLISH", "HIDDEN", ""]]) == [b"HIDDEN", 2, b"HIDDEN", 2]
        assert b"user=HIDDEN" in ask(node, "CLIENT LIST") and b"user=HIDDEN" not in outsider.command("CLIENT", "LIST")


@case(timeout=60, variants=DOORS)
def a_tenant_sees_a_standalone_redis(door):
    with Cluster(2) as cluster:
        node = door(cluster)
        add_tenant(node, "other", ALL_NUMBERS)
        add_tenant(node, "shop", ALL_NUMBERS + " memory=1mb")  # its 15 has the very last slots
        assert says(ask(node, "ACL TENANT third"), "can have 32 databases")
        shop, other = (AsUser(node, name).redis(db=15) for name in ("shop", "other"))
        keys = {f"k{number}".encode() for number in range(5000)}
        assert shop.mset(dict.fromkeys(keys, 1)) and shop.renamenx("k1", "k2") is False and other.set("k", 1) and ask(node, "SET k 1") == "OK"
        assert set(shop.scan_iter(count=100)) == set(shop.keys()) == keys and shop.randomkey() in keys
        info = AsUser(cluster.proxy, "shop").redis().info()
        assert (info["redis_mode"], info["cluster_enabled"], info["db15"]["keys"], "db0" in info) == ("standalone", 0, 5000, False)
        assert shop.config_get("maxmemory") == {"maxmemory": str(16 << 20)}
        assert other.eval("cjson.encode_number_precision(2) return cjson.encode(1.2345)", 0) == b"1.2"
        assert shop.eval("return cjson.encode(1.2345)", 0) == b"1.2345"
        assert shop.flushall() and (shop.dbsize(), other.dbsize(), ask(node, "GET k")) == (0, 1, b"1")
        assert ask(cluster.proxy, "FLUSHALL") == "OK" and other.dbsize() == 1


@case(timeout=60, variants=DOORS)
def messages_events_and_feeds_stay_within_a_tenant(door):
    with Cluster(2) as cluster, contextlib.ExitStack() as stack:
        node = door(cluster)
        for name in ("shop", "far", "near"):
            add_tenant(node, name, "databases=0,3")
        assert stack.enter_context(node.connect("admin")).command("CONFIG", "SET", "notify-keyspace-events", "AKE") == "OK"
        listener, monitor, cache = (stack.enter_context(logged_in(node, "shop")) for _ in range(3))
        assert listener.command("PSUBSCRIBE", "*")[2] == 1 and monitor.command("MONITOR") == "OK"
        assert pipelined(cache, [["HELLO", 3], ["CLIENT", "TRACKING", "ON", "BCAST"]])[1] == "OK"
        for name in ("far", "near", "default", "shop"):
            with logged_in(node, name) as writer:
                assert pipelined(writer, [["SELECT", 3], ["SET", name, 1], ["PUBLISH", "news", name]])[2] == (name == "shop")
                writer.command("EVAL", "redis.call('PUBLISH', 'script', ARGV[1])", 0, name)
                assert name == "shop" or writer.command("FLUSHALL") == "OK"
        heard = {tuple(listener.reply()[2:]) for _ in range(4)}
        assert heard == {(b"__keyspace@3__:shop", b"set"), (b"__keyevent@3__:set", b"shop"), (b"news", b"shop"), (b"script", b"shop")}, heard
        line = monitor.reply()
        assert re.search(r'\[3 .*"SET" "shop"', line), line
        assert cache.reply() == [b"invalidate", [b"shop"]]


@case(timeout=60)
def a_connection_never_carries_anything_into_another_tenant():
    with ReplicatedCluster() as cluster:
        node = cluster.proxy
        add_tenant(node, "one", "databases=0,1")
        add_tenant(node, "two")
        stamp = ["CLIENT", "STAMP", 1, 1, 0, int(time.time() * 1000) + 60_000]
        with logged_in(node, "one") as client:
            replies = pipelined(client, [stamp, ["INCRBY", "k", 7], ["AUTH", "two", "secret"], stamp, ["INCR", "k"], ["RESET"], ["GET", "k"]])
            assert replies == ["OK", 7, "OK", "OK", 1, "RESET", None], replies
            assert pipelined(client, [["WATCH", "k"], ["AUTH", "one", "secret"]]) == ["OK", "OK"] and client.closed_within(5)
        with logged_in(node, "one") as client:
            assert says(pipelined(client, [["MULTI"], ["AUTH", "two", "secret"], ["SET", "k", 0], ["EXEC"]])[-1], "EXECABORT")
            assert says(pipelined(client, [["SELECT", 1], ["AUTH", "two", "secret"], ["FLUSHDB"]])[-1], "out of range")
            assert pipelined(client, [["SELECT", 0], ["GET", "k"]]) == ["OK", b"1"]
        with http.connect(node) as web:
            assert [web.request("PUT", "/key/k?db=1", b"v", over_http(name)).status < 300 for name in ("one", "two")] == [True, False]
        with logged_in(node, "one") as client:
            pipelined(client, [["MULTI"], ["SELECT", 1], ["SET", "k", 0]])
            assert ask(node, "ACL TENANT one databases=0") == "OK" and says(client.command("EXEC"), "EXECABORT")
        define(node, "two reset on >secret ~* +@all")
        with logged_in(node, "two") as client:
            assert client.command("GET", "k") == b"1" and says(client.command("SELECT", 1), "out of range")
            define(node, "two tenant=one")
            assert client.closed_within(5)


@case(timeout=120, variants=KINDS)
def a_quota_refuses_or_evicts_only_for_its_tenant(make):
    flood = [["SET", f"k{number}", "v" * 10_000] for number in range(3000)]
    with make("--max-memory", "12mb", "--eviction", "allkeys-lru") as cluster:
        add_tenant(cluster.proxy, "queue", "memory=1mb")
        add_tenant(cluster.proxy, "cache", "memory=1mb eviction=allkeys-lfu")
        with logged_in(cluster.proxy, "queue") as queue, logged_in(cluster.proxy, "cache") as cache, cluster.proxy.connect() as outsider:
            for verb, *rest in (["SETRANGE", 8 << 20, "x"], ["SETBIT", 64 << 20, 1], ["BITFIELD", "SET", "u8", 64 << 20, 1], ["SET", "v" * (3 << 20)]):
                assert says(queue.command(verb, "k", *rest), "OOM"), verb
            assert says(queue.command("EVAL", "for i = 1, 800 do redis.call('SET', i, string.rep('v', 10000)) end", 0), "OOM")
            assert queue.command("FLUSHDB") == "OK" and outsider.command("SET", "mine", 1) == "OK"
            replies = pipelined(queue, flood)
            kept = replies.count("OK")
            assert 80 < kept < 110 and all(says(reply, "OOM") for reply in replies[kept:]), kept
            assert pipelined(cache, flood) == ["OK"] * len(flood)
            assert 50 < cache.command("DBSIZE") < 110 and outsider.command("GET", "mine") == b"1"
            assert pipelined(outsider, flood) == ["OK"] * len(flood)
            eventually(lambda: outsider.command("DBSIZE") < len(flood), "the shard evicts")
            assert queue.command("DBSIZE") == kept
            assert ask(cluster.proxy, "ACL TENANT queue memory=2mb") == "OK"
            eventually(lambda: queue.command("SET", "more", 1) == "OK", "the quota has risen")


@case(timeout=60)
def the_rate_delays_and_the_number_of_clients_refuses():
    with Cluster(1, "--threads", "2") as cluster, contextlib.ExitStack() as stack:
        node = cluster.proxy
        add_tenant(node, "shop", "rate=4000 clients=4")
        clients = [stack.enter_context(logged_in(node, "shop")) for _ in range(5)]
        assert says(clients.pop().command("PING"), "max number of clients")
        started = time.monotonic()
        for client in clients:
            client.send(encode("INCR", "n") * 1100)
        assert sorted(client.reply() for client in clients for _ in range(1100)) == list(range(1, 4401))
        took = time.monotonic() - started
        assert took > 0.95, took
        expect_limit(took < 2, f"it took {took} s")
        metrics = ask(node, "METRICS").decode()
        assert 'ringhold_tenant_clients{tenant="shop"} 4' in metrics and re.search(r'delayed_commands_total\{tenant="shop"\} [1-9]', metrics)
        assert re.search(r"shop +0 +a +1 .* of 4,000 +4 of 4", cluster.status_text()), cluster.status_text()


@case(timeout=120, variants=KINDS)
def keys_stay_until_the_tenant_is_dropped(make):
    with make() as cluster:
        node = cluster.proxy

        def tenant(line, status=0):
            done = node.ringhold("tenant", *line.split(), who="admin")
            assert done.returncode == status, done
            return done.stdout + done.stderr

        def added(name):
            return logged_in(node, name, re.search(f"rediss://{name}:(\\w+)@", tenant(f"add {name} --memory 2gb --{ALL_NUMBERS}"))[1])

        add_tenant(node, "filler", ALL_NUMBERS)
        with added("shop") as shop:
            script = pipelined(shop, [["SET", "k", "v"], ["SCRIPT", "LOAD", "return 1"]])[1]
            assert "exists" in tenant("add shop", 1) and "in use" in tenant("drop shop", 1) and "memory=" in tenant("set shop --memory lots", 2)
            assert "memory=2gb eviction=noeviction rate=9" in tenant("set shop --rate 9")
            assert "keys stay" in tenant("remove shop") and shop.closed_within(5)
        assert "tenant drop" in tenant("add next", 1)
        assert "tenant set shop" in tenant("add shop", 1) and tenant("set shop")
        with added("shop") as shop:
            assert shop.command("GET", "k") == b"v"
        assert tenant("remove shop") and "deleted the keys" in tenant("drop shop")
        eventually(lambda: cluster.status()["total"]["keys"] == 0, "its memory is free")
        with added("next") as heir:
            assert heir.command("DBSIZE") == 0 and says(heir.command("EVALSHA", script, 0), "NOSCRIPT")


@case(timeout=180)
def a_tenant_moves_to_its_shard_while_a_leader_dies_and_survives_restarts():
    certs = certificates.make_certs(workspace.new_folder("certs"), "--user", "shop")
    users = file_with("user shop on >secret tenant=shop ~* &* +@all\ntenant shop databases=0,1\nuser open on nopass ~* +@all\n")
    with ReplicatedCluster(3, 1, "--acl-file", users, spare_shards=1, certs=certs) as cluster:
        shop = AsUser(cluster.proxy, "shop")
        assert shop.redis(db=1).mset({f"k{number}": number for number in range(20_000)})
        with Counting(shop, may_fail=True) as load:
            first, second = cluster.entries(*cluster.servers)
            cluster.write([first, {**second, "tenants": ["shop"]}])
            cluster.leader().kill()
            cluster.wait_shards("ab")
            load.flows()
        assert [one["shard"] for one in status_of(cluster, "shop")["databases"]] == ["b", "b"]
        assert ask(cluster.leader("b"), "SAVE") == "OK"
        nodes = [node for node in (*cluster.servers.values(), cluster.proxy) if node.alive()]
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        cluster.wait_serving()
        load.check(shop)
        assert shop.redis(db=1).dbsize() == 20_000
        cluster.write([first])
        cluster.wait_shards("a")
        load.check(shop)
        define(cluster.proxy, "default off", "shop cert")
        assert cluster.proxy.redis("shop", db=1).dbsize() == 20_000
        assert says(ask(cluster.proxy, "AUTH open any", "shop"), "WRONGPASS")


@case(timeout=60)
def a_cache_that_was_down_at_a_drop_does_not_hand_the_keys_on():
    with Cluster(2) as cluster:
        cache = cluster["b"]
        cache.stop()
        cache.command += ["--backup", str(workspace.new_folder("b") / "backup.rh")]
        cache.start()
        for name in ("filler", "shop"):
            add_tenant(cluster.proxy, name, ALL_NUMBERS)
        assert AsUser(cluster.proxy, "shop").redis().set("k", "v") and status_of(cluster, "shop")["databases"][0]["shard"] == "b"
        cache.stop()
        assert [ask(cluster.proxy, f"ACL {verb} shop") for verb in ("DELTENANT", "DROPTENANT")] == [1, 1]
        add_tenant(cluster.proxy, "heir")
        cache.start().wait_log("1 keys restored")
        cluster.wait_serving()
        assert AsUser(cluster.proxy, "heir").redis().get("k") is None


@case(timeout=30)
def a_lone_server_says_that_tenants_need_a_cluster():
    with standalone("--acl-file", file_with("tenant shop\nuser shop on >secret tenant=shop ~* +@all\n")) as server:
        assert says(ask(server, "ACL TENANT other"), "need a cluster")
        with logged_in(server, "shop") as shop:
            assert isinstance(shop.command("SET", "k", 1), ReplyError) and ask(server, "DBSIZE") == 0


@case(timeout=120)
def the_garbage_of_their_scripts_does_not_add_up():
    with Cluster(1) as cluster:
        for number in range(8):
            add_tenant(cluster.proxy, f"t{number}")
            with logged_in(cluster.proxy, f"t{number}", timeout=60) as connection:
                assert connection.command("EVAL", "local t, s = {}, ('x'):rep(1e6) for i = 1, 100 do t[i] = i .. s end return #t", 0) == 100
        expect_limit(cluster["a"].peak_rss() < 400 << 20)


@case(timeout=120, variants={"tenant": ("allkeys-lru", "shop"), "no_deadlines": ("volatile-lru", "default")})
def a_move_waits_for_room_for_keys_that_cannot_be_evicted(kind):
    policy, user = kind
    cluster = ReplicatedCluster(1, 2)
    cluster["b1"].command += ["--max-memory", "8mb", "--eviction", policy]
    with cluster:
        first, second = cluster.entries("a1", "b1")
        cluster.write([{**first, "tenants": ["shop"], "databases": [1]}, second])
        add_tenant(cluster.proxy, "shop", "databases=0,1")
        eventually(lambda: status_of(cluster, "shop")["databases"][1]["shard"] == "a", "the tenant has its place")
        cluster.wait_shards("ab")
        small, large = cluster.proxy.redis(), AsUser(cluster.proxy, user).redis(db=1)
        for number in range(300):
            assert small.set(number, 1, ex=9999) and large.set(number, "x" * 100_000)
        cluster.write([second])
        eventually(lambda: "is full" in str(cluster.status()["migration"]), "the move waits", 30)
        assert small.exists(*range(300)) == 300 and small.mset(dict.fromkeys(range(300), 2))
        assert ask(cluster["b1"], "CONFIG SET maxmemory 100mb") == "OK"
        cluster.wait_shards("b")
        assert large.dbsize() == 300
