"""Whatever Ringhold writes, it reads: seeded hostile text goes through each file that holds keys or users.

The other files are in tests/unit/written_files."""

import random

from harness import workspace
from harness.case import FULL, case
from harness.cluster import Cluster, standalone
from harness.keyspace import FAR_DEADLINE, contents, expect_same, send
from harness.replicas import ReplicatedCluster
from harness.transfer import done
from harness.users import ask, file_with
from harness.wait import eventually

SEEDS = {f"seed{seed}": seed for seed in range(1, 11 if FULL else 2)}
PIECES = [
    *(b"", b"a", b"0", b"-0", b"007", b"9223372036854775807", b"-9223372036854775808", b"9223372036854775808", b"nan", b" ", b"\r\n", b"\0"),
    *(b"\\", b"\\x41", b'"', b"(", b")", b"*", b"{t}", b"\xac\xed", b"\xff", b"\xff\xfe", b"\xef\xbb\xbf", b"\xc2\xa0", b"RINGHOLD", b"HYLL"),
]
DATABASES = (0, 15)


def text(draw):
    if draw.random() < 0.02:
        return draw.choice((b"\0", b"\xff", b"ab")) * (2 ** draw.choice((6, 12, 14)) + draw.randint(-1, 1))
    return b"".join(draw.choice(PIECES) if draw.random() < 0.8 else draw.randbytes(1) for _ in range(draw.randint(0, 3)))


def hostile_value(draw, key):
    count = draw.choice((1, 3, 140))
    texts = [text(draw) for _ in range(2 * count)]
    scores = ("inf", "-inf", 0, 5e-324, 1.7976931348623157e308, 2**53, 0.1)
    stream_id = f"{draw.choice((1, 2**63, 2**64 - 1))}-{draw.choice((0, 2**64 - 1))}"
    group, consumer = text(draw), text(draw)
    return draw.choice((
        [("SET", key, texts[0])],
        [("RPUSH", key, *texts)],
        [("SADD", key, *texts)],
        [("HSET", key, *texts)],
        [("HSET", key, *texts), ("HPEXPIREAT", key, FAR_DEADLINE, "FIELDS", 1, texts[0])],
        [("ZADD", key, *(word for one in texts for word in (draw.choice(scores), one)))],
        [("XADD", key, stream_id, *texts), ("XGROUP", "CREATE", key, group, 0), ("XREADGROUP", "GROUP", group, consumer, "STREAMS", key, ">")],
    )) + ([("PEXPIREAT", key, draw.choice((FAR_DEADLINE, 2**62)))] if draw.random() < 0.3 else [])


def fill_hostile(node, draw):
    for database in DATABASES:
        keys = sorted({text(draw) for _ in range(60)})
        send(node, *(command for key in keys for command in hostile_value(draw, key)), database=database)
    send(node, ("FUNCTION", "LOAD", b"#!lua name=l\nredis.register_function('f', function() end) --[[" + text(draw).replace(b"]", b"") + b"]]"))
    return contents(node, DATABASES)


def define_hostile(node, draw):
    with node.connect("admin") as admin:
        for _ in range(100):  # about half of these are refused
            admin.command("ACL", "SETUSER", text(draw)[:40], "on", draw.choice((b"~", b"%R~", b"&", b"+select|")) + text(draw)[:40])
        assert admin.command("ACL", "SETUSER", "spring", b"~\xac\xed*") == "OK"
    return ask(node, "ACL LIST")


@case(timeout=60, variants=SEEDS, slow=True)
def log_snapshot_users_archive_and_export(seed):
    draw = random.Random(seed)
    folder = workspace.new_folder("files")
    with ReplicatedCluster(1, 1, "--acl-file", file_with("")) as cluster:
        node, server = cluster.proxy, cluster["a1"]
        keys, users = fill_hostile(node, draw), define_hostile(node, draw)
        assert ask(node, "ACL SAVE") == "OK" and len(users) > 20
        for has_snapshot in (False, True):
            assert not has_snapshot or ask(server, "SAVE") == "OK"
            for one in (node, server):
                one.stop()
            for one in (server, node):
                one.start()
            cluster.wait_serving()
            expect_same(contents(node, DATABASES), keys)
            assert ask(node, "ACL LOAD") == "OK" and ask(node, "ACL LIST") == users
        done(node, "backup", folder / "archive")
        done(node, "export", folder / "dump.rdb", "--format", "redis")
    with Cluster(1) as restored, standalone() as imported:
        done(restored.proxy, "restore", folder / "archive", "--users")
        expect_same(contents(restored.proxy, DATABASES), keys)
        assert ask(restored.proxy, "ACL LIST") == users
        done(imported, "import", folder / "dump.rdb")
        expect_same(contents(imported, DATABASES), keys)


@case(timeout=60, variants=SEEDS)
def the_backup_of_a_cache_and_the_users_of_a_lone_server(seed):
    draw = random.Random(seed)
    folder = workspace.new_folder("files")
    with standalone("--backup", folder / "cache.rh") as cache, standalone("--data-dir", folder / "data") as lone:
        keys, users = fill_hostile(cache, draw), define_hostile(lone, draw)
        eventually(lambda: b"spring" in (folder / "data" / "users").read_bytes(), "the users are stored")
        for server in (cache, lone):
            server.stop()
            server.start()
        expect_same(contents(cache, DATABASES), keys)
        assert ask(lone, "ACL LIST") == users
