"""Follows a page as its reader would: types its commands into a terminal, and saves its files."""

import contextlib
import os
import pty
import re
import subprocess
import termios

from harness import workspace
from harness.case import expect_limit
from harness.processes import run

PROXY_PORT = 9443
PORTS = range(PROXY_PORT - 1, PROXY_PORT + 13)


class Reader:
    """Somebody with a built checkout, whose ports differ from the page's. `with` stops the cluster that they started."""

    def __init__(self):
        self.folder = workspace.new_folder("checkout")
        self.shift = workspace.free_port(len(PORTS)) - PORTS[0]
        self.exports = ""
        for name in ("cluster", "scripts", "certs/make-certs", "build/bin"):
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).symlink_to(workspace.BIN if name == "build/bin" else workspace.ROOT / name)
        self.env = {
            "PATH": "/usr/bin:/bin",
            "HOME": str(self.folder),
            "LANG": "C.UTF-8",
            "TERM": "xterm",
            "NO_COLOR": "1",
            "OMP_NUM_THREADS": "2",  # what nproc says, which decides the number of the proxy's threads
            "RINGHOLD_BIN": str(self.folder / "build" / "bin"),
            "RINGHOLD_ADDR": f"127.0.0.1:{PROXY_PORT + self.shift}",
        }

    def __enter__(self):
        return self

    def __exit__(self, *_):
        run([self.folder / "cluster" / "down"], 90, env=self.env)

    def with_own_ports(self, text):
        return re.sub(r"\b\d{4}\b", lambda number: str(int(number[0]) + self.shift) if int(number[0]) in PORTS else number[0], text)

    def save(self, name, text):
        (self.folder / name).write_text(self.with_own_ports(text))

    def type(self, command):
        """The lines that stay on the screen."""
        if command.startswith("export "):
            self.exports += command + "; "
        elif command.startswith("alias "):
            self.exports += f"shopt -s expand_aliases; {command}\n"
        command = self.with_own_ports(command.replace("cluster/up", f"cluster/up --port {PROXY_PORT}"))
        screen, terminal = pty.openpty()
        termios.tcsetwinsize(terminal, (50, 130))
        streams = {"stdin": terminal, "stdout": terminal, "stderr": terminal}
        process = subprocess.Popen(["bash", "-c", self.exports + command], **streams, cwd=self.folder, env=self.env)
        os.close(terminal)
        printed = b""
        with open(screen, "rb", buffering=0) as file, contextlib.suppress(OSError):  # the end of a terminal is an error
            while more := file.read(65536):
                printed += more
        text = printed.decode()
        expect_limit(not re.search("CLUSTERDOWN|UNCERTAIN|ClusterDownError", text), f"a shard missed its deadline:\n{text}")
        assert process.wait() == 0, f"$ {command}\n{text}"
        for port in PORTS:
            text = text.replace(f":{port + self.shift}", f":{port}")
        return [re.sub(r"\x1b\[[\d;?]*\w", "", line.rstrip("\r").rpartition("\r")[2]) for line in text.split("\r\n")]
