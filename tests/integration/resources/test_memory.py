"""--max-memory: the bound holds, what is used stays, and what may not go is refused."""

import resource
import time

from harness import workspace
from harness.case import FULL, SANITIZED, Skip, case, expect_limit, note
from harness.cluster import Cluster, dataserver, standalone
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

MB = 1 << 20


def write(client, name, megabytes, value_bytes=1000):
    value = "x" * value_bytes
    count = megabytes * MB // value_bytes
    for first in range(0, count, 1000):
        with client.pipeline(transaction=False) as pipe:
            for i in range(first, min(first + 1000, count)):
                pipe.set(f"{name}:{i}", value)
            pipe.execute()
    return count


@case(timeout=180)
def more_is_written_than_fits():
    """300 MB into 64 MB: resident memory stays near the bound; what is used now and then stays, old keys go."""
    with standalone("--max-memory", "64mb") as server:
        empty = server.rss()
        client = server.redis()
        client.mset({f"hot:{i}": "x" * 100 for i in range(1000)})
        written = 0
        for turn in range(10):
            written += write(client, f"cold:{turn}", 30)
            time.sleep(0.01)
            assert None not in client.mget([f"hot:{i}" for i in range(1000)]), "a key in use was evicted"
        info = {**client.info("memory"), **client.info("stats")}
        grown = server.rss() - empty
        note(f"{info['used_memory'] // MB} MiB used, {grown // MB} MiB resident above an empty server, "
             f"{info['evicted_keys']} of {written} keys evicted")
        assert info["maxmemory"] == 64 * MB and info["maxmemory_policy"] == "allkeys-lru", info
        assert info["evicted_keys"] > written * 0.7, info
        expect_limit(SANITIZED or grown < 64 * MB * 1.25, f"{grown // MB} MiB")
        old = client.exists(*(f"cold:0:{i}" for i in range(1000)))
        young = client.exists(*(f"cold:9:{i}" for i in range(30_000, 31_000)))
        assert old == 0 and young == 1000, (old, young)


@case(timeout=60, full_only=True)
def large_values_after_small_ones():
    """Room for one large value is made of thousands of small ones, and others are served meanwhile."""
    with standalone("--max-memory", "32mb") as server:
        client = server.redis()
        write(client, "small", 40, value_bytes=50)
        other = server.redis()
        slowest = 0.0
        for turn in range(20):
            client.set(f"large:{turn}", "x" * (4 * MB))
            started = time.monotonic()
            other.ping()
            slowest = max(slowest, time.monotonic() - started)
        info = client.info("memory")
        note(f"slowest PING between them {slowest * 1000:.0f} ms")
        eventually(lambda: client.info("memory")["used_memory"] < 40 * MB, "what was evicted is freed")
        assert client.exists(*(f"large:{turn}" for turn in range(15, 20))) >= 4, info
        output = server.redis_cli("SETRANGE", "beyond", str(33 * MB), "x").stdout
        assert client.ping(), output


@case(timeout=120)
def what_is_deleted_goes_back_to_the_system():
    """Short and longer values, written in turns: when the longer ones are deleted, the process becomes as small as what is left."""
    with standalone() as server:
        empty = server.rss()
        client = server.redis()
        for turn in range(10):
            write(client, f"short:{turn}", 1, value_bytes=60)
            count = write(client, f"longer:{turn}", 4, value_bytes=200)
        full = server.rss() - empty
        for turn in range(10):
            for first in range(0, count, 1000):
                client.delete(*(f"longer:{turn}:{i}" for i in range(first, min(first + 1000, count))))
        used = client.info("memory")["used_memory"]
        eventually(lambda: SANITIZED or server.rss() - empty < used * 1.4 + 2 * MB, "deleted keys give their memory back", timeout=60)
        note(f"{full // MB} MiB resident, then {(server.rss() - empty) // MB} for {used // MB} MiB used")


@case(timeout=60)
def nothing_may_go():
    """--eviction none: commands that add are refused with -OOM, reads and deletes go on, and deleting makes room."""
    with standalone("--max-memory", "16mb", "--eviction", "none") as server:
        client = server.redis()
        refused = None
        value = "x" * 10_000
        for i in range(3000):
            output = client.execute_command  # a plain name for the loop below
            try:
                output("SET", f"key:{i}", value)
            except Exception as error:  # noqa: BLE001
                refused = (i, str(error))
                break
        assert refused and "command not allowed when used memory > 'maxmemory'" in refused[1], refused
        assert client.get("key:0") == value
        assert client.info("stats")["evicted_keys"] == 0
        assert client.delete("key:0", "key:1") == 2
        assert client.set("key:0", "small")


@case(timeout=90)
def a_queue_beside_a_cache():
    """--eviction volatile: pages with a deadline make room, jobs without one stay; with no page left, writes are refused."""
    with standalone("--max-memory", "16mb", "--eviction", "volatile") as server:
        client = server.redis()
        jobs = {f"job:{i}": "x" * 1000 for i in range(4000)}
        client.mset(jobs)
        for first in range(0, 40_000, 1000):
            with client.pipeline(transaction=False) as pipe:
                for i in range(first, first + 1000):
                    pipe.set(f"page:{i}", "x" * 1000, ex=3600)
                assert all(pipe.execute())
        info = {**client.info("memory"), **client.info("stats")}
        assert info["maxmemory_policy"] == "volatile-lru" and info["evicted_keys"] > 20_000, info
        assert client.mget(list(jobs)) == list(jobs.values())
        assert client.exists(*(f"page:{i}" for i in range(39_000, 40_000))) > 900, "the latest pages"
        refused = ""
        for i in range(4000, 20_000):
            try:
                client.set(f"job:{i}", "x" * 1000)
            except Exception as error:  # noqa: BLE001
                refused = str(error)
                break
        assert "maxmemory" in refused and i > 9000, (i, refused)
        assert client.info("keyspace")["db0"]["expires"] == 0
        assert client.mget(list(jobs)) == list(jobs.values())


@case(timeout=60)
def a_proxy_tells_the_bound():
    """Job libraries look at maxmemory-policy before they start: at a proxy it is that of the shard that drops most."""
    with Cluster(2) as cluster, cluster.proxy.redis() as client:
        def told():
            info, config = client.info("memory"), client.config_get("maxmemory*")
            assert (config["maxmemory"], config["maxmemory-policy"]) == (str(info["maxmemory"]), info["maxmemory_policy"])
            return info["maxmemory"] // MB, info["maxmemory_policy"]

        def say(name, **parameters):
            with cluster.servers[name].redis("admin") as server:
                for parameter, value in parameters.items():
                    server.config_set(parameter.replace("_", "-"), value)

        derived = cluster["a"].redis().info("memory")["maxmemory"] // MB
        eventually(lambda: told() == (2 * derived, "allkeys-lru"), "caches drop keys", 10)
        say("a", maxmemory="64mb", maxmemory_policy="noeviction")
        say("b", maxmemory=0, maxmemory_policy="volatile-lru")
        eventually(lambda: told() == (0, "volatile-lru"), "one of them has no bound", 10)
        say("b", maxmemory="32mb", maxmemory_policy="noeviction")
        eventually(lambda: told() == (96, "noeviction"), "both have one", 10)


@case(timeout=60)
def bound_at_run_time():
    """CONFIG SET maxmemory lowers and lifts the bound; eviction follows in slices."""
    with standalone() as server:
        client = server.redis("admin")
        write(client, "key", 40 if FULL else 20)
        used = client.info("memory")["used_memory"]
        client.config_set("maxmemory", "8mb")
        assert client.config_get("maxmemory") == {"maxmemory": str(8 * MB)}
        eventually(lambda: client.info("memory")["used_memory"] <= 8 * MB, "eviction reaches the new bound")
        client.config_set("maxmemory-policy", "noeviction")
        client.config_set("maxmemory", "1mb")
        try:
            client.set("more", "value")
            raise AssertionError("a write was accepted beyond the bound")
        except Exception as error:  # noqa: BLE001
            assert "maxmemory" in str(error), error
        client.config_set("maxmemory", "0")
        assert client.set("more", "value")
        assert client.info("memory")["used_memory"] < used
        output = server.redis_cli("CONFIG", "SET", "maxmemory-policy", "newest", who="admin").stdout
        assert "noeviction, volatile-ttl" in output, output


@case(timeout=120, variants={"cache": False, "durable": True})
def lowering_the_bound_holds_no_writer(is_durable):
    """A write right after CONFIG SET maxmemory is answered before the keys above the new bound are evicted."""
    flags = ("--data-dir", workspace.new_folder("data"), "--eviction", "allkeys-lru") if is_durable else ()
    with standalone(*flags) as server, server.redis("admin") as client:
        for first in range(0, 1_000_000 if FULL else 200_000, 10_000):
            client.eval("for i = ARGV[1], ARGV[1] + 9999 do redis.call('set', 'key:' .. i, i) end", 0, first)
        bound = client.info("memory")["used_memory"] // 4
        _, written, memory = client.pipeline(transaction=False).config_set("maxmemory", bound).set("new", 1).info("memory").execute()
        assert written and memory["used_memory"] > 2 * bound, (memory["used_memory"], bound)
        eventually(lambda: client.info("memory")["used_memory"] <= bound, "eviction reaches the new bound", 60)
        write(client, "more", 2)
        # A durable shard evicts through its log, after the write.
        eventually(lambda: client.info("memory")["used_memory"] < bound * 1.01, "the new bound holds", 15 if is_durable else 0)


@case()
def a_capped_stream_does_not_grow_when_it_is_loaded():
    with standalone("--data-dir", workspace.new_folder("data")) as server:
        with server.redis("admin") as client:
            client.eval("for i = 1, 2000 do redis.call('xadd', KEYS[1], 'maxlen', 20, '*', ARGV[1], i) end", 1, "s", "n" * 500)
            client.save()
        server.stop()
        server.start()
        with server.redis() as client:
            assert client.xlen("s") == 20
            assert client.memory_usage("s") < 4 * 500, "the entries share their field's name"


@case(timeout=60)
def the_system_refuses_memory():
    """That is no bug: the process says what to do, and ends with status 1."""
    if SANITIZED:
        raise Skip("a sanitizer needs the address space for itself")
    server = dataserver("alone", shard=False).start()
    with server.connect() as connection:
        resource.prlimit(server.process.pid, resource.RLIMIT_DATA, (256 * MB, 256 * MB))
        connection.send_command("SETRANGE", "large", 500 * MB, "x")
        assert server.wait_end() == 1
    assert "fatal: out of memory" in server.log() and "invariant" not in server.log()


@case(timeout=120)
def lfu_keeps_and_shows_hot_keys():
    """Keys that were read often outlive a flood of newer ones, and redis-cli --hotkeys finds them through a proxy."""
    with ReplicatedCluster(3, 1, flags=("--max-memory", "4mb", "--eviction", "allkeys-lfu")) as cluster, cluster.proxy.redis() as client:
        client.mset({"hot": 1, "cold": 1})
        for _ in range(300):
            client.get("hot")
        client.restore("given", 0, client.dump("hot"), frequency=100)
        assert client.object("freq", "given") in (99, 100)
        write(client, "flood", 12)
        assert client.mget("hot", "cold") == ["1", None]
        found = [line.split()[-1].strip('"') for line in cluster.proxy.redis_cli("--hotkeys").stdout.splitlines() if "keyname:" in line]
        assert found[:2] == ["given", "hot"], found


@case(timeout=120)
def every_policy_can_be_set_at_a_proxy():
    """Each policy keeps the bound of a cache; only the volatile ones leave all keys without a deadline."""
    with Cluster(1) as cluster, cluster.proxy.redis("admin") as client:
        for policy in ("allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"):
            client.flushall()
            client.config_set("maxmemory", "2mb")
            client.config_set("maxmemory-policy", policy)
            count = write(client, "lasting", 1, 10_000)
            for i in range(400):
                client.set(f"page:{i}", "x" * 10_000, ex=1000)
            assert client.dbsize() < 210, policy
            assert (len(client.keys("lasting:*")) == count) == policy.startswith("volatile"), policy
