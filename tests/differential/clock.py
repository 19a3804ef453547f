"""A wall clock of ours for all processes of a comparison, so that deadlines are the same to the millisecond.

A small preloaded library answers the calls for the wall clock from a file that all of them have mapped. Other clocks stay
as they are: timers run as ever.
"""

import os
from pathlib import Path

from harness import preload
from script import START_MS

_SOURCE = Path(__file__).with_name("clock.c")


class Clock:
    def __init__(self, folder):
        self.path = Path(folder) / "clock"
        self.file = open(self.path, "w+b", buffering=0)
        self.set(START_MS)

    def set(self, now_ms):
        self.now_ms = now_ms
        os.pwrite(self.file.fileno(), now_ms.to_bytes(8, "little"), 0)

    def advance(self, by_ms):
        self.set(self.now_ms + by_ms)

    def to_next_start(self):
        """Moves on to where a script may start, later than all that the last one has seen; returns how far that is from
        START_MS, in whole seconds' worth of milliseconds."""
        since = self.now_ms - START_MS
        self.set(START_MS + (since // 100_000 + 1) * 100_000)
        return self.now_ms - START_MS

    def environment(self):
        """For the processes that shall follow this clock."""
        return {**preload.environment(_SOURCE, "timed_waits.c"), "DIFFERENTIAL_CLOCK": str(self.path)}

    def close(self):
        self.file.close()
