"""The releases of packaging/releases.txt, and what git has of earlier commits."""

import re
import subprocess
from typing import NamedTuple

from harness import workspace
from harness.case import Skip

LEVELS = "common/base/release_level.h"
OLD_LEVELS = "common/base/old_levels.h"
GIT = ("git", "-c", f"safe.directory={workspace.ROOT}", "-C", workspace.ROOT)


class Release(NamedTuple):
    version: str
    level: int
    commit: str


def read_releases():
    rows = (line.partition("#")[0].split() for line in (workspace.ROOT / "packaging" / "releases.txt").read_text().splitlines())
    return [Release(version, int(level), commit) for version, level, commit in filter(None, rows)]


RELEASES = read_releases()


def levels_in(header):
    """The constants in a text of LEVELS."""
    return {name: int(number) for name, number in re.findall(r"ReleaseLevel (\w+) = (\d+);", header)}


def own_level():
    return levels_in((workspace.ROOT / LEVELS).read_text())["kOwnLevel"]


def require_commit(commit):
    if subprocess.run([*GIT, "cat-file", "-e", commit], capture_output=True, check=False).returncode != 0:
        raise Skip(f"needs a clone with history: commit {commit[:7]} is not there")


def git(*arguments):
    """Its output, as bytes."""
    return subprocess.run([*GIT, *arguments], capture_output=True, check=True).stdout
