"""A master with a JSON module, since none is packaged. It executes nothing: a case says what it passes on, and what its documents are then."""

import contextlib
import socketserver
import struct
import threading

from harness.resp import encode


def rdb_text(data):
    return b"\x80" + struct.pack(">I", len(data)) + data


def module_value(data, encoding=3):
    return b"\x81" + struct.pack(">Q", 0x45E25238DF912C00 + encoding) + b"\x05" + rdb_text(data) + b"\x00"


def with_footer(value, version=11):
    payload, crc = value + struct.pack("<H", version), 0
    for byte in payload:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x95AC9329AC4BC9B5 * (crc & 1)
    return payload + struct.pack("<Q", crc)


def bulk(data):
    return b"$-1\r\n" if data is None else b"$%d\r\n%s\r\n" % (len(data), data)


class Session(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            while line := self.rfile.readline():
                words = [self.rfile.read(int(self.rfile.readline()[1:]) + 2)[:-2].decode() for _ in range(int(line[1:]))]
                with self.server.lock:
                    self.wfile.write(self.server.answer(self.request, *words))


class MockJsonSource(socketserver.ThreadingTCPServer):
    daemon_threads = True
    HISTORY = "b" * 40

    def __init__(self, version, **documents):
        """`version`: a line of INFO."""
        super().__init__(("127.0.0.1", 0), Session)
        self.url = f"redis://127.0.0.1:{self.server_address[1]}"
        self.version, self.documents, self.deadlines = version, documents, {}
        self.dumps = {}  # payloads in place of those with the document's text
        self.refused = set()  # names of commands
        self.lock, self.stream, self.replicas = threading.Lock(), b"", []
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def write(self, *commands, **documents):
        """A document that is None is gone."""
        data = b"".join(encode(*words) for words in commands)
        with self.lock:
            self.documents = {key: text for key, text in (self.documents | documents).items() if text is not None}
            self.stream += data
            for replica in self.replicas:
                with contextlib.suppress(OSError):
                    replica.sendall(data)

    def rdb(self):
        keys = b"".join(b"\x07" + rdb_text(key.encode()) + module_value(text) for key, text in self.documents.items())
        return b"REDIS0011" + keys + b"\xff" + bytes(8)

    def answer(self, connection, name, *words):
        text = self.documents.get(words[0]) if words else None
        match "" if name in self.refused else name:
            case "PING" | "REPLCONF":
                return b"" if "ACK" in words else b"+OK\r\n"
            case "INFO":
                lines = [self.version, "role:master", f"master_replid:{self.HISTORY}", f"master_repl_offset:{len(self.stream)}", "repl_backlog_size:16384"]
                return bulk("\r\n".join([*lines, "number_of_libraries:0", "# Keyspace", f"db0:keys={len(self.documents)},expires=0", ""]).encode())
            case "PSYNC":
                self.replicas.append(connection)
                if words[0] == self.HISTORY:
                    return b"+CONTINUE\r\n" + self.stream[int(words[1]) - 1 :]
                return f"+FULLRESYNC {self.HISTORY} {len(self.stream)}\r\n".encode() + bulk(self.rdb())[:-2]
            case "SCAN":
                return b"*2\r\n" + bulk(b"0") + encode(*self.documents)
            case "EXISTS":
                return b":%d\r\n" % bool(text)
            case "PEXPIRETIME":
                return b":%d\r\n" % (self.deadlines.get(words[0], -1) if text else -2)
            case "DUMP":
                return bulk(text and self.dumps.get(words[0], with_footer(b"\x07" + module_value(text))))
            case "JSON.GET":
                return bulk(text)
        return b"-NOPERM this user may not run that command\r\n"
