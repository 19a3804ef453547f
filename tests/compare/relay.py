"""relay.py PORT...: forwards connections from these ports of 127.0.0.2 to those of 127.0.0.1, with 1 ms of delay in each direction.

Any amount of data can be in flight, as on a network. It needs neither root nor netem, and ends with the process that started it.
"""

import collections
import contextlib
import os
import select
import socket
import sys
import time

DELAY_SECONDS = 0.001
READ_BYTES = 64 * 1024
TIMEOUT_SECONDS = 10


class Relay:
    def __init__(self, ports):
        self.listeners = {socket.create_server(("127.0.0.2", port)): port for port in ports}
        self.destinations = {}  # by the socket that is read; a socket closes when the last reference to it goes
        self.in_flight = collections.deque()  # (when it is due, destination, data); no data means the end of the stream

    def step(self):
        timeout = max(0, self.in_flight[0][0] - time.monotonic()) if self.in_flight else 1
        # poll() and epoll would round the timeout up to whole milliseconds.
        readable, _, _ = select.select([*self.listeners, *self.destinations], [], [], timeout)
        for source in readable:
            (self.accept if source in self.listeners else self.read)(source)
        while self.in_flight and self.in_flight[0][0] <= time.monotonic():
            deliver(*self.in_flight.popleft()[1:])

    def accept(self, listener):
        with contextlib.suppress(ConnectionError):  # the caller will try again
            caller, _ = listener.accept()
            server = socket.create_connection(("127.0.0.1", self.listeners[listener]), TIMEOUT_SECONDS)
            for end in (caller, server):
                end.settimeout(TIMEOUT_SECONDS)
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.destinations.update({caller: server, server: caller})

    def read(self, source):
        try:
            data = source.recv(READ_BYTES)
        except ConnectionError:
            data = b""
        self.in_flight.append((time.monotonic() + DELAY_SECONDS, self.destinations[source], data))
        if not data:
            del self.destinations[source]


def deliver(destination, data):
    """A broken connection is noticed when it is read."""
    if data:
        with contextlib.suppress(ConnectionError):
            destination.sendall(data)
    else:
        with contextlib.suppress(OSError):
            destination.shutdown(socket.SHUT_WR)


def main():
    parent = os.getppid()
    relay = Relay(map(int, sys.argv[1:]))
    while os.getppid() == parent:
        relay.step()


if __name__ == "__main__":
    main()
