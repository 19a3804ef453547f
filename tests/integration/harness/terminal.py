"""A terminal for programs that want one: a pty, and a screen as people would see it."""

import contextlib
import fcntl
import os
import pty
import re
import select
import signal
import struct
import termios
import time

import pyte
from wcwidth import wcwidth

from harness import workspace
from harness.case import expect_limit

ALTERNATE_SCREEN = 1049
GREY = pyte.graphics.FG_AIXTERM[90]


class Screen(pyte.Screen):
    """What a terminal shows of the bytes that it was sent. pyte joins a letter and its accent into one character."""

    def __init__(self, columns, rows):
        super().__init__(columns, rows)
        self.feed = pyte.ByteStream(self).feed
        self.main = None  # the main screen, while the alternate one is shown

    def draw(self, text):
        """pyte would cut a wide character at the edge, and drop all text after a character that it cannot show."""
        for character in text:
            if self.cursor.x == self.columns - 1 and wcwidth(character) == 2:
                self.cursor.x += 1
            super().draw(character)

    def set_mode(self, *modes, private=False):
        super().set_mode(*modes, private=private)
        if private and ALTERNATE_SCREEN in modes:
            self.main = (dict(self.buffer), self.cursor.x, self.cursor.y)
            self.buffer.clear()

    def reset_mode(self, *modes, private=False):
        super().reset_mode(*modes, private=private)
        if private and ALTERNATE_SCREEN in modes and self.main:
            rows, self.cursor.x, self.cursor.y = self.main
            self.buffer.clear()
            self.buffer.update(rows)
            self.main = None

    def cells(self, row):
        return [self.buffer[row][column] for column in range(max(self.buffer[row], default=-1) + 1)]

    def text(self):
        """The lines, without blanks at their ends, and without the empty ones at the end."""
        return "\n".join("".join(cell.data for cell in self.cells(row)).rstrip() for row in range(self.lines)).rstrip().splitlines()

    def dim_text(self, row):
        """What is grey in a row."""
        return "".join(cell.data for cell in self.cells(row) if cell.fg == GREY).rstrip()


class Terminal:
    """A program on a terminal of its own. `with` ends it, in whatever state it is."""

    def __init__(self, command, columns=100, rows=30, env=None, stdin=None, stdout=None):
        self.screen = Screen(columns, rows)
        self.raw = b""  # all that it has written
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            environment = {"HOME": str(workspace.folder()), "PATH": os.environ.get("PATH", ""), "TERM": "xterm-256color"}
            environment["LC_ALL"] = "C.UTF-8"
            fcntl.ioctl(1, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))
            for number, file in ((0, stdin), (1, stdout)):
                if file is not None:
                    os.dup2(file.fileno(), number)
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.execvpe(str(command[0]), [str(word) for word in command], {**environment, **(env or {})})
        os.set_blocking(self.fd, False)
        self.status = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.status is None:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
        os.close(self.fd)

    def resize(self, columns, rows):
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def type(self, text):
        data = text if isinstance(text, bytes) else text.encode()
        limit = time.monotonic() + 30
        while data:
            expect_limit(time.monotonic() < limit, "the program takes no more input")
            if select.select([self.fd], [self.fd], [], 0.05)[1]:
                with contextlib.suppress(BlockingIOError):
                    data = data[os.write(self.fd, data[:1024]) :]
            else:
                self.pump(0)  # it may wait for its output to be read, and take nothing meanwhile

    def paste(self, text):
        self.type("\x1b[200~" + text + "\x1b[201~")

    def pump(self, timeout):
        """Takes in what the program writes; False at its end."""
        while select.select([self.fd], [], [], timeout)[0]:
            try:
                data = os.read(self.fd, 65536)
            except BlockingIOError:
                return True
            except OSError:
                return False
            if not data:
                return False
            self.raw += data
            self.screen.feed(data)
            timeout = 0
        return True

    def glimpse(self, text, timeout=10):
        """Reads until `text` has been written, and leaves the rest where it is: as over a slow line."""
        limit = time.monotonic() + timeout
        begin = len(self.raw)
        while text not in self.raw[begin:]:
            expect_limit(time.monotonic() < limit, f"{text!r} was not written: {self.raw[begin:]!r}")
            if select.select([self.fd], [], [], 0.05)[0]:
                data = os.read(self.fd, 1024)
                self.raw += data
                self.screen.feed(data)

    def until(self, condition, what, timeout=10):
        """Waits until `condition`, given the lines of the screen, is true."""
        limit = time.monotonic() + timeout
        alive = True
        while not condition(self.screen.text()):
            shown = "\n".join(self.screen.text())
            assert alive, f"{what}; the screen:\n{shown}"
            expect_limit(time.monotonic() < limit, f"{what}; the screen:\n{shown}")
            alive = self.pump(0.05)

    def shows(self, text, timeout=10):
        self.until(lambda lines: text in "\n".join(lines), f"{text!r} is not shown", timeout)

    def ends_with(self, *lines, timeout=10):
        """Waits until these are the last lines of the screen."""
        wanted = [line.rstrip() for line in lines]
        self.until(lambda shown: shown[-len(wanted) :] == wanted, f"the last lines are not {wanted}", timeout)

    def wait(self, timeout=10):
        """The exit status."""
        limit = time.monotonic() + timeout
        while self.status is None:
            expect_limit(time.monotonic() < limit, "it does not end:\n" + "\n".join(self.screen.text()))
            self.pump(0.02)
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid:
                self.status = os.waitstatus_to_exitcode(status)
        self.pump(0)
        return self.status

    def modes(self):
        """Of the terminal: local flags."""
        return termios.tcgetattr(self.fd)[3]


class Prompt(Terminal):
    """The client with the certificates that it chooses itself."""

    def __init__(self, node, *words):
        self.history = workspace.new_folder("history") / "history"
        env = {"RINGHOLD_HISTORY": str(self.history), "RINGHOLD_CERTS": str(node.certs.folder)}
        super().__init__([workspace.CLIENT, "-p", node.port, *words], columns=160, rows=60, env=env)
        self.until(lambda lines: lines and re.fullmatch(r"\S+>", lines[-1]), "no first prompt", 30)

    def enter(self, line):
        """Types the rest of a line; returns the lines between it and the next prompt."""
        self.pump(0)
        self.screen.reset()
        self.type(line + "\r")
        self.until(lambda lines: len(lines) > 1 and re.fullmatch(r"(not )?\S+>", lines[-1]), f"no prompt after {line!r}", 30)
        return self.screen.text()[1:-1]
