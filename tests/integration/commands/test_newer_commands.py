"""What Redis 7.0 lacks, where no Redis can be compared with: on replicas, in a failover and a move."""

import time

from harness import workspace
from harness.case import case, expect_limit
from harness.cluster import Cluster, standalone
from harness.keyspace import ask, pipelined, send
from harness.replicas import ReplicatedCluster
from harness.resp import encode
from harness.upheaval import growing_cluster, through_failover_and_resize
from harness.wait import eventually

# K is a hash tag.
ROUND = [
    ("SET Ka 1 IFNE 1", "OK"),
    ("DIGEST Ka", b"65cd25028f98f158"),
    ("SET Ka 3 IFDEQ 65cd25028f98f158", "OK"),
    ("SET Kb 1 IFDNE 65cd25028f98f158", "OK"),
    ("BITOP DIFF Kc Ka Kb", 1),
    ("DELEX Kb IFEQ 1", 1),
    *[(f"XADD Ks ACKED MAXLEN 9 {number} f v", b"%d-0" % number) for number in range(1, 6)],
    ("XGROUP CREATE Ks g 0", "OK"),
    ("XCLAIM Ks g c 0 1 2 3 FORCE JUSTID LASTID 4", [b"1-0", b"2-0", b"3-0"]),
    ("XACKDEL Ks g ACKED IDS 2 2 5", [1, -1]),
    ("XDELEX Ks DELREF IDS 1 3", [1]),
    ("XTRIM Ks MAXLEN 0 ACKED", 1),
    ("XNACK Ks g FAIL IDS 1 1", 1),
    ("INCREX Kn BYINT 3 UBOUND 5 SATURATE", [3, 3]),
    ("INCREX Kn BYINT 3 UBOUND 5 SATURATE", [5, 2]),
    ("HSETEX Kh NX FIELDS 1 f v", 1),
]


@case(timeout=180)
def writes_take_effect_once_in_a_failover_and_a_move():
    with growing_cluster("--deadline", "20s") as cluster, cluster.proxy.connect(timeout=30) as client:

        def step(number):
            tag = f"{{{number}}}"
            commands = [[tag + word[1] if len(word) == 2 and word[0] == "K" else word for word in line.split()] for line, _ in ROUND]
            if number % 3 == 1:
                commands = [["EVAL", "return redis.call(unpack(ARGV))", 1, tag, *words] for words in commands]
            if number % 3 == 2:
                commands = [["MULTI"], *commands, ["EXEC"]]
            client.send(b"".join(encode(*words) for words in commands))
            replies = [client.reply() for _ in commands]
            assert (replies[-1] if number % 3 == 2 else replies) == [reply for _, reply in ROUND], replies

        rounds = through_failover_and_resize(cluster, step)
        for server in cluster.servers.values():
            if server.alive():
                server.kill()
        for server in cluster.servers.values():
            server.start()
        for tag in (f"{{{number}}}" for number in range(1, rounds + 1)):
            assert client.command("MGET", tag + "a", tag + "b", tag + "c") == [b"3", None, b"\x02"]
            assert [entry[0] for entry in client.command("XRANGE", tag + "s", "-", "+")] == [b"1-0", b"5-0"]
            assert client.command("XPENDING", tag + "s", "g")[:2] == [1, b"1-0"]
            assert client.command("XPENDING", tag + "s", "g", "-", "+", 1)[0][1:3] == [b"", -1]


@case(timeout=180)
def a_producer_that_retries_adds_one_entry():
    with growing_cluster("--deadline", "20s") as cluster, cluster.proxy.connect(timeout=30) as client:
        ids = {}

        def add(number):
            entry = client.command("XADD", f"s{number % 8}", "IDMP", number // 100, number, "*", "f", "v" * 2000)
            assert ids.setdefault(number, entry) == entry and isinstance(entry, bytes), (number, entry)

        for number in range(8):
            send(cluster.proxy, ("XGROUP", "CREATE", f"s{number}", "g", 0, "MKSTREAM"), ("XCFGSET", f"s{number}", "IDMP-DURATION", 3600))
        rounds = through_failover_and_resize(cluster, lambda number: [add(number), add(number // 2 + 1)])
        for number in range(1, rounds + 1):
            add(number)
        assert sum(client.command("XLEN", f"s{number}") for number in range(8)) == len(ids)


@case()
def a_client_that_waits_with_claim_gets_idle_and_released_entries():
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client, cluster.proxy.connect() as waiter, cluster.proxy.redis() as other:
        for keys in (["s"], ["s", "other"]):
            send(cluster.proxy, ("DEL", *keys), *(("XGROUP", "CREATE", key, "g", 0, "MKSTREAM") for key in keys), ("XADD", "s", 1, "f", "v"))
            read = lambda name, idle: ("XREADGROUP", "GROUP", "g", name, "BLOCK", 0, "CLAIM", idle, "STREAMS", *keys, *">" * len(keys))
            assert client.command(*read("first", 0)) == [[b"s", [[b"1-0", [b"f", b"v"], 0, 0]]]]
            [[_, [[entry, _, idle, deliveries]]]] = waiter.command(*read("second", 300))
            assert (entry, deliveries) == (b"1-0", 1) and idle >= 300, idle
            waiter.send_command(*read("third", 3_600_000))
            eventually(lambda: other.info("clients")["blocked_clients"] == 1, "the client waits")
            assert client.command("XNACK", "s", "g", "SILENT", "IDS", 1, 1) == 1
            assert waiter.reply()[0][1][0][::3] == [b"1-0", 1]
            assert client.command("XPENDING", "s", "g")[3] == [[b"third", b"1"]]


@case(timeout=120)
def every_server_knows_its_shard_and_waits_for_disks():
    with ReplicatedCluster(3, 2) as cluster:
        ids = {(name[0], cluster.ask(cluster.address(name), "CLUSTER", "MYSHARDID")) for name in cluster.servers}
        assert len(ids) == len({shard_id for _, shard_id in ids}) == 2 and all(len(shard_id) == 40 for _, shard_id in ids), ids
        for node in (cluster.proxy, cluster.leader(), cluster.followers()[0]):
            with node.connect() as client:
                client.send(encode("SET", "k", "v") + encode("WAITAOF", 1, 2, 0))
                assert [client.reply(), client.reply()] == ["OK", [1, 2]]
        with cluster.proxy.connect(timeout=30) as reader, cluster.proxy.redis() as writer:
            reader.send_command("XREAD", "BLOCK", 0, "STREAMS", "s", "+")
            eventually(lambda: writer.info("clients")["blocked_clients"] == 1, "the reader waits")
            for shard in "ab":
                cluster.leader(shard).kill()
            cluster.wait_serving()
            writer.xadd("s", {"f": "v"}, "1")
            assert reader.reply() == [[b"s", [[b"1-0", [b"f", b"v"]]]]]
            assert reader.command("WAITAOF", 1, 2, 1000) == [1, 1]


@case(variants={"cache": False, "log": True})
def a_lone_server_and_its_scripts(has_log):
    with standalone(*["--data-dir", workspace.new_folder("data")] * has_log) as server, server.connect("admin") as client:
        eventually(lambda: client.command("SET", "k", "v", "IFNE", "") == "OK", "it takes writes")
        assert client.command("WAITAOF", int(has_log), 0, 0) == [int(has_log), 0]
        assert client.command("EVAL", "return {server == redis, server.REDIS_VERSION, server.REDIS_VERSION_NUM}", 0) == [1, b"7.4.0", 0x70400]
        assert "readonly" in str(client.command("EVAL", "server.call = nil", 0))
        library = "#!lua name=a\nserver.register_function('f', function(keys) return server.call('get', keys[1]) end)"
        assert client.command("FUNCTION", "LOAD", library) == b"a"
        assert client.command("FCALL", "f", 1, "k") == b"v"
        assert client.command("EVAL", "local t = os.clock() for i = 1, 1e7 do if os.clock() - t > 0.05 then return 1 end end", 0) == 1


@case()
def a_comparison_needs_the_right_to_read():
    with standalone() as server, server.connect("admin") as client:
        assert client.command("ACL", "SETUSER", "writer", "on", ">secret", "%W~*", "+@all") == "OK"
        assert client.command("AUTH", "writer", "secret") == "OK"
        assert client.command("SET", "k", "v") == "OK"
        for option in ("IFEQ", "IFNE", "IFDEQ", "IFDNE"):
            assert "NOPERM" in str(client.command("SET", "k", "v", option, "0" * 16))
            assert "NOPERM" in str(client.command("DELEX", "k", option, "0" * 16))
        assert client.command("DELEX", "k") == 1


@case(timeout=60)
def copy_writes_only_to_the_database_that_it_names():
    with ReplicatedCluster(1, 1) as cluster:
        send(cluster.proxy, ("MSET", "a", "new", "b", "kept"), database=9)
        assert "cannot copy to another database" in str(ask(cluster.proxy, "COPY", "a", "b", "DB", 0, "REPLACE", database=9))
        assert send(cluster.proxy, ("COPY", "a", "c", "DB", 9), ("MGET", "b", "c"), database=9) == [1, [b"kept", b"new"]]


@case(timeout=60, variants={"cache": lambda: Cluster(1), "durable": lambda: ReplicatedCluster(1, 1)})
def a_limit_of_one_byte_refuses_the_first_write(make):
    with make() as cluster, cluster.proxy.connect("admin") as admin:
        assert admin.command("CONFIG", "SET", "maxmemory", 1) == "OK"
        for words in (("SET", "k", 1), ("EVAL", "return redis.call('set', KEYS[1], 1)", 1, "k")):
            assert str(admin.command(*words)).startswith("OOM"), words


@case(timeout=90)
def claims_do_not_pass_trimmed_entries_again_and_again():
    with standalone() as server, server.connect(timeout=30) as client:
        fill = "for i = 1, 100000 do redis.call('XADD', 's', i, 'f', 'v') end redis.call('XREADGROUP', 'GROUP', 'g', 'dead', 'STREAMS', 's', '>')"
        pipelined(client, [("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"), ("EVAL", fill, 1, "s"), ("XTRIM", "s", "MAXLEN", 0)])
        claim = ("XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "CLAIM", 0, "STREAMS", "s", ">")
        started = time.monotonic()
        assert pipelined(client, [claim] * 2000) == [None] * 2000
        expect_limit(time.monotonic() - started < 3)
        pipelined(client, [("XSETID", "s", 1), ("XADD", "s", 7, "f", "again")])
        assert client.command(*claim)[0][1][0][:2] == [b"7-0", [b"f", b"again"]]
