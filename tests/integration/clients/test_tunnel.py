"""`ringhold tunnel` gives programs without TLS a way in."""

import contextlib
import random
import resource
import shutil
import socket
import stat

import redis

from harness import certs as certificates
from harness import workspace
from harness.case import case, expect_limit
from harness.cluster import standalone
from harness.processes import Server, run
from harness.resp import Connection, encode
from harness.second_door import cluster_with_second_door
from harness.upheaval import growing_cluster, through_failover_and_resize
from harness.wait import eventually


class Tunnel(Server):
    def __init__(self, node, *flags):
        arguments = ["--addr", f"127.0.0.1:{node.port}", *node.certs.client_flags(), "tunnel", *flags]
        super().__init__("tunnel", workspace.CLIENT, arguments, workspace.new_folder("tunnel"))

    def wait_ready(self):
        self.place = eventually(lambda: self.output_path.read_text().split()[2], "the tunnel listens")

    def connect(self):
        return Connection(int(self.place.rpartition(":")[2]), plain=True)

    def __enter__(self):
        return self.start()

    def __exit__(self, kind, *_):
        if kind is None:
            self.stop()


@case(timeout=180)
def a_program_without_tls_follows_a_failover_and_a_resize():
    path = workspace.new_folder("s") / "redis.sock"
    with cluster_with_second_door(lambda *flags: growing_cluster("--deadline", "20s", *flags)) as (cluster, door), Tunnel(door, "--socket", path):
        assert stat.S_IMODE(path.stat().st_mode) == 0o600
        client = redis.Redis(unix_socket_path=str(path), socket_timeout=30)

        def step(number):
            assert client.incr("n") == number

        assert through_failover_and_resize(cluster, step) == int(run(["redis-cli", "-s", path, "GET", "n"]).stdout)
    assert not path.exists()


@case(timeout=120)
def every_byte_arrives_and_little_is_held():
    value = random.Random(1).randbytes(1 << 20)
    with standalone() as server, Tunnel(server, "--port=0") as tunnel, server.redis() as other:
        before = tunnel.peak_rss()
        with tunnel.connect() as program:
            program.send(encode("ECHO", value) * 100 + encode("QUIT"))
            assert all(program.reply() == value for _ in range(100))
            assert program.reply() == "OK" and program.closed_within(5)
        expect_limit(tunnel.peak_rss() - before < 40 << 20)
        with tunnel.connect() as program:
            program.send(b"INCR n\r\n" * 20_000)
            program.socket.shutdown(socket.SHUT_WR)
            assert [program.reply() for _ in range(20_000)][-1] == 20_000
        with tunnel.connect() as program:
            program.send_command("BLPOP", "jobs", 0)
            eventually(lambda: other.info()["blocked_clients"] == 1, "the program waits")
        eventually(lambda: other.info()["blocked_clients"] == 0, "the server knows that it has gone", 15)
        with tunnel.connect() as program:
            assert program.command("PING") == "PONG"
            server.kill()
            assert program.closed_within(5)
        with tunnel.connect() as program:
            assert f"ringhold tunnel: 127.0.0.1:{server.port}" in str(program.command("PING"))
        server.start()
        with tunnel.connect() as program:
            assert program.command("PING") == "PONG"


@case(slow=True)
def a_late_reply_reaches_a_program_that_has_closed_its_sending_side():
    with standalone() as server, Tunnel(server, "--port=0") as tunnel, tunnel.connect() as program:
        assert program.command("PING") == "PONG"
        server.pause()
        program.send(b"RPUSH jobs one\r\nLPOP jobs\r\n")
        program.socket.shutdown(socket.SHUT_WR)
        assert not program.closed_within(6)
        server.resume()
        program.settimeout(10)
        assert [program.reply(), program.reply()] == [1, b"one"] and program.closed_within(5)


@case()
def what_a_browser_sends_is_refused():
    with standalone() as server, Tunnel(server, "--port", 0) as tunnel:
        assert tunnel.place.startswith("127.0.0.1:") and "every process" in tunnel.log()
        for head, rest in ((b"PUT / HT", b"TP/1.1"), (b"PUT /", b"x" * 200_000 + b" HTTP/1.1"), (b"\x16\x03", b"\x01")):
            with tunnel.connect() as page, contextlib.suppress(ConnectionError):
                page.send(head)
                assert page.outcome(0.1) == ("silent", b"")
                page.send(rest + b"\r\nSET k v\r\n")
                assert page.outcome() == ("closed", b"")
        assert server.redis().dbsize() == 0


@case()
def connections_are_limited():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with standalone() as server, contextlib.ExitStack() as stack, Tunnel(server, "--port", 0) as tunnel:
        programs = [stack.enter_context(tunnel.connect()) for _ in range(1025)]
        assert "max number of clients" in str(programs[-1].reply())
        assert programs[-2].command("PING") == "PONG"
        programs[0].close()
        eventually(lambda: stack.enter_context(tunnel.connect()).command("PING") == "PONG", "there is room again")


@case()
def a_new_certificate_is_used_unless_it_is_an_administrators():
    certs = certificates.make_certs(workspace.new_folder("certs"), "--user", "shop")
    with standalone(certs=certs) as server, Tunnel(server, "--port", 0) as tunnel:
        for rules in ("default off", "shop on cert +@all"):
            assert server.ringhold("ACL", "SETUSER", *rules.split(), who="admin").returncode == 0
        for who in ("shop", "admin"):
            shutil.copy(certs.cert(who), certs.cert("client"))
            shutil.copy(certs.key(who), certs.key("client"))
            with tunnel.connect() as program:
                assert program.command("ACL", "WHOAMI") == b"shop"
        for who in ("admin", "server"):
            done = server.ringhold("tunnel", "--port", "0", who=who)
            assert done.returncode == 1 and "the role client" in done.stderr, done.stderr


@case()
def only_an_abandoned_socket_is_replaced():
    folder = workspace.new_folder("s")
    (folder / "file").write_text("kept")
    with standalone() as server, Tunnel(server, "--socket", folder / "socket") as tunnel:
        tunnel.kill()
        tunnel.start()
        for name in ("socket", "file", "x" * 120, "missing/socket"):
            done = server.ringhold("tunnel", "--socket", folder / name)
            assert done.returncode == 1 and name in done.stderr, done.stderr
        assert (folder / "file").read_text() == "kept" and redis.Redis(unix_socket_path=tunnel.place).ping()
        for words in ("", "--socket", "--port 70000", "--port 0 --socket s", "--port 0 -n 1", "--port 0 extra"):
            assert server.ringhold("tunnel", *words.split()).returncode == 2, words


@case()
def without_a_certificate_the_program_needs_a_password():
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.touch(0o600)
    passwords.write_text("shop:client:secret\n")
    with standalone("--client-auth", "optional", "--password-file", passwords) as server:
        with Tunnel(server, "--port", 0, "--cert", "", "--key", "") as tunnel, tunnel.connect() as program:
            assert "NOAUTH" in str(program.command("SET", "k", "v"))
            assert program.command("AUTH", "shop", "secret") == program.command("SET", "k", "v") == "OK"
