"""JSON documents have every promise of a string. Their replies are in tests/golden/commands/json.txt."""

import json
import time

from harness import http, workspace
from harness.case import FULL, case, expect_limit
from harness.cluster import Cluster, keys_of, standalone
from harness.documents import DocumentModel
from harness.keyspace import FAR_DEADLINE, ask, compare, pipelined, send
from harness.replicas import ReplicatedCluster
from harness.transfer import at, done, now_ms
from harness.upheaval import growing_cluster, through_failover_and_resize
from harness.users import add_tenant, define, logged_in, over_http, says

MB = 1 << 20


@case(timeout=180)
def random_edits_through_a_failover_a_resize_a_restart_and_copies():
    model, file, archive = DocumentModel(40, large=8), workspace.new_folder("export") / "dump.rdb", workspace.new_folder("archive")
    with growing_cluster("--deadline", "20s") as cluster, cluster.proxy.connect(timeout=30) as client:
        pipelined(client, [model.creation(), ("PEXPIREAT", "doc:1", FAR_DEADLINE)])
        through_failover_and_resize(cluster, lambda _: pipelined(client, model.edits(20)))
        model.check(client)
        with cluster.leader("b").connect("admin") as admin:
            assert admin.command("SAVE") == "OK"
        pipelined(client, model.edits(2000 if FULL else 100))
        for server in cluster.servers.values():
            if server.alive():
                server.kill()
        for server in cluster.servers.values():
            server.start()
        model.check(client)
        assert client.command("PEXPIRETIME", "doc:1") == FAR_DEADLINE
        done(cluster.proxy, "export", file, "--format", "redis")
        done(cluster.proxy, "backup", archive)
        for words in (("import", file), ("restore", archive)):
            with Cluster(2) as copy:
                done(copy.proxy, *words)
                assert compare(copy.proxy, cluster.proxy) == len(model.documents)


@case(timeout=120)
def redis_py_in_a_failover_and_a_resize():
    with growing_cluster("--deadline", "20s") as cluster, cluster.proxy.redis(socket_timeout=30) as client:
        api = client.json()
        assert [module["name"] for module in client.module_list()] == ["ReJSON"]

        def step(number):
            key, count = f"doc:{number % 10}", (number + 9) // 10
            api.set(key, "$", {"count": 0, "seen": [], "on": False, "name": ""}, nx=True)
            assert api.numincrby(key, "$.count", 1) == [count] and api.arrappend(key, ".seen", {"n": count}) == count
            assert api.pipeline().toggle(key, "$.on").strappend(key, "x", "$.name").execute() == [[count % 2], [count]]
            assert api.mget([key, "absent"], f"$.seen[?(@.n=={count})].n") == [[count], None]
            assert api.get(key, ".count", ".on") == {".count": count, ".on": count % 2 == 1}

        through_failover_and_resize(cluster, step)


@case()
def keys_of_several_shards():
    with ReplicatedCluster(1, 2, flags=("--max-memory", "64mb")) as cluster, cluster.proxy.connect() as client:
        a, b = (keys_of(cluster.owners(), name, 1)[0] for name in ("a1", "b1"))
        assert client.command("JSON.MSET", a, "$", '{"n":1}', b, "$", '{"n":2}') == "OK"
        assert says(client.command("JSON.MSET", a, "$.n", 5, b, "$.x.y", 5), "does not exist")
        assert client.command("JSON.MGET", b, "absent", a, "$.n") == [b"[2]", None, b"[1]"]
        assert says(client.command("JSON.MGET", a, b, "$["), "at position 3")
        replies = pipelined(client, [("MULTI",), ("JSON.NUMINCRBY", a, "$.n", 1), ("JSON.MGET", a, b, ".n"), ("EXEC",)])
        assert replies[-1] == [b"[2]", [b"2", b"2"]]
        many = [words for n in range(200) for words in (("JSON.SET", f"doc:{n}", "$", n), ("APPEND", f"text:{n}", n))]
        assert pipelined(client, [("MULTI",), *many, ("EXEC",)])[-1][::2] == ["OK"] * 200
        assert client.command("RENAME", a, b) == "OK" and client.command("JSON.MGET", a, b, ".") == [None, b'{"n":2}']


@case(timeout=90, slow=False)
def a_restore_goes_back_to_a_moment():
    archive = workspace.new_folder("archive")
    with ReplicatedCluster(1, 1) as source, standalone() as target:
        send(source.proxy, ("JSON.SET", "d", "$", "[1]"), ("JSON.ARRAPPEND", "d", "$", 2))
        time.sleep(0.01)
        moment = now_ms()
        time.sleep(0.01)
        send(source.proxy, ("JSON.CLEAR", "d"))
        done(source.proxy, "backup", archive, "--no-snapshot")
        done(target, "restore", archive, "--to", at(moment))
        assert ask(target, "JSON.GET", "d") == b"[1,2]"


@case()
def access_rules_and_quotas():
    with Cluster(1) as cluster, cluster.proxy.connect() as owner:
        assert owner.command("JSON.SET", "d", "$", '{"secret":7}') == "OK"
        define(cluster.proxy, "reader on >secret ~d +@json -@write", "writer on >secret %W~d +@json", "strings on >secret ~* +get")
        with logged_in(cluster.proxy, "reader") as reader, logged_in(cluster.proxy, "writer") as writer:
            assert reader.command("JSON.GET", "d", ".secret") == b"7"
            assert says(reader.command("JSON.DEL", "d"), "NOPERM") and says(reader.command("JSON.MGET", "d", "other", "$"), "NOPERM")
            assert writer.command("JSON.SET", "d", "$.more", 1) == "OK"
            for words in (("JSON.GET", "d"), ("JSON.NUMINCRBY", "d", ".secret", 0), ("JSON.DEL", "d", "$[?(@==7)]")):
                assert says(writer.command(*words), "NOPERM"), words
        assert [http.once(cluster.proxy, "GET", "/key/d", fields=over_http(name)).status for name in ("reader", "strings")] == [200, 403]
        add_tenant(cluster.proxy, "shop", "memory=1mb")
        with logged_in(cluster.proxy, "shop") as shop:
            assert shop.command("JSON.SET", "d", "$", json.dumps([0] * 2000)) == "OK"
            assert says(shop.command("JSON.SET", "d", "$[*]", json.dumps("x" * 5000)), "OOM")
            assert says(shop.command("JSON.SET", "large", "$", json.dumps("x" * 3 * MB)), "OOM")
            assert shop.command("JSON.DEBUG", "MEMORY", "d") == 4001


@case()
def tracking_key_events_and_watch():
    with Cluster(2) as cluster, cluster.proxy.connect() as client, cluster.proxy.connect() as tracker, cluster.proxy.connect() as listener:
        listener.command("SUBSCRIBE", "__keyspace@0__:d")
        client.command("JSON.SET", "d", "$", '{"n":1}')
        pipelined(tracker, [("HELLO", 3), ("CLIENT", "TRACKING", "ON"), ("JSON.GET", "d", "$.n"), ("WATCH", "d")])
        pipelined(client, [("JSON.DEL", "d", "$.absent"), ("JSON.NUMINCRBY", "d", "$.n", 1), ("JSON.DEL", "d")])
        assert tracker.reply() == [b"invalidate", [b"d"]]
        assert pipelined(tracker, [("MULTI",), ("JSON.SET", "d", "$", 0), ("EXEC",)])[-1] is None
        assert [listener.reply()[2] for _ in range(3)] == [b"json.set", b"json.numincrby", b"json.del"]


@case(variants=http.BOTH)
def rest_serves_the_text(place):
    with place() as node:
        send(node, ("JSON.SET", "d", "$", '{"a": [1, "é"]}'))
        answer, head = (http.once(node, method, "/key/d") for method in ("GET", "HEAD"))
        assert (answer.status, answer.text) == (200, '{"a":[1,"é"]}') and answer.field("Content-Type").startswith("application/json"), answer
        assert (head.field("Content-Length"), head.etag) == (str(len(answer.body)), answer.etag), head
        assert http.once(node, "GET", "/key/d", fields=[("If-None-Match", answer.etag)]).status == 304
        send(node, ("JSON.ARRPOP", "d", "$.a"))
        assert http.once(node, "DELETE", "/key/d", fields=[("If-Match", answer.etag)]).status == 412
        assert http.once(node, "GET", "/key/d", fields=[("If-None-Match", answer.etag)]).text == '{"a":[1]}'


@case(timeout=120)
def limits_refuse_quickly_and_change_nothing():
    nested = lambda depth: "[" * depth + "]" * depth
    with ReplicatedCluster(1, 1, "--deadline", "20s") as cluster, cluster.proxy.connect(timeout=30) as client:
        many = json.dumps([[1]] * (3 * MB), separators=(",", ":"))
        assert pipelined(client, [("JSON.SET", "deep", "$", nested(128)), ("JSON.SET", "many", "$", many)]) == ["OK", "OK"]
        started = time.monotonic()
        for words, cause in (
            (("JSON.SET", "deep", "$", nested(1_000_000)), "128 arrays and objects"),
            (("JSON.ARRAPPEND", "deep", "$..*", "[[]]"), "128 arrays and objects"),
            (("JSON.GET", "deep", "$" + "..*" * 12), "make it narrower"),
            (("JSON.GET", "deep", "$" + "[?(@" * 20 + ")]" * 20), "16 filters"),
            (("JSON.GET", "deep", "$" + ".a" * 40_000), "64 KB"),
            (("JSON.GET", "many", "INDENT", " " * 10_000), "too large"),
            (("JSON.SET", "many", "$[*]", "[1000]"), "at most 16 MB"),
            (("JSON.DEL", "many", "$..*"), "make it narrower"),
        ):
            reply = client.command(*words)
            assert says(reply, cause), (words[:2], cause, repr(reply)[:200])
        expect_limit(time.monotonic() - started < 15)
        assert client.command("JSON.MGET", "deep", "many", ".") == [nested(128).encode(), many.encode()]
        assert client.command("JSON.ARRAPPEND", "many", "$[-1]", 2) == [2]
