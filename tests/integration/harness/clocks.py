"""Wall clocks of servers that a test can shift."""

import struct

from harness import preload, workspace


class Clocks:
    """One for each server."""

    def __init__(self, *names):
        folder = workspace.new_folder("clocks")
        self.files = {name: folder / name for name in names}
        for name in names:
            self.shift(name, 0)

    def env(self):
        preloaded = preload.environment("shifted_clock.c", "timed_waits.c")
        return {name: {**preloaded, "SHIFTED_CLOCK": str(path)} for name, path in self.files.items()}

    def shift(self, name, seconds):
        with open(self.files[name], "r+b" if self.files[name].exists() else "wb") as file:
            file.write(struct.pack("=q", seconds))
