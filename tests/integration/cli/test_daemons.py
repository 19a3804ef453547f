"""What surrounds a process: closed standard streams, a log that nobody reads, and signals while it starts and ends."""

import contextlib
import datetime
import fcntl
import os
import re
import signal
import socket
import subprocess
import termios
import time
from pathlib import Path

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import dataserver, proxy
from harness.replicas import ReplicatedCluster
from harness.terminal import Terminal
from harness.wait import eventually

SERVERS = {name: name for name in ("cache", "durable", "proxy")}
TRANSFER = workspace.CLIENT.with_name("ringhold-transfer")


def server_of(kind, *flags):
    folder, port = workspace.new_folder(kind), workspace.free_port()
    if kind == "proxy":
        (folder / "servers.json").write_text(f'{{"servers": [{{"name": "a", "replicas": ["127.0.0.1:{workspace.free_port()}"]}}]}}')
        server = proxy(folder / "servers.json", *flags, port=port)
    else:
        server = dataserver("a", "--backup" if kind == "cache" else "--data-dir", folder / "data", *flags, port=port)
    server.port = port
    return server


@contextlib.contextmanager
def started(command, **options):
    with subprocess.Popen([str(word) for word in command], cwd=workspace.folder(), **options) as process:
        try:
            yield process
        finally:
            process.kill()


def answers(server):
    with contextlib.suppress(OSError), server.connect(timeout=2) as connection:
        return connection.command("PING") == "PONG"


@contextlib.contextmanager
def held_at_its_start(command):
    """The process waits for its file of options, until the second result is closed."""
    fifo = workspace.new_folder("options") / "options.toml"
    os.mkfifo(fifo)

    def opened():
        with contextlib.suppress(OSError):
            return os.open(fifo, os.O_WRONLY | os.O_NONBLOCK)

    with started([*command, "--config", fifo], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        with open(eventually(opened, "it reads its options", 20), "wb") as hold:
            yield process, hold
            process.kill()


@contextlib.contextmanager
def full_pipe():
    reader, writer = os.pipe()
    os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
    os.set_blocking(reader, False)
    with open(reader, "rb") as reading, open(writer, "wb") as writing:
        yield reading, writing


@case()
def closed_streams_become_the_null_device():
    for command in ([workspace.CLIENT], [workspace.DATASERVER], [workspace.PROXY], [TRANSFER, "backup", "x"]):
        with held_at_its_start(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", *command]) as (process, _):
            assert [os.readlink(f"/proc/{process.pid}/fd/{number}") for number in range(3)] == [os.devnull] * 3, command


@case(variants=SERVERS, slow=True)
def starts_serves_and_stops_though_nobody_reads_its_log(kind):
    server = server_of(kind)
    with full_pipe() as (_, log), started(server.command, stdout=log, stderr=log) as process:
        eventually(lambda: answers(server), "it serves")
        with server.connect() as connection:
            assert "NOPERM" in str(connection.command("SHUTDOWN"))  # which is logged
        process.terminate()
        assert process.wait(10) == 0


@case(slow=True, timeout=120)
def dropped_lines_are_counted():
    """Each SIGHUP logs the long name of a certificate that is gone."""
    link = Path(workspace.new_folder("long"), *["n" * 250] * 15, "ca.crt")
    link.parent.mkdir(parents=True)
    link.symlink_to(certificates.good().ca)
    server, log = server_of("cache", "--ca", link), bytearray()
    with full_pipe() as (reader, writer), started(server.command, stdout=writer, stderr=writer) as process:
        eventually(lambda: answers(server), "it serves")
        link.unlink()
        with server.connect() as connection:
            for _ in range(600):
                process.send_signal(signal.SIGHUP)
                assert connection.command("PING") == "PONG"
        found = eventually(lambda: log.extend(reader.read() or b"") or re.search(rb"(\d+) lines of this log were dropped", log), "the count", 30)
        assert len(log) < 1.2 * 2**20 and 550 < int(found[1]) + log.count(b"cannot load the certificates") < 610, found[0]


@case(slow=True)
def a_tunnel_and_a_backup_go_on_though_nobody_reads_their_log():
    with ReplicatedCluster(1, 1) as cluster, full_pipe() as (_, log):
        client, port = [workspace.CLIENT, "--addr", f"127.0.0.1:{cluster.proxy.port}"], workspace.free_port()

        def relays():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 2) as plain:
                plain.sendall(b"PING\r\n")
                return plain.recv(7) == b"+PONG\r\n"

        backup = ["backup", workspace.new_folder("archive"), "--follow"]
        for who, words, works in (("client", ["tunnel", "--port", port], relays), ("admin", backup, lambda: cluster.status()["backup"]["age_ms"] is not None)):
            with started([*client, *cluster.proxy.certs.client_flags(who), *words], stdout=log, stderr=log) as process:
                eventually(works, f"{words[0]} works")
                process.terminate()
                assert process.wait(10) == 0


@case(variants=SERVERS)
def signals_from_start_to_exit(kind):
    server = server_of(kind)
    with held_at_its_start(server.command) as (process, hold):
        for number in (signal.SIGHUP, signal.SIGPIPE, signal.SIGXFSZ):
            process.send_signal(number)
        hold.close()
        eventually(lambda: process.poll() is not None or answers(server), "it serves")
        limit = time.monotonic() + 20
        while process.poll() is None and time.monotonic() < limit:
            process.terminate()
            process.send_signal(signal.SIGHUP)
            time.sleep(0.0001)
        assert process.returncode == 0


@case()
def an_early_stop_is_a_success_unless_a_job_is_undone():
    for status, *command in ((0, workspace.DATASERVER), (0, workspace.PROXY), (0, workspace.CLIENT, "tunnel", "--port", "0"),
                             (0, TRANSFER, "backup", "x", "--follow"), (1, TRANSFER, "backup", "x"), (1, workspace.CLIENT, "backup", "x"),
                             (1, workspace.DATASERVER, "--bootstrap"), (1, workspace.DATASERVER, "--check-backup=x")):
        for number in (signal.SIGTERM, signal.SIGINT):
            with held_at_its_start(command) as (process, _):
                process.send_signal(number)
                assert process.wait(10) == status, (command, number, process.returncode)


@case()
def ctrl_c_at_the_password_leaves_the_echo_on():
    with Terminal([workspace.CLIENT, *certificates.good().client_flags(), "-p", workspace.free_port(), "--user", "ann", "PING"]) as terminal:
        terminal.until(lambda lines: lines and not terminal.modes() & termios.ECHO, "it asks for the password")
        terminal.type("\x03")
        assert terminal.wait() == -signal.SIGINT and terminal.modes() & termios.ECHO


@case(variants={"utc": ("UTC0", "Z"), "west": ("NST3:30", "-03:30"), "east": ("JST-9", "+09:00")})
def times_in_the_log_have_their_zone(zone):
    name, suffix = zone
    with ReplicatedCluster(1, env={"a1": {"TZ": name}}) as cluster:
        stamp = cluster["a1"].wait_log(r"\S+ info topology").split()[0]
        assert stamp.endswith(suffix) and abs(datetime.datetime.fromisoformat(stamp).timestamp() - time.time()) < 600, stamp
