"""A cluster at three sites. Each is a network namespace, and packets between them are delayed. Clients are near to all of them."""

import contextlib
import fcntl
import functools
import json
import os
import struct
import subprocess
import sys

from harness import wide_area
from harness.case import Skip
from harness.cluster import proxy
from harness.namespaces import certs_of_hosts, do, host, own_network
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

NAMESPACES = {"east": "z1", "west": "z2", "south": "z3"}
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


def open_uplink(namespace):
    """Returns the descriptor of a device that gets all packets from there to the other sites."""
    try:
        descriptor = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", b"uplink", IFF_TUN | IFF_NO_PI))
    except OSError as error:
        raise Skip(f"needs a TUN device: {error}") from None
    do("ip", "link", "set", "uplink", "netns", namespace)
    do("ip", "-n", namespace, "link", "set", "uplink", "mtu", 9000, "up")
    do("ip", "-n", namespace, "address", "add", f"{host(namespace)}/32", "dev", "uplink")
    for other in set(NAMESPACES.values()) - {namespace}:
        do("ip", "-n", namespace, "route", "add", host(other), "dev", "uplink")
    return descriptor


def placed(node, zone):
    namespace = NAMESPACES[zone]
    at = node.command.index("--addr") + 1
    node.command[at] = node.command[at].replace("127.0.0.1", host(namespace))
    node.command[:0] = ["ip", "netns", "exec", namespace]
    node.connect = functools.partial(node.connect, host=host(namespace))
    return node


class ThreeSites(ReplicatedCluster):
    """Three shards with a replica at each site. `proxy` is in the west, `east_proxy` in the east. At first there is no delay."""

    def __init__(self, *flags):
        names = tuple(NAMESPACES.values())
        own_network(names)
        super().__init__(3, 3, "--threads", "1", flags=flags, certs=certs_of_hosts(names))
        placed(self.proxy, "west")
        self.east_proxy = placed(proxy(self.servers_file, "--threads", "1", name="east", folder=self.folder, certs=self.certs), "east")
        self.round_trip = 0.0
        uplinks = {host(name): open_uplink(name) for name in names}
        command = [sys.executable, "-I", wide_area.__file__, *(f"{address}={descriptor}" for address, descriptor in uplinks.items())]
        self.network = subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=list(uplinks.values()), text=True)
        for descriptor in uplinks.values():
            os.close(descriptor)

    def _replica(self, name, flags, env):
        zone = list(NAMESPACES)[int(name[1:]) - 1]
        return placed(super()._replica(name, [*flags, "--zone", zone], env), zone)

    def __enter__(self):
        super().__enter__()
        self.east_proxy.start()
        with self.east_proxy.connect() as connection:
            eventually(lambda: connection.command("DBSIZE") == 0, "every shard answers in the east", 30)
        return self

    def __exit__(self, kind, error, trace):
        with self.network:
            if kind is None:
                self.set_round_trip(0)
                self.east_proxy.stop()
            super().__exit__(kind, error, trace)

    def set_round_trip(self, seconds):
        self.round_trip = seconds
        print(seconds / 2, file=self.network.stdin, flush=True)

    @contextlib.contextmanager
    def cut_off(self, zone):
        print(self.round_trip / 2, host(NAMESPACES[zone]), file=self.network.stdin, flush=True)
        yield
        self.set_round_trip(self.round_trip)

    def status(self):
        with self.proxy.connect() as connection:
            return json.loads(connection.command("CLUSTER", "STATUS"))
