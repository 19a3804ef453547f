"""A cluster of cluster/up, and what an operator does to it: with the scripts and commands that the manual names."""

import collections
import contextlib
import json
import os
import re
import signal
import subprocess
from pathlib import Path

from harness import certs, workspace
from harness.resp import Connection, ReplyError
from harness.wait import eventually
from processes import Failed

OPERATION_SECONDS_MAX = 900
REPLY_SECONDS_MAX = 60
CAUGHT_UP_ENTRIES = 1000  # a follower under load is always somewhat behind
PORTS = 20


class LocalCluster:
    """Runs within `with`. `options` are those of cluster/up; `environment` is added to that of its servers."""

    def __init__(self, folder, logs, options, environment=None):
        self.folder, self.logs, self.options = folder, logs, options
        self.certs = certs.good()
        self.one_redis_port = workspace.free_port(PORTS)
        self.port = self.one_redis_port + 1
        places = {"RINGHOLD_CLUSTER_DIR": str(folder), "RINGHOLD_BIN": str(workspace.BIN), "RINGHOLD_CERTS": str(self.certs.folder)}
        self.environment = {**os.environ, **places, **(environment or {})}

    def __enter__(self):
        self.script("down", "--wipe")  # what a rehearsal that was killed has left
        try:
            self.script("up", *self.options, "--port", self.port, "--detach")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.script("down")
        for log in self.folder.glob("*.log"):
            self.keep_log(log.stem)
        self.script("down", "--wipe")

    def keep_log(self, name):
        """The scripts keep only the last two logs of a server."""
        with open(self.logs / f"{self.folder.name}-{name}.log", "ab") as kept:
            kept.write((self.folder / f"{name}.log").read_bytes())
        (self.folder / f"{name}.log").unlink()

    # --- Asking ---

    def script(self, name, *arguments):
        return output_of([workspace.ROOT / "cluster" / name, *arguments], self.environment)

    def command(self, *arguments):
        """That of `ringhold`, as an administrator."""
        return [str(word) for word in (workspace.CLIENT, "--addr", f"127.0.0.1:{self.port}", *self.certs.client_flags("admin"), *arguments)]

    def ringhold(self, *arguments, answer=""):
        return output_of(self.command(*arguments), answer=answer)

    def connect(self, port=None, database=0):
        connection = Connection(port or self.port, self.certs.shared_context(), REPLY_SECONDS_MAX)
        if (reply := connection.command("SELECT", database)) != "OK":
            raise Failed(f"SELECT {database} answers {reply!r}")
        return connection

    def command_at(self, port, *words):
        with self.connect(port) as connection:
            reply = connection.command(*words)
        if isinstance(reply, ReplyError):
            raise Failed(f"{' '.join(words)} answers {reply}")
        return reply

    def ask(self, *words):
        return self.command_at(None, *words).decode()

    def status(self):
        return json.loads(self.ask("CLUSTER", "STATUS"))

    def error_replies(self):
        """How many the proxy has sent: by their first word, and by the group of the command. Libraries hide some of them."""
        counts = collections.Counter()
        names = "ringhold_(?:error_replies|command_errors|commands_rejected)_total"
        for label, value, count in re.findall(rf'^{names}\{{(\w+)="(.*)"\}} (\d+)', self.ask("METRICS"), re.MULTILINE):
            counts[label, value] += int(count)
        return counts

    def archive_age(self):
        """In seconds; None before the first backup."""
        found = re.search(r"^ringhold_archive_age_seconds (\S+)", self.ask("METRICS"), re.MULTILINE)
        return found and float(found.group(1))

    def shard_with(self, database):
        return next(shard for shard in self.status()["shards"] if any(held["database"] == database for held in shard["databases"]))

    def addresses(self):
        """Of each data server that was ever started, by its name."""
        return {name: f"127.0.0.1:{port}" for name, port, *_ in map(str.split, (self.folder / "members").read_text().splitlines())}

    def names(self, replicas):
        """Of these replicas of the status."""
        names = {address: name for name, address in self.addresses().items()}
        return [names[replica["addr"]] for replica in replicas]

    def pid(self, name):
        """None if the server has ended."""
        pid, started, _ = (self.folder / f"{name}.pid").read_text().split(maxsplit=2)
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            # Its first thread is a zombie while the others still hold its port and its files.
            if fields[19] == started and (fields[0] != "Z" or int(fields[17]) > 1):
                return int(pid)
        return None

    def wait_healthy(self):
        def is_healthy(shard):
            roles = sorted(replica["role"] for replica in shard["replicas"] if replica["state"] == "up" and replica["lag"] <= CAUGHT_UP_ENTRIES)
            return roles == ["follower", "follower", "leader"]

        eventually(lambda: all(map(is_healthy, self.status()["shards"])), "all replicas are up and have caught up", OPERATION_SECONDS_MAX, 0.5)

    # --- Operations ---

    def add_shard(self, shard):
        names = [f"{shard}{number}" for number in (1, 2, 3)]
        for name in names:
            self.script("start", name, "--shard", shard)
        self.ringhold("cluster", "add", shard, *(self.addresses()[name] for name in names), "--wait")

    def remove_shard(self, shard):
        """`shard`: of the status."""
        self.ringhold("cluster", "remove", shard["name"], "--wait")
        for name in self.names(shard["replicas"]):
            self.stop(name, signal.SIGTERM)

    def stop_all(self):
        """Returns the data directory of each shard's leader."""
        leaders = self.names(replica for shard in self.status()["shards"] for replica in shard["replicas"] if replica["role"] == "leader")
        self.script("down")
        return [self.folder / "data" / name for name in leaders]

    def stop(self, name, signal_number):
        if not (pid := self.pid(name)):
            raise Failed(f"{name} has ended by itself")
        os.kill(pid, signal_number)
        eventually(lambda: not self.pid(name), f"{name} ends", REPLY_SECONDS_MAX)
        self.keep_log(name)

    def restart(self, name, signal_number):
        """Returns when the server has caught up."""
        self.stop(name, signal_number)
        self.script("start", name)
        port = int(self.addresses()[name].rsplit(":", 1)[1])

        def is_ready():
            with Connection(port, self.certs.shared_context()) as connection:
                return not isinstance(connection.command("READY"), ReplyError)

        # The proxy's status may still be that from before the stop, so the server is asked first.
        eventually(is_ready, f"{name} is ready", OPERATION_SECONDS_MAX, 0.2)
        self.wait_healthy()


def output_of(command, environment=None, answer=""):
    words = [str(word) for word in command]
    ended = subprocess.run(words, env=environment, input=answer, capture_output=True, text=True, timeout=OPERATION_SECONDS_MAX, check=False)
    if ended.returncode != 0:
        raise Failed(f"{Path(words[0]).name} {' '.join(words[-3:])} ended with {ended.returncode}: {(ended.stderr or ended.stdout).strip()[-1000:]}")
    return ended.stdout
