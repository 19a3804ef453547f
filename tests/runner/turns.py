"""tests/run slow --turn N/M: slow seeds and files of integration cases take turns, except for the cases of .ci/every-run.txt."""

import zlib
from typing import NamedTuple


class Turn(NamedTuple):
    """A turn whose number is above `count` has no share."""

    number: int = 1
    count: int = 1

    @classmethod
    def parse(cls, text):
        return cls(*map(int, text.split("/")))

    def has(self, name):
        """Each name is in exactly one turn, whatever other names there are."""
        return zlib.crc32(name.encode()) % self.count + 1 == self.number

    def share_of(self, seeds):
        return seeds[len(seeds) * (self.number - 1) // self.count : len(seeds) * self.number // self.count]


def cases_of_every_run(root):
    """The lines of the list, as (file, function). The function may be `*`."""
    lines = (line.partition("#")[0].strip() for line in (root / ".ci" / "every-run.txt").read_text().splitlines())
    return [tuple(line.split(".", 1)) for line in lines if line]


def patterns_of(plan, report, files):
    """For each of `files` (path -> prefix of its cases) that has something to run in this turn, the patterns of these cases."""
    patterns = {path: report.only for path in files if plan.turn.has(path.stem)}
    if plan.turn.count == 1:
        return patterns
    paths = {path.stem.removeprefix("test_"): path for path in files}
    for file, function in cases_of_every_run(plan.root):
        path = paths.get(file)
        if path is None or (function != "*" and f"\ndef {function}(" not in path.read_text()):
            report.broke(f"integration.{file}.{function}", 0, ".ci/every-run.txt names this case, which does not exist")
        elif not plan.turn.has(path.stem):
            patterns.setdefault(path, []).extend([files[path] + function, f"{files[path]}{function}.*"])
    return patterns
