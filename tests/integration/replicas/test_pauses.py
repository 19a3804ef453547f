"""Time in which a process stood still does not count towards a deadline: its clients get late replies, and no errors."""

import contextlib
import time

from harness import preload, workspace
from harness.case import case
from harness.cluster import Node, standalone
from harness.replicas import Counting, ReplicatedCluster
from harness.wait import eventually

PAUSE_SECONDS = 2.6  # longer than --deadline


def slow_disk(folder):
    """Returns the environment of servers that run in `folder`. Their syncs take 2 ms, so a pause nearly always meets one."""
    (folder / "slow").touch()
    return preload.environment("counted_syncs.c")


@contextlib.contextmanager
def lone_server():
    folder = workspace.new_folder("data")
    with standalone("--data-dir", folder / "data", folder=folder, env=slow_disk(folder)) as server:
        yield server, [server]


@contextlib.contextmanager
def one_process():
    folder, port, proxy_port = workspace.new_folder("data"), workspace.free_port(), workspace.free_port()
    (folder / "servers.json").write_text(f'[{{"addr": "127.0.0.1:{port}"}}]')
    flags = ["--data-dir", folder / "data", "--proxy", f"127.0.0.1:{proxy_port}", "--servers", folder / "servers.json"]
    with standalone(*flags, port=port, folder=folder, env=slow_disk(folder)) as server:
        door = Node("proxy", "", [], folder, server.certs)
        door.port = proxy_port
        with door.connect() as client:
            eventually(lambda: client.command("DBSIZE") == 0, "the proxy serves")
        yield door, [server]


@contextlib.contextmanager
def whole_machine():
    cluster = ReplicatedCluster(3)
    for server in cluster.servers.values():
        server.env |= slow_disk(cluster.folder)
    with cluster:
        yield cluster.proxy, [cluster.proxy, *cluster.servers.values()]


@case(timeout=60, slow=True, variants={place.__name__: place for place in (lone_server, one_process, whole_machine)})
def writes_in_progress_succeed(place):
    with place() as (door, processes):
        with Counting(door, clients=8) as load:
            eventually(lambda: all(client.written > 10 for client in load.clients), "each client has written enough", 30)
            for process in processes:
                process.pause()
            time.sleep(PAUSE_SECONDS)
            for process in processes:
                process.resume()
            load.flows()
        load.check(door)
