"""How many instructions of its own a server needs for a command, counted by valgrind: the same on a busy machine."""

import re
import shutil
import subprocess
from pathlib import Path

from harness.case import only_for_slow_cases
from harness.resp import ReplyError, encode

VALGRIND = shutil.which("valgrind")
_POSITIONS = re.compile(r"[+*\-\d]")


def own_cost(path, program):
    """The cost of all functions of `program` in a file of callgrind, without what they call in libraries."""
    names, current, total, is_call = {}, None, 0, False
    for line in path.read_text().splitlines():
        if line.startswith("ob="):
            number, _, name = line[3:].partition(" ")
            names.setdefault(number, name)
            current = names[number]
        elif line.startswith("calls="):
            is_call = True
        elif _POSITIONS.match(line):
            # What a call costs counts where it is spent.
            if not is_call and current is not None and current.endswith(program):
                total += int(line.split()[1])
            is_call = False
        elif line.startswith("cob="):
            number, _, name = line[4:].partition(" ")
            names.setdefault(number, name)
    return total


class Counted:
    """A server under callgrind; it is started by whoever made it."""

    def __init__(self, server):
        only_for_slow_cases("valgrind")
        self.server = server
        self.program = Path(server.command[0]).name
        self.out = server.folder / f"callgrind.{server.name}"
        server.command = [VALGRIND, "--tool=callgrind", f"--callgrind-out-file={self.out}", *server.command]
        self.dumps = 0

    def begin(self):
        self._control("--zero")

    def end(self):
        """The instructions since begin()."""
        self._control("--dump")
        self.dumps += 1
        return own_cost(self.out.with_name(f"{self.out.name}.{self.dumps}"), self.program)

    def _control(self, what):
        subprocess.run(["callgrind_control", what, str(self.server.process.pid)], check=True, capture_output=True, timeout=60)


def instructions_per_command(node, counted, command, prepared=(), batches=200, together=16):
    """For each of the `counted` servers. `command(i)` is the i-th command; `together` of them are sent to `node` at once."""

    def run(client, first, last):
        for batch in range(first, last):
            client.send(b"".join(encode(*command(batch * together + i)) for i in range(together)))
            for _ in range(together):
                reply = client.reply()
                assert not isinstance(reply, ReplyError), reply

    # Under valgrind on a slow machine, ordinary commands would enter the slow log.
    for one in counted:
        with one.server.connect("admin", timeout=60) as admin:
            assert admin.command("CONFIG", "SET", "slowlog-log-slower-than", 60_000_000) == "OK"
    with node.connect(timeout=60) as client:
        for words in prepared:
            client.command(*words)
        run(client, 0, 10)
        for server in counted:
            server.begin()
        run(client, 10, 10 + batches)
        return [round(server.end() / (batches * together)) for server in counted]
