"""Lua scripts: known everywhere, undisturbed by failovers, and no burden for others."""

import threading
import time

import redis
from harness.case import case, expect_limit, note
from harness.cluster import Cluster, standalone
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.wait import eventually

# What is read decides what is written.
TAKE = "local n = tonumber(redis.call('GET', KEYS[1]) or 0) redis.call('SET', KEYS[1], n + 1) redis.call('RPUSH', KEYS[2], n) return n"
LONG = "local since = redis.call('TIME')[1] for i = 1, 4e8 do end redis.call('INCR', KEYS[1]) return 'done'"


def with_logs(*flags):
    return ReplicatedCluster(3, 1, *flags)


@case(timeout=90)
def scripts_while_their_leader_is_killed():
    """Each has run once or not at all, whole, and a name goes on to work in pipelines."""
    with cluster_with_second_door(with_logs) as (cluster, door):
        taken, errors, stop = [], [], threading.Event()

        def take():
            with door.redis() as client:
                name = client.script_load(TAKE)
                while not stop.is_set():
                    try:
                        with client.pipeline(transaction=False) as pipe:
                            taken.extend(pipe.evalsha(name, 2, "count", "list").evalsha(name, 2, "count", "list").execute())
                    except redis.RedisError as error:
                        errors.append(error)
                        return

        threads = [threading.Thread(target=take) for _ in range(4)]
        for thread in threads:
            thread.start()
        for _ in range(2):
            before = len(taken)
            leader = cluster.leader("a")
            leader.kill()
            leader.start()
            eventually(lambda before=before: errors or len(taken) > before + 200, "clients go on", 30)
        stop.set()
        for thread in threads:
            thread.join()
        assert not errors, errors
        with door.redis() as client:
            assert sorted(taken) == list(range(len(taken))) == [int(one) for one in client.lrange("list", 0, -1)]
            assert int(client.get("count")) == len(taken)
        note(f"{len(taken)} scripts")


@case(timeout=60)
def a_restarted_cache_is_told_what_a_name_means():
    with Cluster(2) as cluster:
        with cluster.proxy.redis(db=1) as client:
            name = client.script_load("return ARGV[1]")
            assert client.evalsha(name, 0, "x") == "x"
            for server in ("a", "b"):
                cluster[server].stop()
                cluster[server].start()
            cluster.wait_serving()
            with client.pipeline(transaction=False) as pipe:
                assert pipe.evalsha(name, 0, "y").evalsha(name, 1, "k", "z").execute() == ["y", "z"]
            with client.pipeline() as pipe:
                assert pipe.set("k", 1).evalsha(name, 0, "y").execute() == [True, "y"]


@case(timeout=120)
def a_loaded_script_outlasts_other_texts_and_a_restart():
    with Cluster(1) as cluster, cluster.proxy.redis() as client:

        def send_other_texts():
            pipeline = client.pipeline(transaction=False)
            for number in range(10_001):
                pipeline.eval(f"return {number}", 1, "k")
            pipeline.execute()

        name = client.script_load("return 'kept'")
        send_other_texts()
        cluster["a"].kill()
        cluster["a"].start()
        cluster.wait_serving()
        assert client.evalsha(name, 1, "k") == "kept"
        send_other_texts()
        assert client.evalsha(name, 1, "k") == "kept"


@case()
def a_script_writes_one_line_to_the_log():
    with standalone() as server, server.redis() as client:
        client.eval("redis.log(redis.LOG_WARNING, ARGV[1])", 0, "Zoë\x1b[31m\ninfo audit: FLUSHALL")
        assert server.wait_log("script: ").endswith(r"script: Zoë\x1b[31m\x0ainfo audit: FLUSHALL")


@case(timeout=90)
def a_long_script_does_not_cost_its_leader_the_office():
    """Heartbeats go on; others wait, and are told that the server is busy; what the script has written counts."""
    with ReplicatedCluster(3) as cluster:
        leader = cluster.leader("a")
        with leader.redis() as client, leader.redis() as other, leader.redis("admin") as admin:
            terms = terms_of(cluster)
            admin.config_set("busy-reply-threshold", 300)
            thread = threading.Thread(target=lambda: client.eval(LONG, 1, "long"))
            thread.start()
            eventually(lambda: is_busy(other), "others are told", 20)
            assert other.echo("here") == "here"
            thread.join()
            assert other.get("long") == "1"
            endless = threading.Thread(target=lambda: ended(client))
            endless.start()
            eventually(lambda: is_busy(other), "others are told", 20)
            assert other.script_kill()
            endless.join()
            assert other.get("long") == "1"
            assert terms_of(cluster) == terms and cluster.leader("a") is leader


def terms_of(cluster):
    return [replica["term"] for replica in cluster.status()["shards"][0]["replicas"]]


def is_busy(client):
    try:
        client.get("k")
    except redis.ResponseError as error:
        return "busy running a script" in str(error).lower() or "BUSY" in str(error)
    return False


def ended(client):
    try:
        client.eval("while true do pcall(function() while true do end end) end", 0)
    except redis.ResponseError as error:
        assert "Script killed by user" in str(error), error
    else:
        raise AssertionError("it had no end")


@case(timeout=30)
def others_have_their_turn_while_a_pattern_is_matched():
    """Lua's own patterns would take years here, and nobody could end them."""
    with standalone() as server, server.redis() as client, server.redis() as other:
        assert client.ping() and other.ping()  # the handshakes are no part of the times below
        thread = threading.Thread(target=lambda: killed(client, "return (('a'):rep(1e5)):find('.-.-.-b')"))
        thread.start()
        time.sleep(0.3)
        began = time.monotonic()
        assert other.ping()
        expect_limit(time.monotonic() - began < 0.5)
        eventually(other.script_kill, "the script is killed")
        thread.join()
        assert other.set("k", "v")


def killed(client, script):
    try:
        client.eval(script, 0)
    except redis.ResponseError as error:
        assert "Script killed by user" in str(error), error


@case(timeout=30)
def keys_of_scripts_on_several_shards():
    with Cluster(2) as cluster, cluster.proxy.redis() as client, cluster.proxy.redis(db=2) as whole:
        assert client.eval("return redis.call('SET', '{t}b', ARGV[1])", 1, "{t}a", "v") == "OK" and client.get("{t}b") == "v"
        assert client.eval("return redis.call('GET', 'other')", 1, "{t}a") is None
        assert client.eval("return redis.call('KEYS', '*')", 1, "{t}a") == ["{t}b"]
        eventually(lambda: whole.eval("redis.call('MSET', 'a', 1, 'b', 2) return redis.call('KEYS', '*')", 0), "databases have places")
        assert sorted(whole.eval("return redis.call('KEYS', '*')", 0)) == ["a", "b"]


@case(timeout=60, slow=True)
def others_wait_for_a_script_behind_a_proxy():
    """For longer than the proxy's --deadline: the server says that it is busy. TIME goes on in the script. The read and the
    increment are concurrent and may run in either order, so each has a key of its own."""
    with ReplicatedCluster(3) as cluster, cluster.proxy.redis() as client:
        assert client.mset({"{k}read": 0, "{k}counted": 0})
        outcomes = {}

        def run(name, command, after):
            time.sleep(after)
            since = time.monotonic()
            with cluster.proxy.redis() as own:
                try:
                    outcomes[name] = command(own), time.monotonic() - since
                except redis.RedisError as error:
                    outcomes[name] = str(error), time.monotonic() - since

        script = """local function now() local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000 end
            local since = now() while now() < since + 3200 do end
            redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])"""
        commands = {
            "script": (lambda own: own.eval(script, 2, "{k}read", "{k}counted"), 0),
            "read": (lambda own: own.get("{k}read"), 0.3),
            "write": (lambda own: own.set("other", 1), 0.4),
            "increment": (lambda own: own.incr("{k}counted"), 0.5),
        }
        threads = [threading.Thread(target=run, args=(name, *command)) for name, command in commands.items()]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        assert {name: outcome for name, (outcome, _) in outcomes.items()} == {"script": 1, "read": "1", "write": True, "increment": 2}, outcomes
        assert outcomes["read"][1] > 2


LIBRARY = "#!lua name=counts\nredis.register_function('count', function(keys, args) return redis.call('INCRBY', keys[1], args[1]) end)"


@case()
def functions_are_on_all_shards():
    """Whatever database the client has selected that changes them."""
    with Cluster(3) as cluster, cluster.proxy.redis() as client, cluster.proxy.redis(db=4) as fourth:
        assert fourth.function_load(LIBRARY) == "counts"
        assert [client.fcall("count", 1, f"key:{number}", number) for number in range(30)] == list(range(30))
        assert fourth.fcall("count", 1, "key:1", 5) == 5
        with fourth.pipeline() as pipe:
            assert pipe.fcall("count", 1, "key:1", 2).get("key:1").execute() == [7, "7"]
        assert fourth.function_delete("counts")
        for number in range(10):
            try:
                client.fcall("count", 1, f"key:{number}", 1)
                raise AssertionError("there is no such function any more")
            except redis.ResponseError as error:
                assert "not found" in str(error)


@case(timeout=90)
def functions_outlive_restarts():
    """In the log, and in a snapshot."""
    with ReplicatedCluster(3) as cluster:
        with cluster.leader("a").redis("admin") as admin:
            assert admin.function_load(LIBRARY) == "counts" and admin.fcall("count", 1, "key", 1) == 1
        for expected, saves in ((2, True), (3, False)):
            leader = cluster.leader("a")
            if saves:
                with leader.redis("admin") as admin:
                    assert admin.save()
            leader.stop()
            eventually(lambda stopped=leader: cluster.leader("a") is not stopped, "another one leads", 20)
            with cluster.leader("a").redis() as client:
                assert client.fcall("count", 1, "key", 1) == expected
            leader.start()
            cluster.wait_whole()


@case(timeout=90)
def new_shards_get_the_functions():
    with ReplicatedCluster(1, 2, spare_shards=1) as cluster, cluster.proxy.redis() as client:
        assert client.function_load(LIBRARY) == "counts"
        cluster.write(cluster.entries("a1", "b1", "c1"))
        eventually(lambda: cluster.slots().get("c") and cluster.status()["migration"] is None, "shard c has its slots", 60)
        assert [client.fcall("count", 1, f"key:{number}", 1) for number in range(60)] == [1] * 60
