"""Namespaces of this process's own: the disks and the networks that a case makes are seen by its servers alone, and are gone with
the last of them, however it ends."""

import contextlib
import ctypes
import functools
import os
import subprocess

from harness import certs as certificates
from harness.case import Skip, only_for_slow_cases
from harness.replicas import ReplicatedCluster
from harness.workspace import new_folder

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
NETWORK = "10.77.0"
HUB = f"{NETWORK}.254"
NOBODY = "02:00:00:00:00:99"


def leave(kind, what):
    """For the calling thread, and for all that it starts from now on."""
    only_for_slow_cases(f"{what} of its own")
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(kind) != 0:
        raise Skip(f"needs {what} of its own (as root): {os.strerror(ctypes.get_errno())}")


def do(*words):
    """A command that only root may do, and not everywhere."""
    try:
        done = subprocess.run(list(map(str, words)), capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=30)
    except OSError as error:
        raise Skip(f"needs {words[0]}: {error}") from None
    if done.returncode != 0:
        raise Skip(f"cannot do `{' '.join(map(str, words))}`: {done.stderr.strip()}")


# --- Disks ---


@functools.cache
def own_mounts():
    leave(CLONE_NEWNS, "mounts")
    do("mount", "--make-rprivate", "/")


def small_disk(folder, megabytes):
    """An empty file system of that size at `folder`, which is made."""
    own_mounts()
    folder.mkdir()
    do("mount", "-t", "tmpfs", "-o", f"size={megabytes}m,mode=700", "ringhold-test", folder)


def fill_disk(disk):
    """Another program's file takes what is left."""
    with contextlib.suppress(OSError), open(disk / "other", "wb", buffering=0) as file:
        while file.write(bytes(1 << 16)):
            pass
    free = os.statvfs(disk)
    assert free.f_bavail * free.f_frsize < 1 << 16


def unmount(folder):
    do("umount", "--lazy", folder)


# --- Networks ---


@contextlib.contextmanager
def loopback_only():
    """Meanwhile, this thread and what it starts are on a new network, where every port is free and nothing leads out."""
    with open("/proc/thread-self/ns/net") as earlier:
        leave(CLONE_NEWNET, "a network")
        try:
            do("ip", "link", "set", "lo", "up")
            yield
        finally:
            assert ctypes.CDLL(None).setns(earlier.fileno(), CLONE_NEWNET) == 0


def host(name):
    return f"{NETWORK}.{name[1:]}" if name != "proxy" else HUB


@functools.cache
def own_network(names, address_of=host):
    """A host for each name, all on one bridge, where this process is at HUB."""
    own_mounts()
    leave(CLONE_NEWNET, "a network")
    os.makedirs("/run/netns", exist_ok=True)
    do("mount", "-t", "tmpfs", "ringhold-test", "/run/netns")
    do("ip", "link", "set", "lo", "up")
    do("ip", "link", "add", "hub", "type", "bridge")
    do("ip", "address", "add", f"{HUB}/24", "dev", "hub")
    do("ip", "link", "set", "hub", "up")
    for name in names:
        do("ip", "netns", "add", name)
        do("ip", "link", "add", f"to-{name}", "type", "veth", "peer", "name", "eth0", "netns", name)
        do("ip", "link", "set", f"to-{name}", "master", "hub", "up")
        do("ip", "-n", name, "address", "add", f"{address_of(name)}/24", "dev", "eth0")
        do("ip", "-n", name, "link", "set", "lo", "up")
        do("ip", "-n", name, "link", "set", "eth0", "up")


@functools.cache
def certs_of_hosts(names):
    flags = [word for name in (*names, "proxy") for word in ("--host", host(name), "--host", name)]
    return certificates.make_certs(new_folder("hosts"), *flags)


class ScatteredCluster(ReplicatedCluster):
    """Each replica of shard a on a host of its own; the proxy, and the clients, on this one."""

    def __init__(self, replicas=3, **options):
        names = tuple(f"a{number}" for number in range(1, replicas + 1))
        own_network(names)
        super().__init__(replicas, certs=certs_of_hosts(names), **options)

    def _replica(self, name, flags, env):
        server = super()._replica(name, flags, env)
        server.command[server.command.index("--addr") + 1] = f"{self._host(name)}:9443"
        server.command[:0] = ["ip", "netns", "exec", name]
        return server

    def _host(self, name):
        return host(name)

    @contextlib.contextmanager
    def lost(self, ways):
        """What the first of each pair sends to the second goes to nobody meanwhile, and neither is told."""
        try:
            for source, target in ways:
                words = ("neighbour", "replace", host(target), "lladdr", NOBODY, "nud", "permanent")
                do(*self._ip(source), *words, *self._device(source))
            yield
        finally:
            for source, target in ways:
                do(*self._ip(source), "neighbour", "delete", host(target), *self._device(source))

    @staticmethod
    def _ip(name):
        return ("ip",) if name == "proxy" else ("ip", "-n", name)

    @staticmethod
    def _device(name):
        return ("dev", "hub" if name == "proxy" else "eth0")


# --- Names ---


@functools.cache
def own_names():
    """The file that says which host has which name. What it does not name is asked of a server that never answers, as for a
    container that has ended: that takes the system's resolver ten seconds."""
    own_mounts()
    folder = new_folder("names")
    hosts, resolver = folder / "hosts", folder / "resolv.conf"
    hosts.write_text("")
    resolver.write_text(f"nameserver {NETWORK}.99\n")
    do("mount", "--bind", hosts, "/etc/hosts")
    do("mount", "--bind", resolver, "/etc/resolv.conf")
    return hosts


class NamedCluster(ScatteredCluster):
    """Its hosts are known by their names, and can vanish with them, as containers do."""

    def __init__(self, replicas=3, **options):
        super().__init__(replicas, **options)
        for name in (*self.servers, "proxy"):
            do(*self._ip(name), "neighbour", "replace", f"{NETWORK}.99", "lladdr", NOBODY, "nud", "permanent", *self._device(name))
        self._name(self.servers)

    def _host(self, name):
        return name

    def _name(self, names):
        own_names().write_text("127.0.0.1 localhost\n" + "".join(f"{host(name)} {name}\n" for name in names))

    @contextlib.contextmanager
    def vanished(self, *servers):
        """Killed at once, with their addresses and names; those come back, the servers do not start by themselves."""
        gone = [server.name for server in servers]
        rest = [name for name in (*self.servers, "proxy") if name not in gone]
        with self.lost([(source, target) for source in rest for target in gone]):
            self._name([name for name in self.servers if name not in gone])
            for server in servers:
                server.kill()
            yield
        self._name(self.servers)
