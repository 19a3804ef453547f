"""Clients that send their requests, close their sending side, and read on."""

import contextlib
import re
import socket
import ssl

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.http import request_bytes
from harness.resp import encode


@contextlib.contextmanager
def proxy():
    with Cluster(2) as cluster:
        yield cluster.proxy


PLACES = {"cache": standalone, "durable": lambda: standalone("--data-dir", workspace.new_folder("data")), "proxy": proxy}
ENDINGS = ({"close_notify", "FIN"}, {"close_notify"}, {"FIN"})


def answers(node, requests, ending=ENDINGS[0]):
    """All that the node sends until it closes. Python's TLS sockets cannot close one side only."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    session = node.certs.context("admin").wrap_bio(incoming, outgoing, server_hostname="localhost")
    with socket.create_connection(("127.0.0.1", node.port), 20) as raw:
        while session.version() is None:
            try:
                session.do_handshake()
            except ssl.SSLWantReadError:
                raw.sendall(outgoing.read())
                assert incoming.write(raw.recv(65536)), "closed during the handshake"
        session.write(requests)
        if "close_notify" in ending:
            with contextlib.suppress(ssl.SSLWantReadError):
                session.unwrap()
        # The FIN leaves in one packet with the last bytes.
        raw.sendall(outgoing.read(), socket.MSG_MORE if "FIN" in ending else 0)
        if "FIN" in ending:
            raw.shutdown(socket.SHUT_WR)
        incoming.write(b"".join(iter(lambda: raw.recv(1 << 20), b"")))
    plain = bytearray()
    with contextlib.suppress(ssl.SSLZeroReturnError):
        while piece := session.read(65536):
            plain += piece
    return bytes(plain)


@case(variants=PLACES)
def complete_commands_are_answered(place):
    value = b"v" * 1_000_000
    with place() as node:
        for ending in ENDINGS:
            assert answers(node, b"SET n 0\r\n", ending) == b"+OK\r\n"
            cut_off = encode("SET", "n", "lost")[:-3]
            assert answers(node, b"INCR n\r\n" * 2000 + cut_off, ending) == b"".join(b":%d\r\n" % n for n in range(1, 2001))
            replies = answers(node, b"MULTI\r\nINCR n\r\nEXEC\r\nWAIT 0 0\r\nSUBSCRIBE c\r\n", ending)
            assert replies == b"+OK\r\n+QUEUED\r\n*1\r\n:2001\r\n:0\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n", replies
            assert answers(node, encode("SET", "k", value) + b"GET k\r\n" * 3, ending) == b"+OK\r\n" + b"$1000000\r\n%s\r\n" % value * 3


@case(variants=PLACES)
def complete_http_requests_are_answered(place):
    put, get = request_bytes("PUT", "/key/k", b"whole"), request_bytes("GET", "/key/k")
    upgrade = [("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Version", "13"), ("Sec-WebSocket-Key", "A" * 22 + "==")]
    with place() as node:
        for ending in ENDINGS:
            responses = answers(node, (put + get) * 5 + put[:-1], ending)
            assert re.findall(rb"HTTP/1.1 (\d)", responses) == [b"2"] * 10, responses
            assert answers(node, get, ending).endswith(b"whole")
            frames = answers(node, request_bytes("GET", "/resp", fields=upgrade) + b"\x82\x87\0\0\0\0DEL k\r\n", ending)
            assert frames.endswith(b"\x82\x04:1\r\n\x88\x02\x03\xe8"), frames
        assert answers(node, b"CLIENT PAUSE 50000 WRITE\r\n") == b"+OK\r\n"
        assert answers(node, put) == b"", "a pause drops the write of a client that may have given up"


@case(variants=PLACES)
def blocking_commands_do_not_wait_and_lose_nothing(place):
    with place() as node, node.connect() as other:
        for pop in (b"BLPOP jobs 0\r\n", b"BLPOP none jobs 0\r\n"):
            for ending in ENDINGS:
                assert answers(node, b"SET k v\r\n" + pop + b"DEL k\r\n", ending) == b"+OK\r\n"
                assert other.command("EXISTS", "k") == 1
                replies = answers(node, b"RPUSH jobs one\r\n" + pop + b"PING\r\n", ending)
                # A FIN alone is read in a later turn than the commands.
                if "close_notify" in ending or replies == b":1\r\n":
                    assert replies == b":1\r\n", "a worker that has gone sends the same bytes"
                    assert other.command("LPOP", "jobs") == b"one"
                else:
                    assert replies == b":1\r\n" + encode("jobs", "one") + b"+PONG\r\n", replies


@case()
def nothing_is_moved_between_slots_for_a_client_that_has_left():
    with proxy() as node, node.connect() as other:
        assert other.command("RPUSH", "jobs", "one") == 1
        assert answers(node, b"BLMOVE jobs taken LEFT LEFT 0\r\n") == b""
        assert answers(node, b"LMOVE jobs taken LEFT LEFT\r\n") == b"$3\r\none\r\n"


@case(slow=True)
def an_element_is_put_back_for_a_client_that_was_cut_off():
    """Also behind a command that is still under way."""
    with Cluster(1) as cluster, cluster.proxy.connect() as other:
        assert other.command("RPUSH", "jobs", "one", "two") == 2
        cluster["a"].pause()
        with cluster.proxy.connect() as gone:
            gone.send(b"CLIENT REPLY OFF\r\nINCR n\r\nBLPOP jobs 0\r\n")
            gone.socket.shutdown(socket.SHUT_WR)
            gone.closed_within(0.3)
            cluster["a"].resume()
            assert gone.closed_within(5)
        assert other.command("GET", "n") == b"1"
        assert other.command("LRANGE", "jobs", 0, -1) == [b"one", b"two"]


@case(slow=True)
def a_slow_command_is_waited_for():
    with standalone() as node:
        assert answers(node, b"DEBUG SLEEP 5.5\r\nWAIT 1 0\r\nPING\r\n") == b"+OK\r\n:0\r\n+PONG\r\n"
