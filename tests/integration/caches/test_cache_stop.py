"""SHUTDOWN and its options, and a backup that cannot be written."""

import contextlib

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, dataserver
from harness.keyspace import ask, send
from harness.resp import encode
from harness.wait import eventually

REFUSED = "ERR Errors trying to SHUTDOWN. Check logs."
FOREVER = ("EVAL", "redis.call('SET', 'key', 'half') while true do end", 0)


def started(*flags):
    server = dataserver("alone", *flags, shard=False)
    server.start()
    return server


def saved_cache():
    file = workspace.new_folder("disk") / "dump.rh"
    server = started("--backup", str(file))
    send(server, ("SET", "key", "saved"), ("SAVE",))
    return server, file


def shut_down(server, *options, after=()):
    with server.connect("admin") as admin:
        admin.send(b"".join(encode(*words) for words in (*after, ("SHUTDOWN", *options))))
        for _ in after:
            admin.reply()
        assert admin.outcome(20) == ("closed", b"")
    assert server.wait_end() == 0, server.log()


def value_after_a_start(server):
    server.start()
    value = server.redis().get("key")
    server.stop()
    return value


def answer(server, *words):
    with server.connect("admin") as admin:
        return str(admin.command(*words))


@case(variants={"plain": (), "after_save": (("SAVE",),), "during_bgsave": (("BGSAVE",),)})
def nosave_keeps_a_mistake_out_of_the_file(before):
    server, _ = saved_cache()
    shut_down(server, "NOSAVE", after=(*before, ("FLUSHALL",)))
    assert value_after_a_start(server) == "saved"


@case(variants={"plain": (), "now": ("NOW",), "force": ("FORCE",)})
def other_options_save(options):
    server, _ = saved_cache()
    shut_down(server, *options, after=[("SET", "key", "last")])
    assert value_after_a_start(server) == "last"


@case()
def save_writes_even_without_changes():
    server, file = saved_cache()
    shut_down(server, "SAVE")
    assert file.with_name("dump.rh.previous").exists()
    folder = workspace.new_folder("durable")
    server = started("--data-dir", str(folder))
    eventually(lambda: send(server, ("SET", "key", 1)), "it leads")
    before = set(folder.glob("raft/snapshot-*.rh"))
    shut_down(server, "SAVE")
    assert set(folder.glob("raft/snapshot-*.rh")) - before


@case()
def save_without_a_file_needs_force():
    with Cluster(1) as cluster:
        for server in (cluster.proxy, cluster["a"]):
            assert answer(server, "SHUTDOWN", "ABORT") == "ERR No shutdown in progress."
            assert answer(server, "SHUTDOWN", "SAVE").startswith(REFUSED)
            shut_down(server, "SAVE", "FORCE")


@case()
def one_save_has_all_acknowledged_writes():
    """A second one could fail when SHUTDOWN has been answered already."""
    server, file = saved_cache()
    ask(server, "EVAL", "for n = 1, 20000 do redis.call('SET', n, n) end", 0)
    before = file.read_bytes()
    with server.connect() as writer, server.connect("admin") as admin:
        acknowledged = writer.command("INCR", "count")
        admin.send_command("SHUTDOWN")
        with contextlib.suppress(OSError, EOFError):
            while isinstance(reply := writer.command("INCR", "count"), int) and reply < 1_000_000:
                acknowledged = reply
            assert str(reply).startswith("CLUSTERDOWN"), reply
    assert server.wait_end() == 0 and file.with_name("dump.rh.previous").read_bytes() == before
    server.start()
    assert int(ask(server, "GET", "count")) == acknowledged
    server.stop()


@case()
def deleted_file_is_written_again():
    server, file = saved_cache()
    file.unlink()
    server.stop()
    assert value_after_a_start(server) == "saved"


@case(variants={"repaired": True, "forced": False})
def failed_backup_refuses_and_warns(is_repaired):
    server, file = saved_cache()
    obstacle = file.with_name("dump.rh.new")
    obstacle.mkdir()
    ask(server, "SET", "key", "last")
    refusal = answer(server, "SHUTDOWN")
    assert refusal.startswith(REFUSED) and str(obstacle) in refusal, refusal
    send(server, ("SET", "other", "writes go on"))
    eventually(lambda: f"{server.port} cannot write its backup: {obstacle}" in server.ringhold("status", "--check").stdout, "a warning")
    if is_repaired:
        obstacle.rmdir()
        send(server, ("SAVE",))
        eventually(lambda: server.ringhold("status", "--check").returncode == 0, "the warning ends")
    shut_down(server, *(() if is_repaired else ("FORCE",)))
    assert value_after_a_start(server) == ("last" if is_repaired else "saved")


@case(slow=True)
def proxy_warns_of_a_missing_folder_before_the_first_backup():
    with Cluster(1, dataserver_flags=("--backup", "missing/dump.rh")) as cluster:
        eventually(lambda: "of shard a cannot write its backup: missing/" in cluster.proxy.ringhold("status", "--check").stdout, "a warning")
        shut_down(cluster["a"], "NOSAVE")


@case(slow=True)
def failed_snapshot_warns():
    folder = workspace.new_folder("durable")
    server = started("--data-dir", str(folder))
    eventually(lambda: send(server, ("SET", "key", 1)), "it leads")
    (folder / "raft").rename(folder / "away")
    assert answer(server, "SHUTDOWN", "SAVE").startswith(REFUSED)
    for warning in ("cannot write its snapshot", "has lost its data directory"):
        eventually(lambda: warning in server.ringhold("status", "--check").stdout, warning)
    server.kill()


@case(slow=True)
def endless_script():
    """It holds up the save, which ABORT cancels. Only NOSAVE ends the server then."""
    server, _ = saved_cache()
    with server.connect() as runner, server.connect("admin") as admin:
        runner.send_command(*FOREVER)
        eventually(lambda: server.redis().info("persistence")["rdb_changes_since_last_save"], "the script runs")
        admin.send_command("SHUTDOWN")
        eventually(lambda: answer(server, "SHUTDOWN", "ABORT") == "OK", "there is one to abort")
        assert str(admin.reply()).startswith(REFUSED)
        assert str(ask(server, "GET", "key")).startswith("BUSY")
        assert answer(server, "SHUTDOWN").startswith("BUSY")
        shut_down(server, "NOSAVE")
    assert value_after_a_start(server) == "saved"
