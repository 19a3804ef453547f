"""More commands or connections than a server can take make it slower, and nothing fails."""

import collections
import contextlib
import json
import select
import socket
import ssl
import sys
import time

from harness import workspace
from harness.case import FULL, case, expect_limit
from harness.cluster import Cluster, standalone
from harness.processes import run
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode

LINK = "ringhold-peer/1"
COSTLY = encode("LCS", "text", "text", "LEN") + encode("INCR", "count")
SURGE_SECONDS = 10 if FULL else 2


def terms(cluster):
    return [replica.get("term") for replica in cluster.status()["shards"][0]["replicas"]]


def peak_of(client):
    began = time.monotonic()
    client.send(COSTLY * 200)
    assert not any(isinstance(client.reply(), ReplyError) for _ in range(400))
    return 200 / (time.monotonic() - began)


@case(timeout=240, alone=True, variants={"durable": lambda: ReplicatedCluster(3), **({"cache": lambda: Cluster(1)} if FULL else {})})
def three_times_the_peak_waits_and_is_executed_once(start):
    """No command is long enough to make a turn long, but their queue outlasts the deadline."""
    with start() as cluster, contextlib.ExitStack() as stack:
        first, *clients = (stack.enter_context(cluster.proxy.connect(timeout=100)) for _ in range(21))
        first.command("SET", "text", b"xy" * 400)
        rate, before = 3 * max(peak_of(first), peak_of(first)), terms(cluster)
        first.command("DEL", "count")
        began, senders = time.monotonic(), [clients[number % len(clients)] for number in range(int(rate * SURGE_SECONDS))]
        for number, client in enumerate(senders):
            if (early := began + number / rate - time.monotonic()) > 0:
                time.sleep(early)
            client.send(COSTLY)
        replies = [(client.reply(), client.reply()) for client in senders]
        errors = collections.Counter(str(reply).split()[0] for pair in replies for reply in pair if isinstance(reply, ReplyError))
        assert set(errors) <= {"CLUSTERDOWN"}, errors
        counts = sorted(count for _, count in replies if isinstance(count, int))
        assert counts == list(range(1, int(first.command("GET", "count")) + 1))
        expect_limit(not errors and terms(cluster) == before, f"errors: {errors}; terms: {before}, then {terms(cluster)}")


def client_hello(server, alpn=None):
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        server.certs.context(alpn=alpn).wrap_bio(ssl.MemoryBIO(), outgoing).do_handshake()
    return outgoing.read()


def begin_handshakes(stack, server, hellos):
    sockets = [stack.enter_context(socket.create_connection(("127.0.0.1", server.port), 30)) for _ in hellos]
    for one, hello in zip(sockets, hellos):
        one.sendall(hello)
    return sockets


def count_with(event, sockets):
    poll = select.poll()
    for one in sockets:
        poll.register(one, event)
    return len(poll.poll(0))


@case(alone=True)
def a_link_passes_the_handshakes_of_clients():
    with standalone() as server, contextlib.ExitStack() as stack:
        server.pause()
        *clients, link = begin_handshakes(stack, server, [client_hello(server)] * 400 + [client_hello(server, LINK)])
        server.resume()
        assert link.recv(1)
        answered = count_with(select.POLLIN, clients)
        expect_limit(answered < 300, f"{answered} clients came first")


@case(slow=True)
def ordinary_handshakes_do_not_fill_the_buffers():
    with standalone("--buffer-memory", "8mb") as server, contextlib.ExitStack() as stack:
        clients = begin_handshakes(stack, server, [client_hello(server)] * 100)
        assert all(client.recv(1) for client in clients)
        closed = count_with(select.POLLRDHUP, clients)
        assert not closed, f"{closed} were closed"


@case(timeout=60, full_only=True)
def a_handshake_outlasts_a_late_server():
    with standalone() as server, contextlib.ExitStack() as stack:
        clients, hello = begin_handshakes(stack, server, [b""] * 100), client_hello(server)
        assert stack.enter_context(server.connect()).command("PING") == "PONG"  # so the earlier ones are accepted
        server.pause()
        for client in clients:
            client.sendall(hello)
        time.sleep(10.5)
        server.resume()
        assert all(client.recv(1) for client in clients) and not count_with(select.POLLRDHUP, clients)


@case(slow=True)
def a_proxy_reaches_a_server_that_clients_have_filled():
    with Cluster(1, dataserver_flags=("--connections-max", "20")) as cluster, contextlib.ExitStack() as stack:
        cluster.proxy.stop()
        clients = []
        with contextlib.suppress(OSError):
            while len(clients) <= 20:
                clients.append(stack.enter_context(cluster["a"].connect()))
        assert len(clients) <= 20
        cluster.proxy.start()
        cluster.wait_serving(10)


@case()
def the_limit_of_connections_follows_from_the_buffers():
    with Cluster(1, "--buffer-memory", "32mb", dataserver_flags=("--buffer-memory", "4mb")) as cluster:
        limits = [node.redis("admin").info("clients")["maxclients"] for node in (cluster.proxy, cluster["a"])]
        assert limits == [4096, 1024], limits


@case(timeout=600, full_only=True, alone=True)
def the_comparison_sees_no_error_in_a_surge_or_a_burst():
    folder, names = workspace.new_folder("compare"), ("crowd.burst.enqueue.c300", "surge.scripts", "surge.connections.leader")
    options = ("--no-download", "--cache", folder, "--json", folder / "figures.json", "--quick", "--rounds", 1, "--rows", ",".join(names))
    result = run([sys.executable, workspace.ROOT / "tests" / "compare" / "run", *options], 500)
    assert result.returncode == 0, result.stdout + result.stderr
    rows = json.loads((folder / "figures.json").read_text())["rows"]
    errors = {row["name"]: row["systems"]["ringhold"]["metrics"]["errors"]["max"] for row in rows}
    expect_limit(errors == dict.fromkeys(names, 0), result.stdout)
