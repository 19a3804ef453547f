"""Runs scripts on both sides and finds the first reply that differs."""

import re
import time
from dataclasses import dataclass, field

from harness.cluster import key_slot
from harness.wait import eventually
from other_clients import DIRECTIVES as OF_OTHER_CLIENTS
from other_clients import OtherClients
from replies import is_error, parse, printable, split
from same_reply import Exchange, same_reply
from scan import whole_iteration
from script import format_line, is_directive, moved
from side import Lost
from versions import VERSIONS
from witnesses import around

# A batch has to fit into the buffers of a connection that nobody reads meanwhile.
BATCH_BYTES_MAX = 48_000
BATCH_COMMANDS_MAX = 120
# Longer than either side needs to find what has expired.
EXPIRE_SECONDS = 0.3
# A command that waits has begun to do so, and the end of its time, by the clock that the servers see.
WAIT_SECONDS = 0.05
WAITED_MS = 1000
_BULK = re.compile(rb"\$\d")
_ENCODING = re.compile(rb"\$\d\r\n(?:int|embstr|raw|intset|listpack|hashtable|skiplist)\r\n")


@dataclass
class Difference:
    at: int  # the line's index in the script
    line: list
    ours: str
    theirs: str

    def __str__(self):
        return f"{format_line(self.line)[:2000]}\n  ringhold {self.ours}\n  redis    {self.theirs}"


@dataclass
class Seen:
    """What was sent, over all scripts."""

    commands: int = 0  # of the scripts, without their witnesses
    witnesses: int = 0
    judged: int = 0  # replies that differed, and are as good as each other
    left: int = 0  # scripts that ended early, because one side alone has done something: see end_if_encoded_anew
    answered: set = field(default_factory=set)  # the commands that had a reply other than an error


@dataclass
class Session:
    ours: object  # Side
    theirs: object  # Side
    clock: object
    tagged: bool  # ours is a cluster
    release: str  # of theirs
    seen: Seen = field(default_factory=Seen)

    @property
    def sides(self):
        return self.ours, self.theirs

    def run(self, script):
        """The first Difference, or None. Starts from nothing: no keys, no scripts, RESP2."""
        return _Run(self, script).find_difference()


class _End(Exception):
    """Of a script, before its last line; with a Difference, or without."""

    def __init__(self, difference=None):
        super().__init__()
        self.difference = difference


class _Run:
    """One script on its way. Commands are sent by the batch; directives, and what must be seen to at once, end a batch."""

    def __init__(self, session, script):
        self.session = session
        self.sides = session.sides
        self.seen = session.seen
        self.clock = session.clock
        self.script = script
        self.version = VERSIONS[session.release]
        self.batch = []  # (index of the line, command)
        self.batch_bytes = 0
        self.is_open = False  # a transaction, in the batch
        self.others = [OtherClients(side) for side in self.sides]
        self.resp = b"2"
        self.moved_by = self.clock.to_next_start()

    def find_difference(self):
        at = 0
        try:
            self.reset()
            for at, line in enumerate(self.script):
                if is_directive(line):
                    self.flush()
                    self.obey(at, line)
                elif self.version.has_alike(line):
                    self.add(at, line)
            self.flush()
            self.compare(at, [b"(what other clients have not read)"], *(others.rest() for others in self.others))
        except _End as end:
            return end.difference
        except Lost as lost:
            for side in self.sides:
                side.close()  # with the replies that nobody has read
            ours, theirs = (lost.reason if side is lost.side else "" for side in self.sides)
            return Difference(at, self.script[at], ours, theirs)
        finally:
            for others in self.others:
                others.close()
        return None

    def reset(self):
        for side in self.sides:
            side.revive()
            side.ask(b"SELECT", b"0")
            side.ask(b"FUNCTION", b"FLUSH")
            # One that has crashed in the last script may take a while to end, and to be found again.
            eventually(lambda side=side: side.revive() or not is_error(side.ask(b"FLUSHALL")), "FLUSHALL", 30)
            side.ask(b"UNWATCH")
            side.ask(b"SCRIPT", b"FLUSH")
            side.ask(b"HELLO", b"2")

    def obey(self, at, line):
        name = line[0]
        if name == b"@advance":
            self.clock.advance(int(line[1]))
        elif name == b"@resp":
            self.resp = line[1]
            for side in self.sides:
                side.ask(b"HELLO", line[1])
        elif name == b"@expire":
            time.sleep(EXPIRE_SECONDS)
        elif name == b"@scan":
            self.seen.commands += 1
            ours, theirs = (whole_iteration(side, line[1:], self.version.as_compared) for side in self.sides)
            if ours != theirs:
                raise _End(Difference(at, line, str(ours)[:2000], str(theirs)[:2000]))
            if isinstance(ours, list):
                self.seen.answered.add(command_name(line[1:]))
        elif name == b"@wait":
            self.wait(at, line[1:])
        elif name in OF_OTHER_CLIENTS:
            self.seen.commands += 1
            self.compare(at, line, *(others.obey(line, self.resp) for others in self.others))
        else:
            raise ValueError(f"there is no directive {format_line(line)}")

    def wait(self, at, args):
        """A command that waits in vain, until the clock is moved."""
        self.seen.commands += 1
        for side in self.sides:
            for preparation in self.version.preparations(args):
                side.ask(*preparation)
            side.send([args])
        time.sleep(WAIT_SECONDS)
        self.clock.advance(WAITED_MS)
        self.compare(at, args, *(side.receive() for side in self.sides))
        self.seen.answered.add(command_name(args))

    def compare(self, at, line, ours, theirs):
        if ours != theirs and not self.version.excuses(line, ours, theirs):
            raise _End(Difference(at, line, printable(ours), printable(theirs)))

    def add(self, at, line):
        before, after = around(line)
        commands = [*self.version.preparations(line), *before, line, *after]
        size = sum(len(arg) + 16 for args in commands for arg in args)
        is_full = self.batch_bytes + size > BATCH_BYTES_MAX or len(self.batch) >= BATCH_COMMANDS_MAX
        # The end of a batch is told by a reply, which a transaction would hold back.
        if (is_full and not self.is_open) or line[0].upper() == b"MULTI":
            self.flush()
        self.is_open = line[0].upper() not in (b"EXEC", b"DISCARD") and (self.is_open or line[0].upper() == b"MULTI")
        self.seen.commands += 1
        self.seen.witnesses += len(commands) - 1
        self.batch_bytes += size
        self.batch += [(at, moved(args, self.moved_by)) for args in commands]
        # It leaves different members behind, which have to go before anybody looks.
        if line[0].upper() == b"SPOP":
            self.flush()

    def flush(self):
        """Sends the batch and compares the replies."""
        if self.is_open:
            self.is_open = False
            self.batch.append((self.batch[-1][0], [b"DISCARD"]))
        if not self.batch:
            return
        lines, commands = zip(*self.batch)
        self.batch, self.batch_bytes = [], 0
        for side in self.sides:
            side.send(commands)
        ours, theirs = (side.receive() for side in self.sides)
        # Mostly they are the same bytes, and nobody has to look into them.
        if ours != theirs or not self.seen.answered.issuperset(map(command_name, commands)):
            count = len(commands)
            replies = (map(self.version.as_compared, commands, split(raw, count)) for raw in (ours, theirs))
            self.judge(lines, list(map(Exchange, commands, *replies)))

    def judge(self, lines, exchanges):
        for i, one in enumerate(exchanges):
            if not is_error(one.theirs):
                self.seen.answered.add(command_name(one.args))
            if one.ours == one.theirs or self.version.excuses(one.args, one.ours, one.theirs):
                continue
            if self.version.has_diverged(one.ours):
                self.seen.left += 1
                raise _End
            self.end_if_encoded_anew(one, lines[i])
            before = exchanges[i - 1] if i > 0 else None
            after = exchanges[i + 1] if i + 1 < len(exchanges) else None
            if not same_reply(one, before, after):
                raise _End(Difference(lines[i], one.args, printable(one.ours), printable(one.theirs)))
            self.seen.judged += 1
            if one.args[0].upper() == b"SPOP":
                for side in self.sides:
                    side.ask(b"DEL", one.args[1])
                return  # what follows has witnessed it

    def end_if_encoded_anew(self, exchange, at):
        """The order of its elements may differ from then on."""
        # Exempt by docs/redis-compatibility.md: "to another slot gets a fresh encoding, as after RESTORE"
        is_encoding = command_name(exchange.args) == "object|encoding" and all(map(_BULK.match, (exchange.ours, exchange.theirs)))
        if not self.session.tagged or not (is_encoding or _ENCODING.sub(b"", exchange.ours) == _ENCODING.sub(b"", exchange.theirs)):
            return
        first = at  # of the lines that this reply answers
        if command_name(exchange.args) == "exec":
            first = max(i for i, line in enumerate(self.script[:at]) if command_name(line) == "multi")
        copied = set()
        for i, line in enumerate(self.script[: at + 1]):
            found = None if is_directive(line) else parse(self.session.ours.ask(b"COMMAND", b"GETKEYS", *line))
            keys = set(found) if isinstance(found, list) else set()
            if keys & copied or len(set(map(key_slot, keys))) > 1:
                copied |= keys
            asks = is_encoding or command_name(line) == "object|encoding" or b"'ENCODING'" in b"".join(line)
            if i >= first and asks and keys & copied:
                self.seen.left += 1
                raise _End


def command_name(args):
    """As the command table has it: in small letters, with the subcommand."""
    name = args[0].lower().decode(errors="replace")
    has_subcommands = name in ("function", "object", "script", "xgroup", "xinfo") and len(args) > 1
    return f"{name}|{args[1].lower().decode(errors='replace')}" if has_subcommands else name
