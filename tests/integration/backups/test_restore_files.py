"""`ringhold restore` of what servers leave on their disks, and of the archives of earlier releases."""

import subprocess

from harness import golden_archives, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.keyspace import ask, compare, contents, expect_same, expect_untouched, fill, send
from harness.replicas import ReplicatedCluster
from harness.transfer import Transfer, done, expect_words, refused

BACKUPS = workspace.ROOT / "tests" / "golden" / "backups"


@case(timeout=90, slow=True)
def backups_of_each_format():
    """As a cache that starts from the file has them."""
    with ReplicatedCluster(1, 2) as target:
        for file in sorted(BACKUPS.glob("version-*.rh")):
            folder = workspace.new_folder("golden")
            (folder / "dump.rh").write_bytes(file.read_bytes())
            send(target.proxy, ("FLUSHALL",))
            done(target.proxy, "restore", file)
            with standalone("--backup", "dump.rh", folder=folder) as cache:
                compare(target.proxy, cache)


@case(timeout=90, variants={"snapshots": True, "backups_of_caches": False})
def one_file_of_each_shard(is_durable):
    source = ReplicatedCluster(1, 2) if is_durable else Cluster(2)
    for name, server in source.servers.items():
        server.command += [] if is_durable else ["--backup", f"{name}.rh"]
    with source, Cluster(3) as target:
        fill(source.proxy, range(4), large=300)
        for server in source.servers.values():
            assert ask(server, "SAVE") == "OK"
        files = list(source.folder.glob("*.data/raft/snapshot-*.rh" if is_durable else "?.rh"))
        assert len(files) == 2, files
        done(target.proxy, "restore", *files)
        compare(target.proxy, source.proxy)


@case(timeout=90)
def damaged_files_change_nothing():
    good = (BACKUPS / "version-2.rh").read_bytes()
    file = workspace.new_folder("damaged") / "copy.rh"
    with standalone() as target:
        send(target, ("SET", "text", "mine"))
        for content, words in (
            (good[:-5], ["byte"]),
            (good[:100_000] + bytes([good[100_000] ^ 1]) + good[100_001:], ["byte"]),
            (b"", []),
            (b"some notes\n" * 10, []),
            (b"REDIS0009\xff" + bytes(8), ["ringhold import"]),
        ):
            file.write_bytes(content)
            expect_words(expect_untouched(target, lambda: refused(target, "restore", file, "--replace"))["error"], file, *words)
        expect_words(refused(target, "restore", file.with_name("missing.rh"))["error"], "missing.rh")


def files_in(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@case(timeout=90)
def directories_of_dead_replicas():
    """One with a snapshot and a log behind it, one with a log alone. Every acknowledged write is there, and the directories stay as they are."""
    with ReplicatedCluster(1, 2) as source:
        fill(source.proxy)
        assert ask(source["a1"], "SAVE") == "OK"
        send(source.proxy, ("SPOP", "large set", 100), *(("INCR", f"last:{i}") for i in range(20)))
        expected = contents(source.proxy)
        for server in source.servers.values():
            server.kill()
    directories = [source.directory(name) for name in source.servers]
    before = [files_in(directory) for directory in directories]
    with Cluster(3) as target:
        done(target.proxy, "restore", *directories)
        expect_same(contents(target.proxy), expected)
    assert [files_in(directory) for directory in directories] == before


@case(timeout=90)
def directory_with_a_damaged_log():
    """No server starts from it. It is refused with the place of the damage, and --partial takes all that comes before."""
    with ReplicatedCluster(1, 1) as source, source.proxy.connect() as connection:
        fill(source.proxy, large=20)
        assert ask(source["a1"], "SAVE") == "OK"
        for number in range(100):
            if number == 60:
                expected = contents(source.proxy)
            assert connection.command("RPUSH", "journal", f"line {number:03} of the journal") == number + 1
        source["a1"].kill()
    [log] = (path for path in source.directory("a1").glob("raft/log-*.wal") if b"line 060" in path.read_bytes())
    log.write_bytes(log.read_bytes().replace(b"line 060", b"line 666"))
    assert source["a1"].start(wait=False).wait_end() == 1
    with standalone() as target:
        expect_words(refused(target, "restore", source.directory("a1"))["error"], log.name, "--partial")
        assert ask(target, "DBSIZE") == 0
        restore = Transfer(target, "restore", source.directory("a1"), "--partial").start()
        restore.report()
        expect_words(restore.output() + restore.log(), log.name)
        expect_same(contents(target), expected)


@case(timeout=90)
def directory_of_an_earlier_release():
    folder = workspace.new_folder("old")
    packed = workspace.ROOT / "tests" / "golden" / "directories" / "acknowledged-exec.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "--file", packed, "--directory", folder], check=True)
    with standalone() as target:
        done(target, "restore", folder / "data")
        assert ask(target, "GET", "balance") == b"64"


def golden_files(kind):
    return {path.name.partition(".")[0]: path for path in golden_archives.FOLDER.glob(f"{kind}-*.tar.xz")}


def unpacked(packed):
    folder = workspace.new_folder("golden")
    subprocess.run(["tar", "--extract", "--no-same-owner", "--file", packed, "--directory", folder], check=True)
    return folder


@case(timeout=90, variants=golden_files("level"), slow=True)
def golden_archive(packed):
    """Old logs replay as they ran. If this fails, a command has changed what it writes: see the README beside the archive."""
    folder = unpacked(packed)
    recorded = golden_archives.recorded(packed)
    has_tenant = any(key.startswith(golden_archives.TENANT) for key in recorded)
    with Cluster(3) as target:
        for archive in (folder / "logs", folder / "snapshots"):
            send(target.proxy, ("FLUSHALL",), ("FUNCTION", "FLUSH"))
            done(target.proxy, "backup", "check", archive)
            done(target.proxy, "restore", archive, *(["--users", "--replace"] if has_tenant else []))
            expect_same(golden_archives.contents_as_text(target.proxy, has_tenant), recorded)


@case(variants=golden_files("encrypted"))
def golden_volumes_open_with_their_key(packed):
    archive, flags = unpacked(packed), golden_archives.encryption_flags()
    assert len(list(archive.glob("data/*"))) == len(golden_archives.ENCRYPTED_KEYS)
    with standalone() as target:
        done(target, "restore", archive, *flags)
        assert ask(target, "MGET", *golden_archives.ENCRYPTED_KEYS) == list(golden_archives.ENCRYPTED_KEYS.values())


@case()
def the_next_golden_archive_has_every_writing_command():
    with standalone() as server:
        missing = golden_archives.writing_commands(server) - golden_archives.scripted_commands()
    assert not missing, f"add {sorted(missing)} to {golden_archives.SCRIPT}"
