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
    if stamp.exists() and stamp.read_text() == lock:
        return target / "node_modules"
    target.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(folder / name, target)
    result = run(["npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts"], timeout=150, cwd=target)
    if result.returncode != 0:
        reason = (result.stderr or result.stdout).strip().splitlines()
        raise Skip(f"the npm registry did not give the clients: {reason[-1] if reason else 'no output'}")
    stamp.write_text(lock)
    return target / "node_modules"
