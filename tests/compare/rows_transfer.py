"""Data in and out: `ringhold import`, `restore`, `backup` and `export`, beside Valkey's start from its RDB file and its BGSAVE.

The keys are those of rows_backup.py. The servers share their core, as always; ringhold-transfer has the load generator's, and its CPU
time counts. Files are in the page cache when they are read.
"""

import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import statistics
import time
from pathlib import Path

import client_tls
import measure
import rows_backup
import wire
from harness import workspace
from harness.wait import eventually
from processes import Failed, Process, run_load
from rows import OURS, Group, Row
from rows_memory import key
from rows_resize import CONNECT_SECONDS, REQUESTS_MAX, VALUE, Loaded, throughput
from systems import Ringhold, RingholdCluster, RingholdProxiedShard, Valkey

SYSTEMS = (OURS, "valkey")
LIMIT_SECONDS = 900
POLL_SECONDS = 0.005
KEYS = "2,000,000 keys (--quick: 50,000)"
TARGETS = {"caches": (RingholdCluster, "two caches"), "replicated": (RingholdProxiedShard, "three replicas")}


def groups():
    files = [
        Row(f"transfer.{verb}.{name}", f"{verb} of {KEYS} into {what} behind a proxy; Valkey starts from its RDB file", loading(verb, kind))
        for verb in ("import", "restore")
        for name, (kind, what) in TARGETS.items()
    ]
    files += [
        Row("transfer.backup", f"backup of {KEYS} on three replicas, read back; Valkey's BGSAVE", saving("backup")),
        Row("transfer.export", "export of the same to an RDB file; Valkey's BGSAVE", saving("export")),
    ]
    memory = [
        Row(f"transfer.memory.x{factor}", f"peak memory of an import of {factor} times {KEYS}", lambda bench, _, n=factor: import_memory(bench, n))
        for factor in (1, 10)
    ]
    clients = Row("transfer.follow.clients", "clients of 3 shards of three replicas, 20% writes, during backup --follow", clients_of_an_archive)
    lag = Row("transfer.follow.lag", "lag of import --follow, and of a Valkey replica, behind a Valkey at half of its peak of SETs", lag_of_a_follower)
    return [
        Group(SYSTEMS, open_filled, files, rounds_max=3),
        Group((OURS,), lambda bench, name: contextlib.nullcontext(), memory, rounds_max=1),
        Group((OURS,), open_loaded, [clients], rounds_max=5),
        Group(SYSTEMS, lambda bench, name: contextlib.nullcontext(name), [lag], rounds_max=3),
    ]


def start_transfer(system, *words):
    flags = ("--addr", f"127.0.0.1:{system.port}", *system.bench.certs.client_flags("admin"))
    command = (workspace.CLIENT, *flags, *words, "--work-dir", system.folder / "work")
    return Process(words[0], command, system.bench.load_core, system.folder)


def timed_transfer(system, *words):
    system.catch_up()
    servers, own = measure.cpu_ns(system.pids), sum(os.times()[2:4])
    started, peak = time.monotonic(), 0
    transfer = start_transfer(system, *words)
    try:
        while transfer.process.poll() is None and time.monotonic() < started + LIMIT_SECONDS:
            found = re.search(r"^VmHWM:\s+(\d+) kB", Path(f"/proc/{transfer.pid}/status").read_text(), re.MULTILINE)
            peak = max(peak, int(found[1]) * 1024 if found else 0)
            time.sleep(POLL_SECONDS)
        seconds = time.monotonic() - started
    finally:
        transfer.end()
    if transfer.process.returncode != 0:
        raise Failed(f"ringhold {words[0]} ended with {transfer.process.returncode}: {transfer.last_words()}")
    system.catch_up()
    cpu = (measure.cpu_ns(system.pids) - servers) / 1e9 + sum(os.times()[2:4]) - own
    return {"seconds": seconds, "cpu_s": cpu, "peak_mb": peak / 1e6}


def expect_keys(system, count):
    with system.connect() as connection:
        if (found := wire.ask(connection, wire.encode("DBSIZE"))) != b":%d\r\n" % count:
            raise Failed(f"{count} keys were loaded, and DBSIZE says {found}")


# --- Files ---


@contextlib.contextmanager
def open_filled(bench, name):
    """Ringhold imports the very file that Valkey writes."""
    with rows_backup.open_filled(bench, "valkey") as saved:
        if name != OURS:
            yield saved
            return
        rows_backup.save(bench, saved)
        saved.system.stop()
        with RingholdProxiedShard(bench) as system:
            timed_transfer(system, "import", saved.file)
            timed_transfer(system, "backup", system.folder / "archive")
            yield rows_backup.Saved(system, saved.file)
        shutil.rmtree(system.folder)


def loading(verb, kind):
    def load(bench, saved):
        if saved.system.name != OURS:
            return rows_backup.load(bench, saved)
        with kind(bench) as target:
            figures = timed_transfer(target, verb, saved.file if verb == "import" else saved.system.folder / "archive")
            expect_keys(target, bench.counts.backup_keys)
        shutil.rmtree(target.folder)
        return figures

    return load


def saving(verb):
    def save(bench, saved):
        if saved.system.name != OURS:
            return rows_backup.save(bench, saved)
        folder = workspace.new_folder(verb)
        with saved.system.filled([(b"SET", key(0), rows_backup.value(0))]):  # so that the last snapshot will not do
            figures = timed_transfer(saved.system, verb, folder / "saved")
        size = sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())
        shutil.rmtree(folder)
        return {**figures, "file_mb": size / 1e6}

    return save


def import_memory(bench, factor):
    count = factor * bench.counts.backup_keys
    with Ringhold(bench) as target:
        with open(target.folder / "dump.rdb", "wb") as file:
            # Strings of 16 and 64 bytes, each behind its length; a checksum of 0 means that there is none.
            file.write(b"REDIS0009\xfe\x00")
            file.writelines(b"\x00\x10%s\x40\x40%s" % (key(number), rows_backup.value(number)) for number in range(count))
            file.write(b"\xff" + bytes(8))
        figures = timed_transfer(target, "import", file.name)
        expect_keys(target, count)
    shutil.rmtree(target.folder)
    return {"peak_mb": figures["peak_mb"]}


# --- Following ---


@contextlib.contextmanager
def open_loaded(bench, _name):
    with Loaded(bench) as cluster:
        cluster.fill(bench.counts.backup_keys)
        yield cluster


def archive_age(cluster):
    """In seconds; None before the first backup."""
    age = cluster.status()["backup"]["age_ms"]
    return None if age is None else age / 1000


def clients_of_an_archive(bench, cluster):
    """Once its snapshots are stored. The throughput without it is measured before and after."""
    seconds, archive, ages = 2 if bench.quick else 15, workspace.new_folder("archive"), []

    def watch():
        for _ in range(seconds * 4):
            time.sleep(0.25)
            ages.append(archive_age(cluster))

    quiet = throughput(cluster.load_during(watch))
    started = time.monotonic()
    archiver = start_transfer(cluster, "backup", archive, "--follow")
    try:
        os.sched_setaffinity(archiver.pid, {bench.server_core, bench.load_core})
        eventually(lambda: archive_age(cluster) < min(time.monotonic() - started, 3), "the archive follows", LIMIT_SECONDS, 0.2)
        ages.clear()
        archived = throughput(cluster.load_during(watch))
        oldest = max(ages)
    finally:
        archiver.end()
    timed_transfer(cluster, "backup", archive, "--abort")
    shutil.rmtree(archive)
    quiet = (quiet + throughput(cluster.load_during(watch))) / 2
    return {"share_left": 100 * archived / quiet, "archive_age_s": oldest}


@contextlib.contextmanager
def follower_of(bench, source, name):
    if name != OURS:
        with Valkey(bench, flags=("--tls-replication", "yes", "--replicaof", "127.0.0.1", source.port)) as replica:
            yield replica
        return
    certs = bench.certs
    tls = ("--source-ca", certs.ca, "--source-cert", certs.cert("client"), "--source-key", certs.key("client"))
    with RingholdCluster(bench) as target:
        importer = start_transfer(target, "import", f"rediss://127.0.0.1:{source.port}", "--follow", *tls)
        try:
            yield target
        finally:
            importer.end()


def sets_during(bench, source, action, rate=0):
    """The rate of SETs that was reached, in pipelines of 16, and the result of `action`."""
    certs, stop = bench.certs, source.folder / "stop"
    stop.unlink(missing_ok=True)
    numbers = (source.port, bench.connections, 16, 10 * REQUESTS_MAX, bench.counts.backup_keys, len(VALUE))
    command = (bench.tool("load"), "resp", "set", *numbers, certs.cert("client"), certs.key("client"), certs.ca, rate, stop)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        seen = pool.submit(run_load, command, bench.load_core, client_tls.environment())
        try:
            time.sleep(CONNECT_SECONDS)
            result = action()
        finally:
            stop.touch()
        return json.loads(seen.result())["rps"], result


def lags(source, follower, seconds):
    """In ms, from the acknowledgement of a write until the follower has it; at least one."""
    found, end = [], time.monotonic() + seconds
    with source.connect() as writer, follower.connect() as reader:
        while not found or time.monotonic() < end:
            mark = b"%d" % time.monotonic_ns()
            wire.fill(writer, [wire.encode("SET", "mark", mark)])
            written = time.monotonic()
            eventually(lambda: mark in wire.ask(reader, wire.encode("GET", "mark")), "the follower has the write", LIMIT_SECONDS, 0.001)
            found.append(1000 * (time.monotonic() - written))
            time.sleep(0.02)
    return found


def lag_of_a_follower(bench, name):
    """All processes share both cores. The peak is that of the source alone."""
    seconds = 2 if bench.quick else 10
    with Valkey(bench, flags=("--repl-diskless-sync-delay", 0)) as source:
        with source.filled((b"SET", key(number), VALUE) for number in range(bench.counts.backup_keys)):
            peak, _ = sets_during(bench, source, lambda: time.sleep(seconds / 2))
        with follower_of(bench, source, name) as follower:
            [first_copy] = lags(source, follower, 0)
            for system in (source, follower):
                system.use_both_cores()
            rate, seen = sets_during(bench, source, lambda: lags(source, follower, seconds), peak / 2)
    return {"lag_ms": statistics.median(seen), "longest_ms": max(seen), "ops_per_s": rate, "seconds": first_copy / 1000}
