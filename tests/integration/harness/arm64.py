"""Ringhold cross-compiled for arm64, and run under qemu-user. Sysroot and build tree are kept in build/arm64."""

import functools
import os
import platform
import shlex
import shutil

from harness import aside, workspace
from harness.case import Skip
from harness.debian import APT_SETTINGS, mirror, require_root_on_debian
from harness.processes import run

FOLDER = workspace.ROOT / "build" / "arm64"
SYSROOT = FOLDER / "sysroot"
TREE = FOLDER / "tree"
# Scripts with the names of the programs, which run them under qemu.
BIN = FOLDER / "bin"
BUILD_SECONDS = 3600


def checked(*command):
    result = run(command, BUILD_SECONDS, cwd=workspace.ROOT)
    assert result.returncode == 0, result.stdout[-3000:] + result.stderr[-3000:]
    return result.stdout


def make_sysroot():
    """Unpacks the arm64 packages of the libraries in scripts/install.sh, unless that list is unchanged."""
    items = checked("bash", "-c", 'source scripts/install.sh; echo "${RINGHOLD_BUILD_PACKAGES[@]}"').split()
    packages = ",".join([*(item for item in items if "=" not in item), "doctest-dev"])
    stamp = SYSROOT / "packages"
    if stamp.exists() and stamp.read_text() == packages:
        return
    shutil.rmtree(FOLDER, ignore_errors=True)
    FOLDER.mkdir(parents=True)
    settings = [f"--aptopt={line}" for line in checked("apt-config", "dump").splitlines() if line.startswith(APT_SETTINGS)]
    suite = platform.freedesktop_os_release()["VERSION_CODENAME"]
    checked("mmdebstrap", "--variant=extract", "--architectures=arm64", f"--include={packages}", *settings, suite, SYSROOT, *mirror())
    # qemu prefers the sysroot's files to this machine's.
    for name in ("dev", "etc", "proc", "sys", "tmp", "var"):
        shutil.rmtree(SYSROOT / name, ignore_errors=True)
    if not (SYSROOT / "lib").exists():  # from Debian 13 on
        (SYSROOT / "lib").symlink_to("usr/lib")
    for link in list(SYSROOT.glob("usr/lib/aarch64-linux-gnu/*.so")):
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(SYSROOT / target.relative_to("/"), link.parent))
    stamp.write_text(packages)


@functools.cache
def configure():
    if platform.machine() != "x86_64":
        raise Skip("cross-compiles from x86-64")
    require_root_on_debian("qemu-aarch64", "mmdebstrap")
    compiler = aside.from_conda("gcc-arm64", "gxx_impl_linux-aarch64=16") / "aarch64-conda-linux-gnu-g++"
    make_sysroot()
    # -Og compiles fastest.
    options = [f"-DCMAKE_CXX_COMPILER={compiler}", f"-DCMAKE_SYSROOT={SYSROOT}", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS_DEBUG=-Og -DNDEBUG"]
    checked("cmake", "-G", "Ninja", "-B", TREE, "--toolchain", workspace.ROOT / "cmake" / "arm64.cmake", *options)


def build(*targets):
    """Builds only these targets, and writes their scripts into BIN."""
    configure()
    checked("cmake", "--build", TREE, "--parallel", workspace.CORES, "--target", *targets)
    BIN.mkdir(exist_ok=True)
    for program in (TREE / "bin").iterdir():
        # The default processor has pointer authentication and SVE, which are slow to emulate.
        command = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", str(SYSROOT), str(program)]
        (BIN / program.name).write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        (BIN / program.name).chmod(0o755)
