"""Programs of Debian or conda-forge that tests use but nothing of ours needs: unpacked aside, never installed, so that no service of
theirs is ever started."""

import functools
import shutil
import subprocess

from harness import workspace
from harness.case import Skip, only_for_slow_cases


@functools.cache
def program(name, package, place="bin"):
    """The path of program `name`: installed, or unpacked from `package` into build/aside, where it is kept."""
    only_for_slow_cases(name)
    found = shutil.which(name)
    if found:
        return found
    folder = workspace.ROOT / "build" / "aside" / package
    path = folder / "usr" / place / name
    with workspace.locked(folder):
        if not path.exists():
            unpack(package, folder)
    return str(path)


def unpack(package, folder):
    aside = workspace.new_folder(package)
    for command in (["apt-get", "download", package], ["sh", "-c", "dpkg -x ./*.deb unpacked"]):
        try:
            done = subprocess.run(command, cwd=aside, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=120)
        except OSError as error:
            raise Skip(f"needs the Debian package {package}: {error}") from None
        if done.returncode != 0:
            raise Skip(f"cannot get the Debian package {package}: {(done.stderr.strip().splitlines() or ['no reason given'])[-1]}")
    if not folder.exists():
        shutil.move(aside / "unpacked", folder)


def from_conda(name, *packages):
    """The folder with the programs of these packages of conda-forge, in build/aside/NAME, where they are kept."""
    only_for_slow_cases("conda-forge")
    folder = workspace.ROOT / "build" / "aside" / name
    with workspace.locked(folder):
        if not (folder / "complete").exists():
            if not shutil.which("micromamba"):
                raise Skip(f"needs micromamba, to install {' '.join(packages)} from conda-forge")
            command = ["micromamba", "create", "-y", "-q", "-p", folder, "--override-channels", "-c", "conda-forge", *packages]
            shutil.rmtree(folder, ignore_errors=True)
            done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=600)
            if done.returncode != 0:
                raise Skip(f"cannot install {' '.join(packages)} from conda-forge: {(done.stderr.strip().splitlines() or ['no reason given'])[-1]}")
            (folder / "complete").touch()
    return folder / "bin"
