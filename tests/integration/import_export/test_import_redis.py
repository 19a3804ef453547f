"""`ringhold import`, `--follow`, `--finish` and `verify` with real servers as the source: alone, with Sentinel, as a Redis Cluster."""

import contextlib
import itertools
import threading
from pathlib import Path

from harness import certs, workspace
from harness.case import FULL, case
from harness.cluster import Cluster, key_slot, standalone
from harness.keyspace import FAR_DEADLINE, LIBRARY, ask, ballast, compare, contents, expect_untouched, fill, plain_keys, send
from harness.redis_releases import RELEASES, RealRedis
from harness.relay import Relay
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.second_door import cluster_with_second_door
from harness.timed_hashes import fill_timed_hashes, timed_hashes
from harness.transfer import Transfer, done, expect_words, now_ms, refused
from harness.wait import eventually, holds_for

AT_ONCE = ("--repl-diskless-sync-delay", 0, "--repl-backlog-size", "32mb")
FROM_DISK = ("--repl-diskless-sync", "no")
FINISH = ("import", "--finish")


def info(server, name):
    return next(line for line in ask(server, "INFO").decode().splitlines() if line.startswith(f"{name}:")).partition(":")[2]


def follow(node, url, *flags, **options):
    """The importer, once it is in step."""
    importer = Transfer(node, "import", url, "--follow", *flags, **options).start()
    importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
    return importer


def expect_arrives(importer, source, node, key="mark", database=0):
    """A new write, and so all before it for that shard."""
    [count] = send(source, ("INCR", key), database=database)
    importer.wait_until(lambda: ask(node, "GET", key, database=database) == b"%d" % count, "a write arrives")


def finish(importer, node, *flags):
    assert done(node, *FINISH, *flags)["finished"]
    assert importer.report()["finished"]
    assert ask(node, "DEL", "no such key") == 0


def is_readable(node):
    return not isinstance(ask(node, "EXISTS", "key"), ReplyError)


@contextlib.contextmanager
def replica_of(master, release="redis7"):
    with RealRedis(release, *AT_ONCE, "--replicaof", "127.0.0.1", master.port) as replica:
        eventually(lambda: info(replica, "master_link_status") == "up", "the replica has its copy", 20)
        wait_replicated(master, replica)
        yield replica


def wait_replicated(master, replica):
    [count] = send(master, ("INCR", "{mark}replicated"))
    offset = int(info(master, "master_repl_offset"))
    eventually(lambda: int(info(replica, "master_repl_offset")) >= offset, f"the replica has write {count}", 20)


def relay_to(source, **limits):
    source.certs = None
    relay = Relay(source, **limits)
    relay.url = f"redis://127.0.0.1:{relay.port}"
    return relay


def mixed_writes(turn, database):
    """None of them has the same effect if it is applied twice, or in another database."""
    name = turn % 37
    return [
        ("SELECT", database),
        ("INCR", f"counter:{name}"),
        ("RPUSH", f"queue:{name}", turn),
        ("LTRIM", f"queue:{name}", -50, -1),
        ("HINCRBYFLOAT", f"sums:{name}", "f", 0.5),
        ("XADD", "events", "MAXLEN", "~", 200, "*", "turn", turn),
        ("SET", f"short:{name}", turn, "PX", 30),
        ("MSET", f"a:{name}", turn, f"b:{name}", turn),
        ("MULTI",),
        ("DECRBY", f"account:{name}", turn),
        ("INCRBY", f"account:{turn % 11}", turn),
        ("EXEC",),
    ]


class Writer(threading.Thread):
    """`with Writer(source):` writes all the time, each third turn in another database."""

    def __init__(self, source, databases=(3, 0)):
        super().__init__(daemon=True)
        self.source, self.databases, self.turns, self.stopping = source, databases, 0, threading.Event()

    def __enter__(self):
        self.start()
        self.flows()
        return self

    def __exit__(self, kind, *_):
        assert kind is not None or self.is_alive(), "the writer has failed"
        self.stopping.set()
        self.join(20)

    def run(self):
        with self.source.connect() as connection:
            for self.turns in itertools.count():
                commands = mixed_writes(self.turns, self.databases[self.turns // 3 % len(self.databases)])
                connection.send(b"".join(encode(*words) for words in commands))
                assert not any([isinstance(connection.reply(), ReplyError) for _ in commands])
                if self.stopping.wait(0.003):
                    return

    def flows(self, turns=30):
        until = self.turns + turns
        eventually(lambda: self.turns >= until, "the writer gets on", 20)


def wait_expired(source, databases=(0, 3)):
    for database in databases:
        eventually(lambda: not any(send(source, *(("EXISTS", f"short:{name}") for name in range(37)), database=database)), "short keys expire")


# --- One copy ---


@case(timeout=120, variants=RELEASES)
def copy_and_verify(release):
    with RealRedis(release, *AT_ONCE) as source, Cluster(2) as target:
        fill(source, keys=100, large=1500)
        send(source, ("SET", "moved", 1), ("MOVE", "moved", 3))
        plan = expect_untouched(target.proxy, lambda: done(target.proxy, "import", source.url, "--follow", "--dry-run"))
        assert plan["unfollowed_commands"] == [{"name": "move"}], plan
        keys = done(target.proxy, "import", source.url)["keys"]
        assert keys == compare(target.proxy, source) == done(target.proxy, "verify", source.url)["keys"]

        send(target.proxy, ("DEL", "list"), ("SET", "extra", 1), ("HSET", "large hash", "f", 1), ("PEXPIREAT", "expiring", FAR_DEADLINE))
        send(target.proxy, ("XACK", "stream", "readers", "1-0"), ("SET", "extra", 1), database=3)
        send(source, ("FUNCTION", "LOAD", "REPLACE", LIBRARY + "\n"))
        report = refused(target.proxy, "verify", source.url)
        found = {(entry.get("database"), entry.get("key", entry.get("library"))): entry["detail"].partition(":")[0] for entry in report["differences"]}
        assert found == {
            ("0", "list"): "is missing in the cluster",
            ("0", "extra"): "is only in the cluster",
            ("0", "large hash"): "has another value",
            ("0", "expiring"): "has another deadline",
            ("3", "stream"): "has another value",
            ("3", "extra"): "is only in the cluster",
            (None, "drills"): "has other code",
        }, found


@case(timeout=120, variants=RELEASES)
def scan(release):
    """A hosted service has no PSYNC. The large keys are read in ranges."""
    with RealRedis(release, "--rename-command", "PSYNC", "") as source, standalone() as target:
        fill(source, keys=100, large=300)
        wide = [b"%05d" % number * 2000 for number in range(600)]
        send(source, ("SET", "huge text", b"".join(wide)), ("RPUSH", "huge list", *wide), ("SADD", "huge set", *wide))
        send(source, ("HSET", "huge hash", *(word for i, item in enumerate(wide) for word in (i, item))), ("PEXPIREAT", "huge hash", FAR_DEADLINE))
        send(source, ("ZADD", "huge zset", "-inf", "low", *(word for i, item in enumerate(wide) for word in (i / 7, item))))
        expect_words(refused(target, "import", source.url)["error"], "PSYNC", "--scan")
        expect_words(refused(target, "import", source.url, "--follow")["error"], "PSYNC", "--scan")
        done(target, "import", source.url, "--scan")
        expect_words(ask(source, "INFO", "commandstats").decode(), *(f"cmdstat_{name}:" for name in ("getrange", "lrange", "sscan", "hscan", "zscan")))
        compare(target, source)
        assert done(target, "verify", source.url)["difference_count"] == 0


@case()
def passwords_and_wrong_sources():
    secret = "p@ss-of-the-source"
    with RealRedis("redis7", *FROM_DISK, password=secret) as source, standalone() as target:
        send(source, ("SET", "key", 1))
        expect_words(refused(target, "import", source.url, "--follow")["error"], "needs a password")
        wrong = refused(target, "import", source.url, env={"RINGHOLD_SOURCE_PASSWORD": secret + "!"})["error"]
        assert "refused the password" in wrong and secret not in wrong, wrong
        expect_words(refused(target, "import", f"redis://127.0.0.1:{workspace.free_port()}", "--follow")["error"], "cannot connect")
        expect_words(refused(target, "import", f"redis://127.0.0.1:{target.port}")["error"], "rediss://")

        importer = follow(target, source.url.replace("//", f"//:{secret}@"))
        assert secret.encode() not in Path(f"/proc/{importer.process.pid}/cmdline").read_bytes()
        assert ask(target, "GET", "key") == b"1"
        importer.terminate()
        other_job = refused(target, "import", source.url, env={"RINGHOLD_SOURCE_PASSWORD": secret})["error"]
        expect_words(other_job, source.url, "has not ended")
        assert secret not in importer.log() + importer.output() + other_job + target.log()


@case(full_only=True)
def by_tls():
    good, port = certs.good(), workspace.free_port()
    files = good.redis_py("client")
    own = dict(zip(good.server_flags()[::2], good.server_flags()[1::2]))
    tls = ("--tls-port", port, "--tls-cert-file", own["--cert"], "--tls-key-file", own["--key"], "--tls-ca-cert-file", files["ssl_ca_certs"])
    with RealRedis("redis7", *AT_ONCE, *tls) as source, standalone() as target:
        fill(source)
        flags = ("--source-ca", files["ssl_ca_certs"], "--source-cert", files["ssl_certfile"], "--source-key", files["ssl_keyfile"])
        expect_words(refused(target, "import", f"redis://127.0.0.1:{port}")["error"], "rediss://")
        expect_words(refused(target, "import", f"rediss://127.0.0.1:{source.port}", *flags)["error"], "TLS")
        importer = follow(target, f"rediss://127.0.0.1:{port}", *flags)
        expect_arrives(importer, source, target)
        finish(importer, target)
        compare(target, source)


# --- Following ---


@case(timeout=180, variants=RELEASES)
def failover_and_kill_under_load(release):
    """The address leads to the new master after the failover, as a virtual IP does."""
    with RealRedis(release, *AT_ONCE) as old, replica_of(old, release) as new, relay_to(old) as address, ReplicatedCluster(1, 2) as target:
        node = target.proxy
        fill(old, keys=100, large=100)
        with Writer(old) as writer:
            importer = follow(node, address.url)
            assert str(ask(node, "SET", "key", 1)).startswith("READONLY")
            for _ in range(3 if FULL else 1):
                writer.flows()
                importer.kill()
                writer.flows()
                expect_arrives(importer.start(), old, node)
        wait_replicated(old, new)
        old.kill()
        send(new, ("REPLICAOF", "NO", "ONE"), ("DEL", "list"), ("FUNCTION", "LOAD", LIBRARY.replace("drills", "more").replace("echo", "say")))
        address.target = new.port
        with Writer(new) as writer:
            expect_arrives(importer, new, node)
            expect_words(refused(node, *FINISH)["error"], "still being written to")
            writer.flows()
        wait_expired(new)
        report = done(node, "verify", address.url)
        assert report["undecided"] == 0 and report["keys"] > 300, report
        send(new, *plain_keys(2000, "last:"))
        finish(importer, node)
        compare(node, new, stream_times=False)
        assert info(new, "sync_full") == "0" and "sends all its keys again" not in importer.log()

        send(node, ("SET", "written here", 1))
        expect_words(refused(node, *FINISH)["error"], "finished already")
        assert expect_untouched(node, lambda: done(node, "import", address.url, "--follow"))["loaded"] is False
        expect_words(expect_untouched(node, lambda: refused(node, "import", address.url, "--follow", "--replace"))["error"], "--again")


@case()
def selected_database_survives_a_kill():
    """The stream does not name its database again."""
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target:
        importer = follow(target, source.url)
        expect_arrives(importer, source, target, database=3)
        importer.kill()
        send(source, ("INCR", "mark"), database=3)
        importer.start().wait_until(lambda: ask(target, "GET", "mark", database=3) == b"2" or ask(target, "DBSIZE"), "the write arrives")
        compare(target, source)
        assert info(source, "sync_full") == "1"
        importer.terminate()


@case(timeout=90)
def stalled_target_and_renewed_deadline():
    """The master drops a replica that leaves 4 MB unread. The renewal reaches the shard long after the first deadline."""
    with RealRedis("redis7", *AT_ONCE, "--client-output-buffer-limit", "replica 4mb 0 0", "--repl-backlog-size", "16kb") as source, standalone() as target:
        with Relay(target) as slow:
            importer = follow(slow, source.url)
            deadline = now_ms() + 1000
            send(source, ("SET", "session", "s", "PXAT", deadline))
            expect_arrives(importer, source, target)
            slow.release(up=0)
            assert send(source, ("APPEND", "session", "t"), ("PEXPIREAT", "session", FAR_DEADLINE)) == [2, 1]
            for megabyte in range(45):
                send(source, *ballast(1, "ballast:" if megabyte else "first:"))
                eventually(lambda: int(info(source, "mem_total_replication_buffers")) < 500_000, "the importer reads on")
            assert any(Path(importer.work_dir).rglob("spool-*")), "nothing waits on the disk"
            eventually(lambda: now_ms() > deadline + 200, "the first deadline is over")
            slow.release()
            expect_arrives(importer, source, target)
            finish(importer, target)
        assert ask(target, "GET", "session") == b"st" and info(source, "sync_full") == "1"
        compare(target, source)


@case(timeout=90)
def broken_copy_and_lost_backlog():
    with RealRedis("redis7", *AT_ONCE, "--repl-backlog-size", "16kb") as source, relay_to(source, down=300_000) as way, standalone() as target:
        send(source, *ballast(1), *plain_keys(50), ("FUNCTION", "LOAD", LIBRARY))
        importer = Transfer(target, "import", way.url, "--follow").start()
        importer.wait_until(way.is_holding, "the copy is on its way")
        way.cut()
        expect_arrives(importer, source, target)
        assert (info(source, "sync_full"), info(source, "sync_partial_ok")) == ("2", "0")

        way.release(down=0)
        send(source, ("DEL", "key:1"), ("FUNCTION", "FLUSH"), *ballast(1))
        send(source, ("CLIENT", "KILL", "TYPE", "replica"), *ballast(1, "more:"))
        way.cut()
        expect_arrives(importer, source, target)
        assert info(source, "sync_full") == "3"
        expected = contents(source)
        assert contents(target) == expected

        source.kill()
        source.start()
        expect_words(importer.report(1)["error"], "less than half", "--finish --force", "--abort")
        assert contents(target) == expected
        if FULL:
            expect_words(refused(target, *FINISH)["error"], "no importer")
            assert str(ask(target, "SET", "key", 1)).startswith("READONLY")
            done(target, *FINISH, "--force")
            assert contents(target) == expected and ask(target, "SET", "key", 1) == "OK"


SPANNING = """SET a 1 PXAT 99999999999999; RENAME a b; COPY b c; RENAMENX c d; RPUSH l 3 1 2 4; LMOVE l m LEFT RIGHT; BRPOPLPUSH l m 0; SORT l STORE n;
SADD s 1 2 3; SMOVE s t 1; SUNIONSTORE t s t; SINTERSTORE n s none; ZADD z 1 x; ZUNIONSTORE y 2 z s WEIGHTS 2 3; ZRANGESTORE w y 0 1; MSETNX p 1 q 2;
BITOP XOR r p q; PFADD h 1; PFADD i 2; PFMERGE i h; GEOADD g 1 1 x; GEOSEARCHSTORE near g FROMMEMBER x BYRADIUS 1 km; XADD e 1 f v;
XGROUP CREATE e group 0; RENAME e f; MULTI; RPUSH u 1 2; LMOVE u v LEFT LEFT; RENAME u o; RPUSH u 3; EXEC"""


@case(timeout=90)
def follows_commands_on_keys_of_several_shards():
    """A second process goes on where the first was killed, in the middle of many such commands."""
    with RealRedis("redis7", *AT_ONCE) as source, ReplicatedCluster(1, 3) as target:
        importer = follow(target.proxy, source.url)
        send(source, *(line.split() for line in SPANNING.split(";")))
        send(source, ("RPUSH", "large", *(b"%d" % number * 300 for number in range(3000))), ("RENAME", "large", "ring:0"))
        send(source, *(("LMOVE", f"ring:{number % 5}", f"ring:{(number + 1) % 5}", "LEFT", "RIGHT") for number in range(1000)))
        importer.wait_until(lambda: ask(target.proxy, "LINDEX", "ring:0", 0) not in (None, b"0" * 300), "it has begun the moves")
        importer.kill()
        finish(follow(target.proxy, source.url), target.proxy)
        compare(target.proxy, source)


@case(timeout=180, full_only=True)
def a_forced_finish_waits_for_a_backlog_of_such_commands():
    with RealRedis("redis7", *AT_ONCE) as source, ReplicatedCluster(3, 2) as target:
        importer = follow(target.proxy, source.url)
        send(source, ("RPUSH", "todo", *range(3000)), *[("RPOPLPUSH", "todo", "done")] * 3000, ("SET", "last", 1))
        importer.wait_until(lambda: ask(target.proxy, "LLEN", "done") > 500, "it is in the middle of them")
        finish(importer, target.proxy, "--force")
        compare(target.proxy, source)


@case(timeout=90)
def stops_at_a_pattern_of_sort():
    with RealRedis("redis7", *AT_ONCE) as source, cluster_with_second_door(lambda *flags: Cluster(2, *flags)) as (target, door):
        importer = follow(target.proxy, source.url)
        send(source, ("SADD", "a", 1), ("MULTI",), ("SET", "half", 1), ("SORT", "a", "BY", "w*", "STORE", "b"), ("EXEC",), ("SET", "later", 1))
        expect_words(importer.report(1)["error"], "SORT a", "--database 0=1")
        assert ask(target.proxy, "KEYS", "*") == [b"a"]
        done(target.proxy, "import", "--abort")

        importer = follow(target.proxy, source.url, "--database", "0=one-redis")
        send(source, ("FLUSHALL",), ("SADD", "a", 1, 2), ("SUNIONSTORE", "b", "a"), ("RENAME", "a", "c"))
        send(source, ("RESTORE", "d", 600_000, ask(source, "DUMP", "b")))
        expect_arrives(importer, source, door)
        compare(door, source, databases=(0,))
        source.kill()
        expect_words(refused(target.proxy, *FINISH)["error"], "--force")
        finish(importer, target.proxy, "--force")
        assert ask(door, "SCARD", "d") == 2


@case(timeout=120, full_only=True)
def cache_restarts():
    with RealRedis("redis7", *AT_ONCE) as source, Cluster(2) as target:
        fill(source)
        with Writer(source):
            importer = follow(target.proxy, source.url)
            target["b"].kill()
            target["b"].start()
            importer.wait_until(lambda: importer.log().count("in step with") == 2, "it is in step again", 60)
        wait_expired(source)
        finish(importer, target.proxy)
        compare(target.proxy, source, stream_times=False)


@case(timeout=120, full_only=True)
def failover_of_the_target_from_a_replica():
    with RealRedis("redis7", *AT_ONCE) as master, replica_of(master) as source, ReplicatedCluster(3, 1) as target:
        fill(master)
        with Writer(master) as writer:
            importer = follow(target.proxy, source.url)
            target.leader().kill()
            writer.flows()
            expect_arrives(importer, master, target.proxy)
        wait_expired(master)
        # The source has not heard of a write that its master has acknowledged.
        send(source, ("CONFIG", "SET", "masterauth", "wrong"), ("CLIENT", "KILL", "TYPE", "master"))
        send(master, ("CONFIG", "SET", "repl-backlog-size", "32mb"), ("ACL", "SETUSER", "default", "-psync", "-sync"), ("CLIENT", "KILL", "TYPE", "replica"))
        send(master, ("SET", "acknowledged", 1))
        expect_words(refused(target.proxy, *FINISH)["error"], "do not arrive")
        send(master, ("ACL", "SETUSER", "default", "+@all"))
        send(source, ("CONFIG", "SET", "masterauth", ""))
        expect_arrives(importer, master, target.proxy)
        finish(importer, target.proxy)
        compare(target.proxy, master, stream_times=False)


@case(timeout=120, full_only=True)
def one_shard_is_ahead_of_the_new_master():
    """The new master could continue for the shard that is behind, but the other has writes that it never saw."""
    with RealRedis("redis7", *AT_ONCE) as old, replica_of(old) as new, relay_to(old) as address, ReplicatedCluster(1, 2) as target:
        fill(old, large=10)
        importer = follow(target.proxy, address.url)
        owners = target.owners()
        at_a = next(key for key in map(str, range(100)) if owners[key_slot(key)] == "a1")
        target["b1"].kill()
        wait_replicated(old, new)
        send(new, ("REPLICAOF", "NO", "ONE"), *plain_keys(100, "new:"))
        expect_arrives(importer, old, target["a1"], at_a)
        importer.kill()
        target.proxy.kill()
        target["b1"].start()
        target.proxy.start()
        address.target = new.port
        importer.start().wait_until(lambda: importer.log().count("in step with") == 2, "it is in step again")
        finish(importer, target.proxy)
        compare(target.proxy, new)
        assert info(new, "sync_full") == "1"


@case(timeout=120, full_only=True)
def second_importer_comes_too_late():
    with RealRedis("redis7", *AT_ONCE) as source, relay_to(source, down=100_000) as way, standalone() as target:
        send(source, *ballast(1))
        late = Transfer(target, "import", way.url, "--follow", "--replace").start()
        late.wait_until(way.is_holding, "its copy is on its way")
        finish(follow(target, source.url), target)
        send(target, ("SET", "written here", 1))
        way.release()
        expect_words(late.report(1, 10)["error"], "has been finished")
        assert ask(target, "GET", "written here") == b"1"


@case(timeout=120, full_only=True)
def writes_of_redis_8_are_followed():
    lines = [f"XADD s {i} f v" for i in range(1, 9)] + ["XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 6 STREAMS s >", "XACK s g 3 4"]
    lines += ["XACKDEL s g ACKED IDS 1 1", "XDELEX s DELREF IDS 1 2", "XDELEX s ACKED IDS 2 3 5", "XTRIM s MAXLEN 1 ACKED", "XADD s DELREF MAXLEN 4 9 f v"]
    with RealRedis("redis8", *AT_ONCE) as source, standalone() as target:
        importer = follow(target, source.url)
        send(source, *(line.split() for line in [*lines, "MSET a xyz b abc", "BITOP DIFF d a b"]))
        finish(importer, target)
        done(target, "verify", source.url)
        assert ask(target, "XLEN", "s") == 4


@case(timeout=120, full_only=True, variants={name: name for name in RELEASES if name != "redis7"})
def deadlines_of_fields(release):
    with RealRedis(release, *AT_ONCE) as source, standalone() as target:
        fill_timed_hashes(source)
        done(target, "import", source.url, "--scan")
        assert timed_hashes(target) == timed_hashes(source)
        importer = follow(target, source.url, "--replace")
        send(source, ("RESTORE", "small", 0, ask(source, "DUMP", "table"), "REPLACE"), ("HSETEX", "small", "EX", 3600, "FIELDS", 1, 0, 1))
        send(source, ("HINCRBYFLOAT", "small", 0, 1.5), ("HGETEX", "small", "PERSIST", "FIELDS", 1, 1), ("HGETEX", "table", "EX", 999, "FIELDS", 1, 2))
        send(source, ("HEXPIRE", "table", 500, "LT", "FIELDS", 2, 4, 5), ("HPEXPIRE", "table", 20, "FIELDS", 1, 6))
        eventually(lambda: ask(source, "HLEN", "table") == 599, "a field expires at the source")
        expect_arrives(importer, source, target)
        assert timed_hashes(target) == timed_hashes(source)
        finish(importer, target)
        done(target, "verify", source.url)
        send(target, ("HEXPIRE", "table", 5000, "FIELDS", 1, 1))
        assert "table" in str(refused(target, "verify", source.url))


@case(timeout=120, full_only=True)
def hot_keys_are_no_difference():
    with RealRedis("redis7", *AT_ONCE) as source, standalone() as target:
        fill(source)
        with Writer(source):
            importer = follow(target, source.url)
            assert done(target, "verify", source.url)["difference_count"] == 0
        importer.terminate()


@case(timeout=120, full_only=True)
def failed_bgsave():
    with RealRedis("redis7", *FROM_DISK, "--dbfilename", "blocked") as source, standalone() as target:
        send(source, *plain_keys(10))
        (source.folder / "blocked").mkdir()
        expect_words(refused(target, "import", source.url)["error"], "the source's log")
        importer = Transfer(target, "import", source.url, "--follow").start()
        importer.wait_until(lambda: "asking for the copy again" in importer.log(), "a copy fails")
        holds_for(lambda: is_readable(target) and ask(target, "DBSIZE") == 0, "the cluster is untouched", 0.3)
        (source.folder / "blocked").rmdir()
        expect_arrives(importer, source, target)
        finish(importer, target)
        compare(target, source)


# --- Sentinel and Redis Cluster ---


@case(timeout=180, full_only=True, variants=RELEASES)
def sentinel(release):
    with RealRedis(release, *AT_ONCE) as old, replica_of(old, release) as new, Cluster(2) as target:
        config = workspace.new_folder("sentinel") / "sentinel.conf"
        config.write_text(f"sentinel monitor shop 127.0.0.1 {old.port} 1\nsentinel down-after-milliseconds shop 2000\n")
        with RealRedis(release, "--sentinel", config=config) as guard:
            url = f"redis+sentinel://127.0.0.1:{workspace.free_port()},127.0.0.1:{guard.port}/shop"
            expect_words(refused(target.proxy, "import", guard.url)["error"], "redis+sentinel://")
            eventually(lambda: b"master-link-status" in sum(ask(guard, "SENTINEL", "REPLICAS", "shop"), []), "the sentinel knows the replica", 20)
            fill(old)
            with Writer(old):
                importer = follow(target.proxy, url)
            # It neither answers nor closes its connections.
            old.pause()
            eventually(lambda: info(new, "role") == "master", "the sentinel promotes the replica", 60)
            with Writer(new):
                expect_arrives(importer, new, target.proxy)
                importer.kill()
                expect_arrives(importer.start(), new, target.proxy)
            wait_expired(new)
            done(target.proxy, "verify", url)
            finish(importer, target.proxy)
            compare(target.proxy, new, stream_times=False)


@contextlib.contextmanager
def redis_cluster(release):
    """Three masters, and a replica of the first."""
    with contextlib.ExitStack() as stack:
        buses = [workspace.free_port() for _ in range(4)]
        options = (*AT_ONCE, "--cluster-enabled", "yes", "--cluster-node-timeout", 2000)
        nodes = [stack.enter_context(RealRedis(release, *options, "--cluster-port", bus)) for bus in buses]
        for number, node in enumerate(nodes[:3]):
            send(node, ("CLUSTER", "SET-CONFIG-EPOCH", number + 1), ("CLUSTER", "ADDSLOTSRANGE", number * 6000, min(number * 6000 + 5999, 16383)))
        for node in nodes[1:]:
            send(node, ("CLUSTER", "MEET", "127.0.0.1", nodes[0].port, buses[0]))
        eventually(lambda: ask(nodes[3], "CLUSTER", "REPLICATE", ask(nodes[0], "CLUSTER", "MYID")) == "OK", "the replica knows its master", 20)
        eventually(lambda: all(b"cluster_state:ok" in ask(node, "CLUSTER", "INFO") for node in nodes), "the cluster serves", 30)
        eventually(lambda: all(b"slave" in ask(node, "CLUSTER", "NODES") for node in nodes), "all know the replica", 30)
        eventually(lambda: info(nodes[3], "master_link_status") == "up", "the replica has its copy", 20)
        yield nodes


def spread(masters, commands):
    for number, master in enumerate(masters):
        send(master, *(words for words in commands if key_slot(words[1]) // 6000 == number))


def key_of(number):
    return next(key for key in map(str, range(100)) if key_slot(key) // 6000 == number)


@case(timeout=180, full_only=True, variants=RELEASES)
def cluster(release):
    with redis_cluster(release) as nodes, Cluster(2) as target:
        masters, url, node = nodes[:3], nodes[0].url, target.proxy
        counts = [("INCR", f"counter:{i}") for i in range(300)]
        spread(masters, plain_keys(600) + counts)
        assert done(node, "import", url)["keys"] == done(node, "import", url, "--scan", "--replace")["keys"] == 900
        importer = follow(node, url, "--replace")
        for master in masters:
            send(master, ("FUNCTION", "LOAD", LIBRARY))
        send(masters[1], ("FLUSHALL",))
        spread(masters, counts)
        eventually(lambda: info(nodes[3], "master_repl_offset") == info(nodes[0], "master_repl_offset"), "the replica has all")
        # The node of the URL is dead when the importer starts again.
        importer.kill()
        nodes[0].kill()
        importer.start()
        masters[0] = nodes[3]
        eventually(lambda: info(nodes[3], "role") == "master" and all(b"cluster_state:ok" in ask(one, "CLUSTER", "INFO") for one in masters), "failover", 60)
        spread(masters, counts)
        for number, master in enumerate(masters):
            expect_arrives(importer, master, node, key_of(number))
        # Only this master's keys are replaced.
        send(masters[2], ("CONFIG", "SET", "repl-backlog-size", "16kb"))
        importer.kill()
        send(masters[2], *ballast(1, "{%s}" % key_of(2)))
        expect_arrives(importer.start(), masters[2], node, key_of(2))
        assert importer.log().count("sends all its keys again") == 1, importer.log()
        done(node, "verify", masters[1].url)
        finish(importer, node)
        assert contents(node, (0,)) == {key: value for master in masters for key, value in contents(master, (0,)).items()}

        importer = follow(node, masters[1].url, "--replace")
        send(masters[1], ("CLUSTER", "SETSLOT", 6000, "MIGRATING", ask(masters[2], "CLUSTER", "MYID")))
        expect_words(importer.report(1)["error"], "resharding")
