"""Imports of what Redis 8 has added: documents, its newest writes, and types that do not fit."""

import socket

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.documents import DocumentModel
from harness.keyspace import ask, compare, contents, expect_untouched, send
from harness.redis_releases import RealRedis
from harness.resp import encode
from harness.transfer import Transfer, done, expect_words, printed, refused
from harness.wait import eventually

AT_ONCE = ("--repl-diskless-sync-delay", 0)


def newest_writes(name):
    stream = f"stream {name}"
    return [
        ("INCREX", f"counter {name}", "BYINT", 7, "UBOUND", 5, "SATURATE", "EX", 3600),
        ("INCREX", f"float {name}", "BYFLOAT", 0.25),
        *(("XADD", stream, "IDMP", "producer", number, "*", "n", number) for number in (1, 2, 2, 3)),
        ("XADD", stream, "IDMPAUTO", "producer", "*", "n", 4),
        *(("XADD", f"queue {name}", number, "n", number) for number in (1, 2, 3)),
        ("XCFGSET", f"queue {name}", "IDMP-MAXSIZE", 7),
        ("XGROUP", "CREATE", f"queue {name}", "g", 0),
        ("XREADGROUP", "GROUP", "g", "ann", "COUNT", 2, "STREAMS", f"queue {name}", ">"),
        ("XNACK", f"queue {name}", "g", "FAIL", "IDS", 2, 2, 1),
        ("XREADGROUP", "GROUP", "g", "bob", "COUNT", 1, "CLAIM", 3_600_000, "STREAMS", f"queue {name}", ">"),
        ("XNACK", f"queue {name}", "g", "FATAL", "IDS", 1, 3, "FORCE"),
        ("ZADD", f"scores {name}", 5, "a", 6, "b"),
        ("ZUNIONSTORE", f"counts {name}", 2, f"scores {name}", f"scores {name}", "AGGREGATE", "COUNT"),
    ]


def expect_retries_are_known(target, source, *names):
    for name in names:
        retry = ("XADD", f"stream {name}", "IDMP", "producer", 2, "*", "n", 2)
        assert ask(target, *retry) == ask(source, *retry)


@case(timeout=600)
def the_newest_writes_come_by_replication_and_in_files():
    options = ("--appendonly", "yes", "--appendfsync", "always", *AT_ONCE)
    with RealRedis("redis8", *options) as source, Cluster(2) as target, standalone() as alone:
        send(source, *newest_writes("copied"))
        importer = Transfer(target.proxy, "import", source.url, "--follow").start()
        importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
        send(source, *newest_writes("followed"))
        assert done(target.proxy, "import", "--finish")["finished"] and importer.report()["finished"]
        compare(target.proxy, source, stream_times=False)
        done(target.proxy, "verify", source.url)
        expect_retries_are_known(target.proxy, source, "copied", "followed")
        for path in (source.save(), source.folder / "appendonlydir"):
            done(alone, "import", path, "--replace")
            compare(alone, source, stream_times=False)
            expect_retries_are_known(alone, source, "copied", "followed")
        for key in ("stream copied", "queue copied"):
            send(source, ("RESTORE", key, 0, ask(alone, "DUMP", key), "REPLACE"))
        compare(alone, source, stream_times=False)
        expect_retries_are_known(alone, source, "copied")


@case(timeout=600)
def a_dry_run_counts_what_does_not_fit():
    with RealRedis("redis8", *AT_ONCE) as source, standalone() as target:
        send(source, ("SET", "fits", 1), ("ARSET", "array", 5, "x"), *(("VADD", f"vectors {n}", "VALUES", 2, 1, 2, "a") for n in range(3)))
        for origin in (source.url, source.save()):
            report = expect_untouched(target, lambda origin=origin: refused(target, "import", origin, "--dry-run"))
            assert report["misfit_types"] == [{"type": "arrays", "keys": 1}, {"type": "vector sets", "keys": 3}], report
        output, _ = printed(target, "import", source.url, "--dry-run", "--skip", "module")
        expect_words(output, "arrays: 1, vector sets: 3", "would load 1 key")
        assert not contents(target)
        for command, missing in (("FT.SEARCH", "search indexes"), ("bf.add", "Bloom filters"), ("TS.ADD", "time series"), ("VADD", "vector sets")):
            assert str(ask(target, command, "k", 1)) == f"ERR unknown command '{command}': Ringhold has no {missing}"


def accept_replica(listener, rdb):
    """No packaged Redis has the JSON module. But a replica passes on whatever its master sends, so the case plays that master."""
    link, _ = listener.accept()
    while b"PSYNC" not in (request := link.recv(4096)):
        assert request, "the replica has left"
        link.sendall(b"+OK\r\n" * request.count(b"*"))
    link.sendall(b"+FULLRESYNC %s 0\r\n$%d\r\n%s%s" % (b"a" * 40, len(rdb), rdb, encode("SELECT", 0)))
    return link


def history_of(model):
    return b"".join(encode(*words) for words in [model.creation(), *model.edits(300, scripts=False)])


# The modules of these servers do not agree on what these commands do.
DISPUTED = [
    *(("JSON.SET", key, "$", text) for key, text in (("emptied", '{"a":1}'), ("cleared", '{"a":true}'), ("trimmed", "[0,1,2]"))),
    ("JSON.DEL", "emptied", "$.a"),
    ("JSON.SET", "emptied", "$", "[]", "NX"),
    ("JSON.CLEAR", "cleared", "$.a"),
    ("JSON.SET", "renewed", "$", 1),
    ("PEXPIREAT", "renewed", 2**42),
    ("JSON.SET", "renewed", "$", 2),
    ("JSON.ARRTRIM", "trimmed", "$", -1, 2),
]
OUTCOMES = {"redis7": [b"{}", b'{"a":true}', b"[2]"], "redis8": [b"[]", b'{"a":true}', b"[2]"], "valkey9": [b"{}", b'{"a":false}', b"[0,1,2]"]}


@case(timeout=600, variants={name: name for name in OUTCOMES})
def documents_become_what_they_are_at_their_source(release):
    file = workspace.new_folder("aof") / "appendonly.aof"
    history = b"".join(encode(*words) for words in DISPUTED)

    def check(node):
        with node.connect() as client:
            assert (client.command("TTL", "renewed") == -1) == (release == "valkey9")
            assert client.command("JSON.MGET", "emptied", "cleared", "trimmed", ".") == OUTCOMES[release]

    with RealRedis(release, *AT_ONCE) as source, Cluster(2) as target, socket.create_server(("127.0.0.1", 0)) as listener:
        empty = source.save().read_bytes()
        listener.settimeout(20)
        send(source, ("REPLICAOF", *listener.getsockname()))
        with accept_replica(listener, empty) as link:
            eventually(lambda: b"master_link_status:up" in ask(source, "INFO"), "the replica has its copy")
            importer = Transfer(target.proxy, "import", source.url, "--follow").start()
            importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
            link.sendall(history)
            importer.wait_until(lambda: check(target.proxy) is None, "the edits arrive")
            importer.terminate()
    file.write_bytes(empty + history)
    with standalone() as alone:
        done(alone, "import", file)
        check(alone)


@case()
def documents_come_from_an_append_only_file():
    model, file = DocumentModel(10, names=["a", "b", "a b", ""]), workspace.new_folder("aof") / "appendonly.aof"
    file.write_bytes(history_of(model) + encode("BF.ADD", "filter", "x"))
    with Cluster(2) as target, target.proxy.connect() as client:
        assert done(target.proxy, "import", file, "--skip", "module")["misfit_types"] == [{"type": "Bloom filters", "keys": 1}]
        model.check(client)
