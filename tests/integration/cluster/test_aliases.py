"""A server is named by a host name that has nothing in common with the one that it advertises, as with a CNAME."""

import functools
import json

from harness import certs, workspace
from harness.case import case
from harness.cluster import dataserver, proxy
from harness.wait import eventually, holds_for

# Ringhold takes it for a host name, and the C library resolves it to 127.0.0.1 without DNS.
ALIAS = "0x7f000001"


@functools.cache
def certificates():
    return certs.make_certs(workspace.new_folder("alias"), "--host", ALIAS)


def start_server(*flags, shard, advertised_port=None):
    folder, port = workspace.new_folder("alias"), workspace.free_port()
    own = ["--data-dir", folder / "data", "--advertise", f"localhost:{advertised_port or port}", *flags]
    return dataserver("a", *own, folder=folder, certs=certificates(), port=port, shard=shard).start()


def wait_serving(node):
    with node.connect() as client:
        eventually(lambda: client.command("SET", "key", "value") == "OK", f"{node.command} serves")


@case(slow=True)
def for_new_replicas():
    first = start_server(shard=False)
    joiner = start_server("--join", f"{ALIAS}:{first.port}", shard=False)
    wait_serving(joiner)
    invitee = start_server(shard=True)
    # Its own address leads nowhere, as when names are out of date.
    moved = start_server(shard=True, advertised_port=workspace.free_port())
    with first.connect("admin") as admin:
        assert "another server answers" in str(admin.command("MEMBER", "ADD", f"{ALIAS}:{moved.port}"))
        assert admin.command("MEMBER", "ADD", f"{ALIAS}:{invitee.port}") == "OK"
    wait_serving(invitee)
    for server in (moved, invitee, joiner, first):
        server.stop()


@case(slow=True)
def in_the_file_of_a_second_proxy():
    server = start_server(shard=True)
    for host in ("localhost", ALIAS):
        file = workspace.new_folder("alias") / "servers.json"
        file.write_text(json.dumps({"servers": [{"name": "a", "replicas": [f"{host}:{server.port}"]}]}))
        front = proxy(file, certs=certificates()).start()
        wait_serving(front)
        front.stop()
    server.stop()


@case(slow=True)
def an_edit_waits_while_two_names_lead_to_one_server():
    """DNS may be out of date, so the edit is neither refused for good nor applied."""
    server = start_server(shard=True)
    folder = workspace.new_folder("alias")
    shards = [{"name": name, "replicas": [f"{host}:{server.port}"]} for name, host in (("a", "localhost"), ("b", ALIAS))]
    file = folder / "servers.json"
    file.write_text(json.dumps({"servers": shards[:1]}))
    front = proxy(file, folder=folder, certs=certificates()).start()
    wait_serving(front)
    file.write_text(json.dumps({"servers": shards}))

    def waits():
        status = json.loads(front.ringhold("status", "--json").stdout)
        return len(status["shards"]) == 1 and status["pending"] and "unless DNS is out of date" in status["pending"]["note"]

    eventually(waits, "the status says why the edit waits", 15, 0.2)
    holds_for(waits, "the edit is not applied", 3, 0.3)
    front.stop()
    server.stop()
