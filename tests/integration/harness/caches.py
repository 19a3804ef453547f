"""Caches with a backup file each, behind one proxy."""

import json

from harness import workspace
from harness.cluster import Cluster, dataserver
from harness.keyspace import send
from harness.wait import eventually

DATABASES = (0, 1, 2)


class Caches(Cluster):
    """`with Caches(3) as cluster:` as a Cluster. `keys` is what the cluster should hold, by database."""

    def __init__(self, count, *flags, spare=0, short=False):
        super().__init__(count, spare=spare, short=short)
        self.flags = flags
        self.keys = {}
        for name in self.servers:
            self.readdress(name)

    def file(self, name):
        return self.folder / f"{name}.rh"

    def move_backup_aside(self, name):
        """So that the server starts empty. Returns the new path of its backup file."""
        self.file(name).with_suffix(".rh.previous").unlink(missing_ok=True)
        return self.file(name).rename(self.folder / "aside")

    def readdress(self, name, port=None, is_named=True):
        """The server of that shard gets another port for its next start, and keeps its file."""
        flags = ("--backup", str(self.file(name)), *self.flags)
        port = port or workspace.free_port()
        server = self.servers[name] = dataserver(name, *flags, folder=self.folder, port=port, shard=is_named and not self.short)
        server.port = port  # for servers.json, which may be written before the start
        return server

    def fill_databases(self, via=None, count=300):
        for database in DATABASES:
            self.keys[database] = {f"key:{number}": f"{database}:{number}".encode() for number in range(count)}
            send(via or self.proxy, *(("SET", *pair) for pair in self.keys[database].items()), database=database)

    def save(self):
        for server in self.servers.values():
            if server.alive():
                send(server, ("SAVE",))

    def crash_all(self):
        for server in (*self.servers.values(), self.proxy):
            if server.alive():
                server.kill()

    def start_all(self):
        for server in (*self.servers.values(), self.proxy):
            if not server.alive():
                server.start()

    def expect_keys(self):
        """As soon as every key can be read, each has its value, and there are no others."""
        for database, keys in self.keys.items():
            names = list(keys) or ["key:0"]
            values, size = eventually(lambda: send(self.proxy, ("MGET", *names), ("DBSIZE",), database=database), "the keys can be read", 30, 0.1)
            missing = [name for name, value in zip(names, values) if value != keys.get(name)]
            assert not missing and size == len(keys), f"database {database} has {size} keys, and {len(missing)} of {len(keys)} are wrong"

    def wait_pending(self, words):
        """Until the status explains with these words why servers.json is not in effect."""
        eventually(lambda: words in json.dumps(self.status()["pending"]), f"the status says {words!r}", 15, 0.1)
