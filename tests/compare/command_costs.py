"""The CPU time that a call costs a data server, and Redis."""

import contextlib
import re
import statistics
import time
from pathlib import Path

import command_calls
import command_values
import measure
import wire
from command_values import key
from harness import workspace
from harness.resp import Connection, ReplyError
from harness.wait import eventually
from processes import Failed
from systems import Redis, Ringhold

STORAGES = ("cache", "durable")
# Waking a server costs as much as dozens of commands, so pipelines are deep.
DEPTH_MIN, DEPTH_MAX = 4, 500
PIPELINE_US = 4_000  # pipelines of slow calls are cut to about this much work
COPIED_ELEMENTS_MAX = 64_000  # for one pipeline of writes
SETTLE_SECONDS_MAX = 5
NUMBER = ":#####"
END = b"end of the pipeline"
ERROR = re.compile(rb"\r\n-([A-Z]{3,} [^\r]*)")


def encoded(commands):
    return b"".join(wire.encode(*words) for words in commands)


def repeated(commands, depth):
    """Each repetition has its own number in the place of NUMBER."""
    parts = encoded(commands).split(NUMBER.encode())
    return b"".join((b":%05d" % index).join(parts) for index in range(depth))


class Server:
    def __init__(self, system, connection):
        self.system, self.connection = system, connection
        self.size = None  # of the keys that it has
        self.texts = {}

    def prepare(self, call, size):
        if self.size != size:
            has_json = command_calls.info_of(self.connection, "json.set")
            self.send(encoded([words for words in command_values.all_keys(size) if has_json or words[0] != "JSON.SET"] + command_values.SCRIPTS))
            dumps = {"dump": self.connection.command("DUMP", key("hash")), "functions": self.connection.command("FUNCTION", "DUMP")}
            self.texts = {**command_calls.texts(size), **dumps}
        self.size = None if "flush" in call.row else size

    def send(self, pipeline):
        """Sends a pipeline and reads its replies. Parsing them would take most of the run, so it only looks for errors."""
        self.connection.send(pipeline + wire.encode("ECHO", END))
        replies = bytearray(b"\r\n")
        while not replies.endswith(END + b"\r\n"):
            piece = self.connection.socket.recv(65536)
            if not piece:
                raise ConnectionError(f"{self.system.name} closed the connection")
            replies += piece
        if error := ERROR.search(replies):
            raise Failed(f"{self.system.name}: {error[1].decode(errors='replace')}")

    def settled_cpu_ns(self):
        """Its CPU time once it sleeps, so that deferred work counts for the pipeline that caused it."""
        stat, deadline = Path(f"/proc/{self.system.pids[0]}/stat"), time.monotonic() + SETTLE_SECONDS_MAX
        while stat.read_text().rsplit(") ", 1)[1][0] == "R" and time.monotonic() < deadline:
            time.sleep(0.001)
        return measure.cpu_ns(self.system.pids)

    def commands_of(self, call, suffix):
        def expand(word):
            return key(word[1:] + suffix) if word[0] == "@" else self.texts[word[1:]] if word[0] == "%" else word

        return [[expand(word) for word in command.split()] for command in call.text.split(" ; ")]

    def cost_us(self, call, depth):
        """Per call of one pipeline. Making and deleting the copies for a write is not timed."""
        copies = [(key(name), key(name + NUMBER)) for name in call.keys if call.writes]
        pipeline = repeated(self.commands_of(call, NUMBER if call.writes else ""), depth)
        if copies:
            self.send(repeated((("COPY", *names) for names in copies), depth))
        try:
            before = self.settled_cpu_ns()
            self.send(pipeline)
            return (self.settled_cpu_ns() - before) / 1000 / depth
        finally:
            if copies:
                self.send(repeated([("DEL", *(copy for _, copy in copies))], depth))

    def depth_for(self, call, size):
        """Finds it by trying, which also warms the server up."""
        limit = min(DEPTH_MAX, COPIED_ELEMENTS_MAX // size.elements) if call.writes else DEPTH_MAX
        depth = DEPTH_MIN
        for _ in range(2):
            if depth < limit:
                depth = max(DEPTH_MIN, min(limit, int(PIPELINE_US / self.cost_us(call, depth))))
        return depth


@contextlib.contextmanager
def servers(bench, storage):
    """Ours and Redis."""
    synced = ("--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", 0)
    durable = {Ringhold: ("--data-dir", workspace.new_folder("data")), Redis: synced}
    with contextlib.ExitStack() as stack:
        started = []
        for kind, flags in durable.items():
            system = stack.enter_context(kind(bench, flags=flags if storage == "durable" else ()))
            connection = stack.enter_context(Connection(system.port, bench.certs.context("admin"), 60))
            eventually(lambda: not isinstance(connection.command("DEL", "key"), ReplyError), f"{system.name} takes writes", 30)
            started.append(Server(system, connection))
        yield started


def measured(both, call, size, rounds):
    """The medians of the rounds: `us`, and if Redis has the row, `redis_us` and `ratio`. Or else `error`."""
    taking_part = both if call.is_compared else both[:1]
    try:
        for server in taking_part:
            server.prepare(call, size)
        depths = [server.depth_for(call, size) for server in taking_part]
        if max(depths) < 2 * min(depths):  # similar costs share a sync among equally many calls
            depths = [max(depths)] * len(depths)
        samples = [[server.cost_us(call, depth) for server, depth in zip(taking_part, depths)] for _ in range(rounds)]
    except Failed as reason:
        return {"error": str(reason)}
    figures = dict(zip(("us", "redis_us"), map(statistics.median, zip(*samples))))
    if call.is_compared:
        figures["ratio"] = figures["us"] / figures["redis_us"]
    return {**figures, "depths": depths, "rounds": rounds}
