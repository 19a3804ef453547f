"""Control groups for what a case starts. They are always below this process's own, whose limits go on to hold."""

import contextlib
import itertools
import os
from pathlib import Path

from harness.case import Skip

TOP = Path("/sys/fs/cgroup")
_numbers = itertools.count()


def hierarchies():
    """The folder of this process's group, by the controllers of its hierarchy ("cpu,cpuacct"); "" is version 2."""
    special = {"name=systemd": TOP / "systemd", "": TOP / "unified" if (TOP / "unified").exists() else TOP}
    memberships = [line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines()]
    return {kind: special.get(kind, TOP / kind) / path[1:] for kind, path in memberships}


@contextlib.contextmanager
def own_control_groups(*kinds):
    """A new group in each of these hierarchies that exists, as hierarchies() names them."""
    name = f"ringhold-test-{os.getpid()}-{next(_numbers)}"
    groups = {kind: folder / name for kind, folder in hierarchies().items() if kind in kinds}
    try:
        for kind, group in groups.items():
            try:
                group.mkdir()
            except OSError as error:
                raise Skip(f"needs a control group of its own (as root): {error}") from None
            for file in ("cpuset.cpus", "cpuset.mems") if kind == "cpuset" else ():
                (group / file).write_text((group.parent / file).read_text())
        yield groups
    finally:
        for group in groups.values():
            for folder, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(folder)


def joining(groups):
    """The words to put before a command, so that it runs in these groups."""
    script = 'while [ "$1" != -- ]; do echo $$ >"$1/cgroup.procs"; shift; done; shift; exec "$@"'
    return ["sh", "-ec", script, "sh", *map(str, groups), "--"]
