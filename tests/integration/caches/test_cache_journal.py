"""What a cache with a backup file must not lose in a crash: keys that have arrived from other shards, flushes, and users."""

import os
import shutil

from harness import workspace
from harness.caches import Caches
from harness.case import case
from harness.cluster import dataserver, standalone
from harness.keyspace import LIBRARY, ask, send
from harness.processes import run
from harness.wait import eventually

NO_INTERVAL = ("--backup-interval", "0")
FLUSHES = {
    "flushall": (0, [("FLUSHALL",)], (0, 1, 2)),
    "flushdb": (0, [("FLUSHDB", "ASYNC")], (0,)),
    "transaction": (1, [("MULTI",), ("FLUSHDB",), ("EXEC",)], (1,)),
    "script": (2, [("EVAL", "return redis.call('FLUSHDB')", 0)], (2,)),
}


def journals(cluster, name):
    return sorted(cluster.folder.glob(f"{name}.rh.journal-*"))


def lone_cache_with_a_flush():
    """Database 0 was flushed after the backup, and database 1 was not."""
    cluster = Caches(1, *NO_INTERVAL)
    server = cluster.readdress("a", is_named=False)
    server.start()
    cluster.fill_databases(via=server)
    send(server, ("SAVE",), ("FLUSHDB",))
    return cluster, server


def sizes(server):
    return [ask(server, "DBSIZE", database=database) for database in (0, 1)]


@case(variants={"added": "abc", "removed": "a"})
def moved_keys_survive_a_crash_of_all(names):
    with Caches(2, *NO_INTERVAL, spare=1) as cluster:
        cluster.fill_databases()
        cluster.save()
        cluster.write(cluster.entries(*names))
        cluster.wait_shards(names)
        cluster.crash_all()
        for name in names:
            cluster[name].start()
        cluster.proxy.start()
        cluster.expect_keys()


@case()
def a_backup_follows_a_move_and_replaces_the_journal():
    with Caches(1, spare=1) as cluster:
        cluster.fill_databases()
        cluster.write(cluster.entries("b"))
        cluster.wait_shards("b")
        eventually(lambda: cluster.file("b").exists() and not journals(cluster, "b"), "the backup has all")
        assert " 900, " in run([workspace.DATASERVER, "--check-backup", cluster.file("b")]).stdout


@case(variants=FLUSHES)
def flushed_keys_stay_away_after_a_crash(flush):
    database, commands, flushed = flush
    with Caches(2) as cluster:
        cluster.fill_databases()
        cluster.save()
        send(cluster.proxy, *commands, database=database)
        cluster.crash_all()
        cluster.keys.update({number: {} for number in flushed})
        cluster.start_all()
        cluster.expect_keys()


@case()
def a_flush_survives_two_crashes_and_spares_later_saved_keys():
    _, server = lone_cache_with_a_flush()
    for _ in range(2):
        server.kill()
        server.start()
        assert sizes(server) == [0, 300]
    send(server, ("SET", "later", "v"), ("SAVE",))
    server.kill()
    server.start()
    assert sizes(server) == [1, 300]


@case()
def a_journal_does_not_apply_to_another_backup():
    cluster, server = lone_cache_with_a_flush()
    older = shutil.copy(cluster.file("a"), cluster.folder / "older")
    send(server, ("SAVE",))
    send(server, ("FLUSHALL",))
    server.kill()
    shutil.copy(older, cluster.file("a"))
    server.start()
    assert sizes(server) == [300, 300]
    eventually(lambda: not journals(cluster, "a"), "the journal is removed")


def remove_and_copy(copy, file):
    file.unlink()
    shutil.copy(copy, file)


@case(variants={"cp": shutil.copy, "cp_p": shutil.copy2, "mv": os.replace, "rm_cp": remove_and_copy})
def a_copy_that_is_put_back_is_not_flushed_again(put_back):
    cluster, server = lone_cache_with_a_flush()
    cluster.fill_databases(via=server)
    send(server, ("FUNCTION", "LOAD", LIBRARY), ("SAVE",))
    copy = shutil.copy2(cluster.file("a"), cluster.folder / "copy")
    send(server, ("FLUSHALL",), ("FUNCTION", "FLUSH"))
    server.kill()
    put_back(copy, cluster.file("a"))
    server.start()
    assert sizes(server) == [300, 300] and len(ask(server, "FUNCTION", "LIST")) == 1
    # A new flush counts, and does not revive the earlier ones.
    send(server, ("FLUSHDB",), database=1)
    server.kill()
    server.start()
    assert sizes(server) == [300, 0] and len(ask(server, "FUNCTION", "LIST")) == 1


@case()
def a_flush_survives_a_crash_although_the_file_is_read_only():
    cluster, server = lone_cache_with_a_flush()
    server.kill()
    cluster.file("a").chmod(0o400)
    if os.geteuid() == 0:
        server.command[:0] = ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override"]
    send(server.start(), ("FLUSHDB",), database=1)
    assert "a flush will also apply to a copy" in server.log()
    server.kill()
    assert sizes(server.start()) == [0, 0] and ask(server, "DBSIZE", database=2) == 300


@case()
def a_copy_of_the_folder_has_its_flushes():
    cluster, server = lone_cache_with_a_flush()
    server.kill()
    folder = shutil.copytree(cluster.folder, workspace.new_folder("machine") / "files", copy_function=shutil.copy)
    assert "an intact backup" in run([workspace.DATASERVER, "--check-backup", folder / "a.rh"]).stdout
    with standalone("--backup", folder / "a.rh") as moved:
        assert sizes(moved) == [0, 300]


@case()
def a_missing_backup_beside_the_previous_one_prevents_the_start():
    cluster, server = lone_cache_with_a_flush()
    server.stop()
    cluster.file("a").unlink()
    previous = cluster.folder / "a.rh.previous"
    result = run(server.command)
    assert result.returncode == 1 and f"rename {previous} to" in result.stderr, result
    previous.rename(cluster.file("a"))
    server.start()
    assert sizes(server) == [300, 300]


@case()
def a_start_without_the_backup_keeps_its_journal():
    cluster, server = lone_cache_with_a_flush()
    server.kill()
    aside = cluster.move_backup_aside("a")
    server.start()
    assert "whose backup is missing" in server.log()
    server.stop()
    aside.rename(cluster.file("a"))
    server.start()
    assert sizes(server) == [0, 300]


@case()
def flushed_functions_stay_away_after_a_crash():
    _, server = lone_cache_with_a_flush()
    send(server, ("FUNCTION", "LOAD", LIBRARY), ("SAVE",))
    send(server, ("FUNCTION", "FLUSH"))
    server.kill()
    server.start()
    assert ask(server, "FUNCTION", "LIST") == []


@case()
def a_damaged_journal_prevents_the_start():
    cluster, server = lone_cache_with_a_flush()
    send(server, ("FLUSHDB",), database=2)
    server.kill()
    (journal,) = journals(cluster, "a")
    content = bytearray(journal.read_bytes())
    content[100] ^= 1
    journal.write_bytes(content)
    result = run(server.command)
    assert result.returncode == 1 and f"{journal} cannot be used: it is damaged at byte 0" in result.stderr, result
    journal.unlink()
    server.start()
    assert sizes(server) == [300, 300]


@case(slow=True)
def a_cache_that_cannot_write_takes_no_slots_and_says_so_of_a_flush():
    with Caches(2) as cluster:
        cluster.fill_databases()
        eventually(lambda: cluster.save() or not journals(cluster, "b"), "the backup has all")
        obstacles = [cluster.folder / name for name in ("b.rh.new", *(f"b.rh.journal-{number}" for number in range(1, 20)))]
        for obstacle in obstacles:
            obstacle.mkdir()
        assert str(ask(cluster["b"], "FLUSHALL")).startswith("UNCERTAIN the keys were deleted, but a crash would bring them back")
        cluster.fill_databases()
        cluster.write(cluster.entries("b"))
        eventually(lambda: "cannot save the keys that would arrive" in cluster.status_text(), "the status says why")
        assert cluster.slots()["a"] == 8192
        for obstacle in obstacles:
            obstacle.rmdir()
        cluster.wait_shards("b")
        cluster.expect_keys()


@case()
def a_deleted_user_stays_away_after_a_crash_of_all():
    with Caches(1, *NO_INTERVAL) as cluster:
        admin = cluster.proxy.redis("admin")
        admin.execute_command("ACL", "SETUSER", "ada", "on", ">a-long-enough-password")
        cluster.save()
        admin.execute_command("ACL", "DELUSER", "ada")
        cluster.crash_all()
        cluster.start_all()
        cluster.wait_serving()
        assert cluster.proxy.redis("admin").execute_command("ACL", "USERS") == ["default"]


@case()
def files_of_the_first_format_open():
    """The backup was written while database 1 was arriving. Its journal has the end of that move, all of the move of
    database 3, and a flush of database 2."""
    folder = shutil.copytree(workspace.ROOT / "tests/golden/backups/journal-1", workspace.new_folder("golden") / "files")
    server = dataserver("b", "--backup", str(folder / "b.rh"), shard=False)
    server.start()
    assert [ask(server, "DBSIZE", database=database) for database in (1, 2, 3)] == [20, 0, 20]
    assert ask(server, "GET", "key:7", database=1) == b"1:7"


@case()
def marked_files_open():
    """Databases 0 to 2 had 20 keys each. Database 0 was flushed, a copy from before that was put back, and database 1 was flushed.
    Then an export closed database 2, and finished."""
    folder = shutil.copytree(workspace.ROOT / "tests/golden/backups/journal-2", workspace.new_folder("golden") / "files")
    with standalone("--backup", folder / "a.rh") as server:
        assert sizes(server) == [20, 0]
        assert str(ask(server, "GET", "key:7", database=2)).startswith("LOADING an export has closed")
