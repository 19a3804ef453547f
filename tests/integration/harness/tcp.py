"""The bytes that the kernel holds for TCP connections over IPv4."""

from typing import NamedTuple

_ESTABLISHED = "01"


class Queues(NamedTuple):
    """One end of a connection."""

    port: int
    peer_port: int
    unsent: int
    unread: int


def established():
    """Yields the Queues of each end of each open connection."""
    with open("/proc/net/tcp", encoding="ascii") as table:
        for _, local, remote, state, queues, *_ in map(str.split, table):
            if state == _ESTABLISHED:
                yield Queues(*(int(number, 16) for number in (local[-4:], remote[-4:], *queues.split(":"))))
