"""Our own connections to the systems: filling them, asking them, and holding connections open."""

import itertools
import re
import socket
import ssl

from client_tls import CIPHER
from processes import Failed

_FILL_COMMANDS = 2000


def connect(port, context=None, session=None):
    """A connected socket; with a context, TLS on it."""
    plain = socket.create_connection(("127.0.0.1", port), 60)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return context.wrap_socket(plain, server_hostname="127.0.0.1", session=session) if context else plain


def encode(*words):
    parts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)


def encode_memcached(*words):
    """The two commands that rows need, in memcached's text protocol."""
    name, key, *rest = (word if isinstance(word, bytes) else str(word).encode() for word in words)
    if name == b"GET":
        return b"get %s\r\n" % key
    seconds = int(rest[2]) if len(rest) > 1 else 0
    return b"set %s 0 %d %d\r\n%s\r\n" % (key, seconds, len(rest[0]), rest[0])


def fill(connection, commands):
    """Sends encoded commands, each of which gets a reply of one line; an error ends it."""
    for batch in batches(commands):
        send_batch(connection, *batch)


def batches(commands):
    """Yields the number and the bytes of as many commands as are sent at once."""
    commands = iter(commands)
    while batch := list(itertools.islice(commands, _FILL_COMMANDS)):
        yield len(batch), b"".join(batch)


def send_batch(connection, count, encoded):
    connection.sendall(encoded)
    lines = 0
    replies = b""
    while lines < count:
        piece = connection.recv(65536)
        if not piece:
            raise Failed("the connection was closed while keys were written")
        replies += piece
        lines += piece.count(b"\n")
    refused = [line for line in replies.split(b"\r\n") if line[:1] == b"-" or b"ERROR" in line]
    if refused:
        raise Failed(f"a write was refused: {refused[0].decode(errors='replace')}")


def ask(connection, request):
    """One request whose reply fits into one piece: a line, or a short bulk."""
    connection.sendall(request)
    reply = connection.recv(65536)
    if not reply:
        raise Failed("the connection was closed instead of a reply")
    return reply


def text(connection, command):
    """The reply of a command that answers with a long text."""
    reply = ask(connection, encode(command))
    head = reply.index(b"\r\n") + 2
    size = head + int(reply[1:head]) + 2 if reply[:1] == b"$" else 0
    while len(reply) < size:
        piece = connection.recv(65536)
        if not piece:
            raise Failed(f"the connection was closed within the reply to {command}")
        reply += piece
    return reply.decode(errors="replace")


def info(connection):
    """INFO, as a dict."""
    return dict(line.split(":", 1) for line in text(connection, "INFO").split("\r\n") if ":" in line)


def metric(connection, name):
    """One of Ringhold's metrics that have no labels."""
    found = re.search(rf"^{name} (\S+)$", text(connection, "METRICS"), re.MULTILINE)
    if not found:
        raise Failed(f"METRICS shows no {name}")
    return float(found.group(1))


def check_tls(port, context, certificate_path):
    """All are measured with the same protocol, cipher and certificate, or not at all."""
    with connect(port, context) as connection:
        agreed = (connection.version(), connection.cipher()[0])
        theirs = connection.getpeercert(binary_form=True)
    if agreed != ("TLSv1.3", CIPHER):
        raise Failed(f"agrees on {agreed[0]} with {agreed[1]}, not on TLSv1.3 with {CIPHER}")
    ours = ssl.PEM_cert_to_DER_cert(first_certificate(certificate_path))
    if theirs != ours:
        raise Failed("shows another certificate than the one that it was given")


def first_certificate(path):
    text = open(path).read()
    start = text.index("-----BEGIN CERTIFICATE-----")
    end = text.index("-----END CERTIFICATE-----") + len("-----END CERTIFICATE-----")
    return text[start:end]
