"""The clients of a script beside its main one. Each has a name, and a connection to both sides from its first line on.

Nothing here waits for time to pass. That a client was *not* woken shows when it is unblocked, and that it got no further message
shows at the end of the script, where a PING has to be the next thing that it gets an answer to.
"""

import contextlib
import re

from harness.wait import eventually
from replies import encode, split
from side import Lost, Side

DIRECTIVES = (b"@as", b"@block", b"@read", b"@unblock", b"@close")
# What does not come in this time is taken for missing.
PATIENCE_SECONDS = 20


class Client:
    """A connection whose replies and messages are read one by one."""

    def __init__(self, side, resp):
        self.socket = side.connect()
        self.socket.settimeout(PATIENCE_SECONDS)
        self.unread = b""
        self.ask(b"HELLO", resp)
        self.id = self.ask(b"CLIENT", b"ID")[1:-2]

    def send(self, *args):
        self.socket.sendall(encode(args))

    def ask(self, *args):
        self.send(*args)
        return self.read()

    def read(self):
        while True:
            with contextlib.suppress(ValueError):
                (reply,) = split(self.unread, 1)
                self.unread = self.unread[len(reply) :]
                return reply
            if not (more := self.socket.recv(65536)):
                raise ConnectionError(f"the connection was closed after {self.unread[-200:]!r}")
            self.unread += more


class OtherClients:
    """Those of one script at one side."""

    def __init__(self, side):
        self.side = side
        self.admin = Side(side.name, lambda: side.connect("admin"))
        self.clients = {}
        self.waiting = set()  # names of those whose reply to @block has not been read

    def obey(self, line, resp):
        """The bytes that are to be compared. `resp`: the protocol's version for a client that is new."""
        directive, name, *args = line
        with self.failures_as_lost():
            if name not in self.clients:
                self.clients[name] = Client(self.side, resp)
            return getattr(self, directive[1:].decode() + "_")(name, *args)

    def as_(self, name, *args):
        return self.clients[name].ask(*args)

    def block_(self, name, *args):
        self.clients[name].send(*args)
        self.waiting.add(name)
        self.settle()
        return b""

    def read_(self, name, count=b"1"):
        self.waiting.discard(name)
        return b"".join(self.clients[name].read() for _ in range(int(count)))

    def unblock_(self, name, *how):
        return self.admin.ask(b"CLIENT", b"UNBLOCK", self.clients[name].id, *how) + (self.read_(name) if name in self.waiting else b"")

    def close_(self, name):
        self.clients.pop(name).socket.close()
        self.waiting.discard(name)
        self.settle()
        return b""

    def rest(self):
        """What comes to each of them next."""
        assert not self.waiting, f"the script leaves clients waiting: {sorted(self.waiting)}"
        with self.failures_as_lost():
            rest = [client.ask(b"PING", b"end") for client in self.clients.values()]
            assert self.side.name != "redis" or all(reply.endswith(b"$3\r\nend\r\n") for reply in rest), f"the script does not read {rest}"
            # Unlike the end of a connection, this has ended their subscriptions before the next script begins.
            return b"".join(rest + [client.ask(b"RESET") for client in self.clients.values()])

    def settle(self):
        """Until the server counts as many waiting clients as the script does."""

        def blocked():
            return int(re.search(rb"\nblocked_clients:(\d+)", self.admin.ask(b"INFO", b"clients")).group(1))

        try:
            eventually(lambda: blocked() == len(self.waiting), f"{len(self.waiting)} clients wait", PATIENCE_SECONDS, interval=0.001)
        except AssertionError as reason:
            raise Lost(self.side, str(reason)) from None
        # A proxy counts what it has sent on. Once its shards have answered something later, they have read that, too.
        self.admin.ask(b"DBSIZE")

    @contextlib.contextmanager
    def failures_as_lost(self):
        try:
            yield
        except OSError as error:
            raise Lost(self.side, f"{type(error).__name__}: {error}") from None
        except Lost as lost:
            raise Lost(self.side, lost.reason) from None

    def close(self):
        self.admin.close()
        for client in self.clients.values():
            client.socket.close()
