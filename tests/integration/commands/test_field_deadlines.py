"""Deadlines on the fields of hashes, in real processes."""

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import ask, send
from harness.replicas import ReplicatedCluster
from harness.timed_hashes import DATE, fill_timed_hashes, timed_hashes
from harness.transfer import done
from harness.wait import eventually


@case(timeout=90)
def an_expiry_reaches_caches_subscribers_and_followers():
    with ReplicatedCluster(flags=["--reads", "local"]) as cluster, cluster.proxy.connect("admin") as events, cluster.proxy.connect() as cache:
        assert events.command("CONFIG", "SET", "notify-keyspace-events", "KA") == "OK"
        events.command("SUBSCRIBE", "__keyspace@0__:h")
        cache.command("HELLO", 3)
        cache.command("CLIENT", "TRACKING", "ON", "NOLOOP")
        assert cache.command("HSETEX", "h", "PX", 1500, "FIELDS", 2, "a", 1, "b", 2) == 1
        assert cache.command("HPERSIST", "h", "FIELDS", 1, "b") == [1]
        assert cache.command("HGET", "h", "a") == b"1"
        assert cache.reply() == [b"invalidate", [b"h"]]
        followers = cluster.followers()
        eventually(lambda: all(ask(server, "HKEYS", "h") == [b"b"] for server in followers), "the followers lose the field")
        send(cluster.proxy, ("HPEXPIRE", "h", 1, "FIELDS", 1, "b"))
        assert b" ".join(events.reply()[2] for _ in range(7)) == b"hset hexpire hpersist hexpired hexpire hexpired del"


@case(timeout=180)
def they_outlast_a_restart_a_restore_an_export_and_a_move():
    folder = workspace.new_folder("fields")
    with ReplicatedCluster(1, 1, spare_shards=1) as cluster, standalone() as other:
        fill_timed_hashes(cluster.proxy)
        expected = timed_hashes(cluster.proxy)
        assert expected["small"][2] == [-1, DATE, -1, DATE + 5]
        server = cluster.leader()
        assert server.redis_cli("SAVE", who="admin").stdout.strip() == "OK"
        server.kill()
        server.start()
        assert timed_hashes(cluster.proxy) == expected

        for write, read, place in (("backup", "restore", folder / "archive"), ("export", "import", folder / "dump.rdb")):
            done(cluster.proxy, write, place, *(["--format", "redis"] if write == "export" else []))
            done(other, read, place, "--replace")
            assert timed_hashes(other) == expected, read
        done(other, "restore", folder / "archive", "--replace", "--ttl", "remaining")
        assert DATE < timed_hashes(other)["small"][2][1] < DATE + 180_000

        cluster.write(cluster.entries("b1"))
        cluster.wait_shards(["b"])
        for key, (length, values, deadlines) in timed_hashes(cluster.proxy).items():
            assert [length, values] == expected[key][:2]
            # A move adds the time that its first message took, if that was long.
            assert all(0 <= new - old < 1000 for new, old in zip(deadlines, expected[key][2])), key


@case(timeout=60)
def a_backup_has_the_new_version_only_while_it_needs_it():
    file = workspace.new_folder("fields") / "dump.rh"
    with standalone("--backup", file) as server, server.connect("admin") as connection:
        for command, version in ((("HSET", "h", "f", 1), 3), (("HEXPIRE", "h", 999, "FIELDS", 1, "f"), 6), (("DEL", "h"), 3)):
            connection.command(*command)
            assert connection.command("SAVE") == "OK"
            assert file.read_bytes()[8] == version
