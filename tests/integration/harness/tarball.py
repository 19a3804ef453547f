"""The tarball that scripts/package makes of the programs under test."""

import functools
import shutil
from pathlib import Path

from harness import workspace
from harness.case import SANITIZED, Skip
from harness.processes import run


def make(*options):
    if SANITIZED or not shutil.which("dpkg-query"):
        raise Skip("the tarball is made on Debian, from a build without sanitizers")
    folders = ["--build", workspace.BIN.parent, "--out", workspace.new_folder("tarball")]
    result = run([workspace.ROOT / "scripts" / "package", "--only", "tarball", *folders, *options], 180)
    assert result.returncode == 0, result
    return Path(result.stdout.strip())


@functools.cache
def made():
    return make("--fast")


def unpacked():
    """The top folder of a new copy."""
    folder = workspace.new_folder("unpacked")
    result = run(["tar", "-xf", made(), "-C", folder], 120)
    assert result.returncode == 0, result
    [top] = folder.iterdir()
    return top
