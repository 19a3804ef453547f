"""Packages of the npm registry, in the versions of a package-lock.json."""

import functools
import shutil

from harness import workspace
from harness.case import Skip, only_for_slow_cases
from harness.processes import run


@functools.cache
def modules(folder):
    """The node_modules that `folder`/package-lock.json says, installed once per build tree."""
    only_for_slow_cases("Node.js")
    target = workspace.ROOT / "build" / folder.name
    stamp = target / "installed.json"
    lock = (folder / "package-lock.json").read_text()
    with workspace.locked(target):
        if not stamp.exists() or stamp.read_text() != lock:
            install(folder, target)
            stamp.write_text(lock)
    return target / "node_modules"


def install(folder, target):
    target.mkdir(exist_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(folder / name, target)
    result = run(["npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts"], timeout=150, cwd=target)
    if result.returncode != 0:
        # npm's last line only names its log file.
        reason = [line for line in (result.stderr or result.stdout).splitlines() if line.startswith("npm error")]
        raise Skip(f"cannot install the clients with npm: {'; '.join(reason[:4]) or 'no reason given'}")
