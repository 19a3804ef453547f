"""`ringhold export redis://…`: real servers then hold what the cluster holds, and those that could not are refused unchanged."""

import random

from harness import certs, workspace
from harness.case import case
from harness.cluster import Cluster, durable_standalone, standalone
from harness.keyspace import FAR_DEADLINE, LIBRARY, ask, ballast, compare, contents, expect_same, expect_untouched, fields, fill, send
from harness.redis_releases import RealRedis
from harness.replicas import ReplicatedCluster
from harness.terminal import Terminal
from harness.timed_hashes import fill_timed_hashes
from harness.transfer import Transfer, done, expect_words, printed, refused
from harness.users import add_tenant
from harness.wait import eventually

NEWER = {name: name for name in ("redis74", "redis8", "valkey9")}
STRICT = ("--sanitize-dump-payload", "yes")
# Redis 7.0 encodes a stream field of this size in one way, and later releases in another.
UNPORTABLE_BYTES = 16378


def fill_unportable_stream(server):
    send(
        server,
        *(("XADD", "odd stream", f"{i}-1", "field", "x" * (UNPORTABLE_BYTES if i % 2 else 5)) for i in range(1, 9)),
        ("XGROUP", "CREATE", "odd stream", "readers", 0),
        ("XREADGROUP", "GROUP", "readers", "alice", "COUNT", 4, "STREAMS", "odd stream", ">"),
        ("XDEL", "odd stream", "2-1", "8-1"),
        ("PEXPIREAT", "odd stream", FAR_DEADLINE),
    )


def is_refused_unchanged(node, target, words, *parts, url=None, **options):
    """With --finish, the cluster must not have been closed even for a moment."""
    command = Transfer(node, "export", url or target.url, *words, **options)
    report = expect_untouched(target, lambda: command.start().report(1))
    expect_words(report["error"], *parts)
    assert "closed" not in command.log() and ask(node, "EXISTS", "no such key") == 0, command.log()
    return report


@case()
def every_type_arrives():
    with standalone() as source, RealRedis("redis7", *STRICT) as target:
        fill(source, (0, 15))
        fill_unportable_stream(source)
        report = done(source, "export", target.url)
        assert (report["keys"], report["libraries"], report["finished"]) == (compare(target, source), 1, False), report


@case(timeout=120, variants={"redis7": "redis7", **NEWER})
def each_release_takes_all_that_it_can_hold(release):
    with ReplicatedCluster(1, 2) as source, RealRedis(release, *STRICT) as target:
        node = source.proxy
        fill(node, (0, 1, 15))
        fill_unportable_stream(node)
        send(node, *(("APPEND", "huge text", random.Random(i).randbytes(1_000_000)) for i in range(12)))
        send(node, *(("RPUSH", "huge list", *range(start, start + 10_000)) for start in range(0, 200_000, 10_000)))
        if release != "redis7":
            fill_timed_hashes(node)
        expected = contents(node)
        done(node, "export", target.url, "--finish")
        expect_same(contents(target), expected)
        done(node, "verify", target.url)


def active_times(server):
    [group] = map(fields, fields(ask(server, "XINFO", "STREAM", "jobs", "FULL"))[b"groups"])
    return {consumer[b"name"]: consumer[b"active-time"] for consumer in map(fields, group[b"consumers"])}


@case(timeout=120, variants=NEWER)
def active_times_of_consumers_go_there_and_back(release):
    with durable_standalone() as source, standalone() as third, RealRedis(release, *STRICT) as target:
        send(source, ("XADD", "jobs", 1, "f", "v"), ("XGROUP", "CREATE", "jobs", "g", 0))
        send(source, *(("XREADGROUP", "GROUP", "g", name, "STREAMS", "jobs", ">") for name in ("worker", "idle")))
        expected = active_times(source)
        assert expected[b"idle"] == -1 < expected[b"worker"], expected
        done(source, "export", target.url)
        done(third, "import", target.url)
        assert active_times(target) == active_times(third) == expected


@case()
def keys_of_the_target_are_deleted_only_with_leave():
    with durable_standalone() as source, RealRedis() as target:
        send(source, ("SET", "new", 1))
        send(target, ("MSET", "old", 1, "new", 0))
        send(target, ("SET", "of another application", 1), database=5)
        is_refused_unchanged(source, target, ["--finish"], "2 keys in database 0", "--replace")
        plan = expect_untouched(target, lambda: done(source, "export", target.url, "--replace", "--finish", "--dry-run"))["plan"]
        assert plan == [{"database": 0, "deleted": 2, "copied": 1, "left": 0}, {"database": 5, "deleted": 0, "copied": 0, "left": 1}]
        assert ask(source, "GET", "new") == b"1"
        report = done(source, "export", target.url, "--replace")
        assert report["plan"] == plan and "keeps its 1 key in database 5" in report["warnings"][0], report
        assert set(contents(target)) == {(0, b"new"), (5, b"of another application")}
        done(source, "export", target.url, "--replace", "--database", "0,5")
        compare(target, source)


@case()
def a_person_is_asked_before_keys_are_deleted():
    with durable_standalone() as source, RealRedis() as target:
        send(source, ("SET", "new", 1))
        send(target, ("SET", "old", 1))
        for answer, status, key in (("n", 1, b"old"), ("y", 0, b"new")):
            with Terminal(Transfer(source, "export", target.url, "--replace", "--finish", as_json=False).command) as terminal:
                terminal.shows("Delete 1 key in database 0")
                assert ask(source, "GET", "new") == b"1"
                terminal.type(answer + "\n")
                assert terminal.wait() == status
            assert set(contents(target)) == {(0, key)}


@case()
def keys_that_do_not_fit_are_named_first():
    with standalone() as source, RealRedis("redis7", "--proto-max-bulk-len", "1mb") as target:
        send(source, ("SET", "fits", 1), ("JSON.SET", "document", "$", "[1]"), ("SETRANGE", "large", 2_000_000, "x"))
        send(source, ("HSET", "session", "a", 1, "b", 2), ("HPEXPIREAT", "session", FAR_DEADLINE, "FIELDS", 1, "a"))
        send(target, ("SET", "old", 1))
        report = is_refused_unchanged(source, target, ["--replace", "--finish"], "--skip module", "--no-field-deadlines", "proto-max-bulk-len")
        assert {row["key"]: row["reason"] for row in report["misfits"]} == {"document": "module", "large": "too-large", "session": "field-deadlines"}
        expect_words(printed(source, "export", target.url, "--replace", expected=1)[0], '"document" in database 0')
        send(target, ("CONFIG", "SET", "proto-max-bulk-len", "3mb"))
        assert done(source, "export", target.url, "--replace", "--skip", "module", "--no-field-deadlines")["skipped"] == 1
        assert send(target, ("DBSIZE",), ("HLEN", "session"), ("STRLEN", "large")) == [3, 2, 2_000_001]


@case()
def documents_go_to_a_server_that_knows_json_set():
    """No JSON module is packaged, so HSET stands in for the command: it stores the path as a field."""
    with standalone() as source, RealRedis("redis7", "--rename-command", "HSET", "JSON.SET") as target:
        text = '{"name":"café","items":[' + ",".join(map(str, range(50_000))) + "]}"
        send(source, ("JSON.SET", "document", "$", text), ("PEXPIREAT", "document", FAR_DEADLINE))
        done(source, "export", target.url)
        assert send(target, ("HGETALL", "document"), ("PEXPIRETIME", "document")) == [[b"$", text.encode()], FAR_DEADLINE]


@case()
def unfit_servers_are_refused_and_the_advice_works():
    with standalone() as source, RealRedis("redis7", "--databases", 2) as target:
        send(source, *ballast(3))
        send(source, ("SET", "key", 1), ("FUNCTION", "LOAD", LIBRARY), database=3)
        send(target, ("FUNCTION", "LOAD", LIBRARY + " -- older"))
        flags = ["--finish"]
        expect_words(refused(source, "export", target.url, *flags)["error"], "has no database 3", "--database 3=N")
        flags += ["--database", "3=1"]
        for fault, cure, words in (
            (("REPLICAOF", "127.0.0.1", workspace.free_port()), ("REPLICAOF", "NO", "ONE"), "REPLICAOF NO ONE"),
            (("ACL", "SETUSER", "default", "-restore"), ("ACL", "SETUSER", "default", "+restore"), "has refused RESTORE"),
            (("CONFIG", "SET", "maxmemory", "2mb"), ("CONFIG", "SET", "maxmemory", "1gb"), "raise its maxmemory"),
        ):
            send(target, fault)
            expect_words(refused(source, "export", target.url, *flags)["error"], words)
            send(target, cure)
            assert ask(target, "DBSIZE") == 0 and ask(source, "DBSIZE") == 60
        expect_words(refused(source, "export", target.url, *flags)["error"], "another library 'drills'", "--replace")
        done(source, "export", target.url, *flags, "--replace")
        assert send(target, ("DBSIZE",), ("SELECT", 1), ("GET", "key"), ("FCALL", "echo_first", 0, "a")) == [60, "OK", b"1", b"a"]


def tls_flags():
    files = certs.good().redis_py("client")
    return "--target-ca", files["ssl_ca_certs"], "--target-cert", files["ssl_certfile"], "--target-key", files["ssl_keyfile"]


@case()
def the_cluster_itself_is_refused():
    with Cluster(1) as source:
        node = source.proxy
        send(node, ("SET", "key", 1))
        add_tenant(node, "shop")
        for address in (f"127.0.0.1:{node.port}", f"127.0.0.1:{source['a'].port}", f"shop:secret@127.0.0.1:{node.port}"):
            is_refused_unchanged(node, node, ["--replace", "--finish", *tls_flags()], "is a Ringhold", url=f"rediss://{address}")


@case()
def a_redis_that_an_import_follows_is_not_emptied():
    """The import would copy the flush into the cluster."""
    with RealRedis("redis7", "--repl-diskless-sync-delay", 0) as old, standalone() as node:
        send(old, ("SET", "key", 1))
        with Transfer(node, "import", old.url, "--follow") as importer:
            importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
            is_refused_unchanged(node, old, ["--replace"], "import --finish")
            assert done(node, "export", "--abort")["aborted"] is False
            assert ask(node, "GET", "key") == b"1"


@case()
def passwords_and_tls():
    secret, port = "p@ss-of-the-target", workspace.free_port()
    own = dict(zip(certs.good().server_flags()[::2], certs.good().server_flags()[1::2]))
    tls = ("--tls-port", port, "--tls-cert-file", own["--cert"], "--tls-key-file", own["--key"], "--tls-ca-cert-file", tls_flags()[1])
    with durable_standalone() as source, RealRedis("redis7", *tls, password=secret) as target:
        send(source, ("SET", "key", 1))
        expect_words(refused(source, "export", target.url)["error"], "needs a password", "ringhold export --help")
        expect_words(refused(source, "export", target.url, env={"RINGHOLD_TARGET_PASSWORD": "wrong"})["error"], "refused the password")
        assert secret not in printed(source, "export", f"redis+tls://:{secret}@127.0.0.1:{port}", expected=2)[1]
        file = workspace.new_folder("password") / "password"
        file.write_text(secret)
        file.chmod(0o600)
        done(source, "export", target.url, "--target-user", "default", "--target-password-file", file)
        said = printed(source, "export", f"rediss://:{secret}@127.0.0.1:{port}", *tls_flags(), "--replace", "--finish")
        assert secret not in "".join(said) + source.log() and ask(target, "GET", "key") == b"1"


@case(slow=True)
def sentinels_lead_to_their_master_and_a_redis_cluster_is_refused():
    with standalone() as source, RealRedis() as master:
        send(source, ("SET", "key", 1))
        config = workspace.new_folder("sentinel") / "sentinel.conf"
        config.write_text(f"sentinel monitor shop 127.0.0.1 {master.port} 1\n")
        with RealRedis("redis7", "--sentinel", config=config) as guard:
            expect_words(refused(source, "export", guard.url)["error"], f"redis+sentinel://127.0.0.1:{guard.port}/NAME")
            done(source, "export", f"redis+sentinel://127.0.0.1:{guard.port}/shop")
        compare(master, source)
        with RealRedis("redis7", "--cluster-enabled", "yes", "--cluster-port", workspace.free_port()) as node:
            expect_words(refused(source, "export", node.url)["error"], "Redis Cluster")


@case(slow=True)
def keys_that_expire_meanwhile_are_no_failure():
    with standalone() as source, RealRedis() as target:
        send(source, ("SET", "lasting", 1), *(("SET", f"brief:{i}", 1, "PX", 200 + i) for i in range(1500)))
        done(source, "export", target.url)
        eventually(lambda: ask(target, "KEYS", "*") == [b"lasting"], "the other keys expire")


@case()
def options_that_do_not_go_together():
    with standalone() as source:
        for words, part in (
            (["dump.rdb", "--finish", "--from", "archive"], "do not go with --from"),
            (["dump.rdb", "--finish", "--match", "a*"], "leave out --finish or --match"),
            (["redis://127.0.0.1:1", "--replace", "--match", "a*"], "leave out --replace or --match"),
            (["--finish"], "TARGET is missing"),
            (["--abort", "--finish"], "--abort goes neither"),
        ):
            expect_words(printed(source, "export", *words, expected=2)[1], part)
