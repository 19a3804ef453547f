"""A write is refused, a later one takes effect, and both are sent again because their replies were lost: the first stays refused."""

import contextlib
import json
import time
from types import SimpleNamespace

from harness import certs, workspace
from harness.case import case
from harness.cluster import dataserver, entry, proxy
from harness.relay import Relay
from harness.resp import ReplyError
from harness.wait import eventually


@contextlib.contextmanager
def full_shard():
    """A durable shard that is full until `filler` is deleted, its proxy, and the relay between them."""
    folder, port = workspace.new_folder("refused"), workspace.free_port()
    with Relay(SimpleNamespace(port=port, certs=certs.good())) as relay:
        flags = ["--data-dir", folder / "data", "--max-memory", "4mb", "--advertise", f"127.0.0.1:{relay.port}"]
        server = dataserver("a", *flags, folder=folder, port=port).start()
        (folder / "servers.json").write_text(json.dumps({"servers": [entry("a", relay.port)]}))
        front = proxy(folder / "servers.json", "--deadline", "10s", folder=folder).start()
        with front.connect() as client:
            eventually(lambda: client.command("SET", "filler", "x" * 5_000_000) == "OK", "the shard is filled")
        yield server, front, relay
        front.stop()
        server.stop()


@case()
def repeated_by_the_proxy():
    with full_shard() as (server, front, relay), front.connect() as client, server.connect() as observer:
        assert str(client.command("SET", "key", "first")).startswith("OOM")
        relay.release(down=0)
        client.send_command("SET", "key", "old")
        client.send_command("DEL", "filler")
        eventually(lambda: observer.command("EXISTS", "filler") == 0, "there is room")
        client.send_command("SET", "key", "new")
        eventually(lambda: observer.command("GET", "key") == b"new", "the later write has taken effect")
        relay.cut()
        replies = [client.reply() for _ in range(3)]
        assert observer.command("GET", "key") == b"new", replies
        assert isinstance(replies[0], ReplyError) and replies[1:] == [1, "OK"], replies


@case()
def repeated_by_the_client():
    def send_writes(node):
        replies = []
        with node.connect() as client:
            for sequence, words in enumerate([("SET", "key", "old"), ("DEL", "filler"), ("SET", "key", "new")], 1):
                assert client.command("CLIENT", "STAMP", 7, sequence, 1, deadline) == "OK"
                replies.append(client.command(*words))
            assert client.command("GET", "key") == b"new", replies
        assert isinstance(replies[0], ReplyError) and replies[1:] == [1, "OK"], replies

    with full_shard() as (server, front, _):
        deadline = int(time.time() * 1000) + 60_000
        for node in (front, front, server):
            send_writes(node)
