"""Disks that are full or fail, at one replica: the others carry on, and nobody is told of it."""

import contextlib
import re
import shutil
import subprocess
import time

from harness import namespaces, workspace
from harness.case import Skip, case, note, only_for_slow_cases
from harness.cluster import standalone
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

# Two segments of the log, the reserve, and some room.
DISK_MEGABYTES = 80


@contextlib.contextmanager
def with_small_disk(name):
    """A cluster of which one replica has a disk of its own."""
    cluster = ReplicatedCluster()
    disk = cluster.directory(name)
    namespaces.small_disk(disk, DISK_MEGABYTES)
    try:
        with cluster:
            yield cluster, disk
    finally:
        namespaces.unmount(disk)


@case(timeout=120, variants={"of_the_leader": True, "of_a_follower": False})
def disk_is_full(leads):
    with with_small_disk("a1") as (cluster, disk):
        if (cluster.leader().name == "a1") != leads:
            cluster.leader().stop()
            cluster["a1"].start()
            cluster.wait_whole()
        value = "x" * 100_000
        with Counting(cluster.proxy) as load, cluster.proxy.redis() as client:
            mark = cluster["a1"].log_size()
            namespaces.fill_disk(disk)
            for turn in range(60):  # more than its log has room for
                client.mset({f"large:{number}": f"{turn}{value}" for number in range(10)})
            load.flows()
            note(cluster["a1"].wait_log("space|full|room", mark).split(" ", 1)[1])
            assert cluster["a1"].alive()
            (disk / "other").unlink()
            note(f"everything again {cluster.wait_whole():.1f} s after there was room")
            load.flows()
        load.check(cluster.proxy)


@contextlib.contextmanager
def disturbed_syncs(server, how):
    """strace makes fdatasync of a running server do something else, which it calls `how`. Yields what waits until it has."""
    only_for_slow_cases("strace")
    if not shutil.which("strace"):
        raise Skip("needs strace: apt-get install --no-install-recommends strace")
    calls = server.folder / "syncs.txt"
    calls.write_text("")
    command = ["strace", "-f", "-p", server.process.pid, "-o", calls, "-e", "trace=fdatasync,fsync"]
    inject = ["-e", f"inject=fdatasync,fsync:{how}"]
    with open(server.folder / "strace.txt", "wb") as output:
        tracer = subprocess.Popen([*map(str, command), *inject], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:

        def disturbed():
            if tracer.poll() is not None:
                raise Skip(f"strace cannot attach: {(server.folder / 'strace.txt').read_text()}")
            return re.search(r"INJECTED|DELAYED|sync\(", calls.read_text())

        yield lambda: eventually(disturbed, "a sync has been disturbed", 10)
    finally:
        tracer.terminate()  # it lets go of the server, which runs on
        tracer.wait(10)


@case(timeout=90, variants={"once": "1", "for_a_while": "1+"})
def leaders_disk_fails_to_sync(when):
    """What was not synced must not be acknowledged, by whatever is tried afterwards: another one leads."""
    with ReplicatedCluster() as cluster:
        with Counting(cluster.proxy) as load:
            leader = cluster.leader()
            mark = leader.log_size()
            with disturbed_syncs(leader, f"error=EIO:when={when}") as wait_for_failure:
                wait_for_failure()
                load.flows()
                eventually(lambda: cluster.leader() is not leader, "another replica leads")
                load.flows()
            note(leader.wait_log("error|EIO", mark).split(" ", 1)[1])
            if not leader.alive():
                leader.wait_end()
                leader.start()
            cluster.wait_whole()
            load.flows()
            # Whatever it acknowledged is on its disk. The restart of a whole shard may outlast a command's deadline.
            load.may_fail = True
            for server in cluster.servers.values():
                server.pause()
            for server in cluster.servers.values():
                server.kill()
            for server in cluster.servers.values():
                server.start(wait=False)
            for server in cluster.servers.values():
                server.wait_ready()
            cluster.wait_whole()
            load.flows()
        load.check(cluster.proxy)


@case(timeout=60, slow=True)
def disks_of_the_others_hang():
    """Their processes live, so the leader stays; who is connected to it must not wait for ever."""
    with ReplicatedCluster() as cluster:
        leader, (one, other) = cluster.leader(), cluster.followers()
        hangs = "delay_enter=20000000"
        with disturbed_syncs(one, hangs) as first, disturbed_syncs(other, hangs) as second, leader.connect(timeout=8) as connection:
            for number in range(10):
                connection.send_command("SET", "k", number)
                time.sleep(0.1)
            first()
            second()
            replies = [str(connection.reply()) for _ in range(10)]
            # strace may have come too late for the first ones; the others were never proposed.
            assert replies[9].startswith(("UNCERTAIN", "CLUSTERDOWN no majority")), replies
        assert cluster.leader() is leader
        cluster.wait_whole()
        with cluster.proxy.redis() as client:
            value = int(client.get("k"))
        assert value == max(number for number, reply in enumerate(replies) if "was not executed" not in reply), (value, replies)


@case(timeout=60, slow=True)
def the_only_replica_serves_reads_while_its_disk_hangs():
    with ReplicatedCluster(1, 1) as cluster, cluster.proxy.connect() as writer, cluster.proxy.connect() as reader:
        server = cluster.leader()
        assert writer.command("SET", "read", "value") == "OK"
        with disturbed_syncs(server, "delay_enter=20000000"):

            def hangs():
                writer.send_command("INCR", "written")
                return "the disk is not responding" in server.log()

            eventually(hangs, "the server notices that its disk hangs", 10)
            assert reader.command("GET", "read") == b"value"
        assert cluster.leader() is server


@case(timeout=60, slow=True)
def slow_disk_cuts_no_time_to_live_short():
    """It runs from when the command is executed, whatever that has waited for: a client may count on all of it from when it asked."""
    with standalone("--data-dir", workspace.new_folder("log") / "data") as server, server.connect() as connection:
        with disturbed_syncs(server, "delay_enter=60000") as wait_for_delay, Counting(server):
            wait_for_delay()
            for number in range(12):
                sent = time.monotonic()
                assert connection.command("SET", f"lock:{number}", "mine", "NX", "PX", 10_000) == "OK"
                left = connection.command("PTTL", f"lock:{number}")
                lost = 10_000 - left - (time.monotonic() - sent) * 1000
                assert lost <= 2, f"lock {number} ends {lost:.0f} ms too early"
