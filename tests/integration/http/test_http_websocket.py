"""GET /resp: RESP in a WebSocket, and what else the dashboard asks of a proxy."""

import json
import struct

from harness.case import case
from harness.cluster import Cluster
from harness.http import connect, error_line, once, request_bytes
from harness.users import ask, define, over_http
from harness.wait import eventually

HANDSHAKE = [("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Version", "13"), ("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")]
BINARY, CLOSE, PING, PONG = 2, 8, 9, 10


def frame(payload, opcode=BINARY):
    """With a mask of zeros."""
    length = bytes([0x80 | len(payload)]) if len(payload) < 126 else b"\xff" + struct.pack(">Q", len(payload))
    return bytes([0x80 | opcode]) + length + bytes(4) + payload


def next_frame(connection):
    first, length = connection.take(2)
    if length > 125:
        length = int.from_bytes(connection.take(2 if length == 126 else 8), "big")
    return first & 15, connection.take(length)


def expect(connection, expected):
    received = bytearray()
    while len(received) < len(expected):
        opcode, payload = next_frame(connection)
        assert opcode == BINARY, (opcode, payload)
        received += payload
    assert received == expected, bytes(received[:200])


def tunnel(node, fields=(), target="/resp"):
    connection = connect(node)
    connection.send(request_bytes("GET", target, fields=[*HANDSHAKE, *fields]))
    answer = connection.head()
    assert (answer.status, answer.field("Sec-WebSocket-Accept")) == (101, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="), answer
    return connection


@case()
def carries_pipelines_and_large_values():
    value = bytes(range(256)) * 20_000
    bulk = b"$%d\r\n%s\r\n" % (len(value), value)
    with Cluster(1) as cluster:
        for node in (cluster.proxy, cluster["a"]):
            with tunnel(node) as connection:
                connection.send(frame(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n" + bulk[:100]) + frame(bulk[100:] + b"GET k\r\n" * 3 + b"PING\r\n" * 5000))
                expect(connection, b"+OK\r\n" + bulk * 3 + b"+PONG\r\n" * 5000)
                connection.send(frame(b"there?", PING))
                assert next_frame(connection) == (PONG, b"there?")
                connection.send(frame(b"QUIT\r\n"))
                expect(connection, b"+OK\r\n")
                assert next_frame(connection) == (CLOSE, b"\x03\xe8")
        with tunnel(cluster.proxy) as connection:
            connection.send(b"PING\r\n")
            assert next_frame(connection) == (CLOSE, b"\x03\xea")


@case()
def a_blocked_client_names_its_keys_and_takes_nothing_after_it_has_left():
    with Cluster(1) as cluster, tunnel(cluster.proxy) as connection:
        connection.send(frame(b'SELECT 1\r\nBLPOP jobs "a b,\\xff" ' + b"x" * 2000 + b" 0\r\n"))
        expect(connection, b"+OK\r\n")
        eventually(lambda: b"flags=b" in ask(cluster.proxy, "CLIENT LIST"), "it waits")
        keys = ask(cluster.proxy, "CLIENT LIST").partition(b" blocked-on=")[2].partition(b"\n")[0]
        assert keys.startswith(b"jobs,a%20b%2C%FF,xxx") and keys.endswith(b"x+") and len(keys) < 600, keys
        connection.send(frame(b"", CLOSE))
        assert next_frame(connection)[0] == CLOSE
        client = cluster.proxy.redis(db=1)
        assert client.rpush("jobs", "one") == 1 and client.lrange("jobs", 0, -1) == ["one"]


@case()
def has_the_rights_of_its_user_and_no_other_origin():
    with Cluster(1) as cluster:
        define(cluster.proxy, "shop on >secret ~shop:* +@all", "default off")
        with tunnel(cluster.proxy) as connection:
            connection.send(frame(b"GET shop:1\r\n"))
            expect(connection, b"-NOAUTH Authentication required.\r\n")
        with tunnel(cluster.proxy, [*over_http("shop"), ("Origin", "https://localhost")]) as connection:
            connection.send(frame(b"SET shop:1 v\r\n"))
            expect(connection, b"+OK\r\n")
            define(cluster.proxy, "shop -set")
            connection.send(frame(b"SET shop:1 w\r\n"))
            assert next_frame(connection)[1].startswith(b"-NOPERM")
        for fields, status in ((over_http("shop", "wrong"), 401), ([("Origin", "https://localhost:1")], 403), ([("Origin", "null")], 403)):
            with connect(cluster.proxy) as connection:
                error_line(connection.request("GET", "/resp", fields=[*HANDSHAKE, *fields]), status)


@case()
def a_ticket_replaces_the_password_and_the_origin():
    gateway = [("Origin", "https://gateway.example")]
    with Cluster(1) as cluster:
        define(cluster.proxy, "shop on >secret ~shop:* +@all")

        def with_ticket(fields):
            answer = once(cluster.proxy, "GET", "/ticket", fields=fields)
            assert answer.status == 200, answer
            return "/resp?ticket=" + answer.text

        def opens_as(user, target, fields):
            with tunnel(cluster.proxy, fields, target) as connection:
                connection.send(frame(b"ACL WHOAMI\r\n"))
                expect(connection, f"${len(user)}\r\n{user}\r\n".encode())

        def is_refused(status, target, fields=(), who="client"):
            error_line(once(cluster.proxy, "GET", target, fields=[*HANDSHAKE, *fields], who=who), status)

        opens_as("default", "/resp", [*gateway, ("Sec-Fetch-Site", "same-origin")])
        is_refused(401, "/ticket", over_http("shop", "wrong"))
        is_refused(403, "/ticket", gateway)
        target = with_ticket(over_http("shop"))
        is_refused(403, target, who="admin")
        is_refused(403, target, [("Sec-Fetch-Site", "cross-site")])
        opens_as("shop", target, gateway)
        # Now it is as unknown as the ticket of another proxy.
        is_refused(403, target)
        is_refused(403, target, [*gateway, *over_http("shop")])
        opens_as("shop", target, over_http("shop"))
        # A ticket does not borrow the password that a browser adds, and does not outlive its own.
        opens_as("default", with_ticket([]), [*gateway, *over_http("shop")])
        target = with_ticket(over_http("shop"))
        define(cluster.proxy, "shop off")
        is_refused(401, target)


@case()
def a_proxy_lists_the_slots_of_each_shard():
    with Cluster(2) as cluster:
        reply, owners = ask(cluster.proxy, "CLUSTER STATUS SLOTS"), cluster.owners()
        assert reply == [part for name in "ab" for part in (name.encode(), [slot for slot in range(16384) if owners[slot] == name])]
        assert "syntax error" in str(ask(cluster.proxy, "CLUSTER STATUS what"))


@case(slow=True)
def a_proxy_keeps_its_traffic_while_no_page_is_open():
    with Cluster(1) as cluster:
        client = cluster.proxy.redis()

        def sample_with_a_shard():
            assert client.set("k", "v") and client.get("k") and not client.get("none")
            return next((sample for sample in json.loads(once(cluster.proxy, "GET", "/history").text) if sample["shards"]), None)

        sample = eventually(sample_with_a_shard, "a sample", timeout=40, interval=0.2)
        (name, *figures), = sample["shards"]
        assert name == "a" and all(figures) and all(sample[key] for key in ("p50", "p99", "received", "sent")), sample
        define(cluster.proxy, "shop on >secret ~* +@read")
        error_line(once(cluster.proxy, "GET", "/history", fields=over_http("shop")), 403)
