"""A plain cmake, build and ctest without Debian's libraries: with conda-forge's newest, and with the oldest that the manual allows."""

import os
import re

from harness import aside, workspace
from harness.case import Skip, case, note
from harness.debian import mirror
from harness.processes import run

ANY_VERSION = ("make", "pkg-config", "openssl>=3", "cereal", "xxhash", "lz4-c", "pugixml", "zlib", "jemalloc")
PACKAGES = {
    "newest": ("gxx", "cmake", "fmt", "libboost-devel", "cli11", "nlohmann_json", "libcurl", "libuv", "doctest"),
    "oldest": ("gxx=16", "cmake=4.4", "fmt=8.1", "boost-cpp=1.74", "cli11<2.4", "nlohmann_json=3.10", "libcurl=7.81", "libuv=1.43"),
}


def lua_sources():
    """Lua's own archive, without Debian's patches."""
    folder = workspace.new_folder("lua")
    addresses = [f"{address}pool/main/l/lua5.1/lua5.1_5.1.5.orig.tar.gz" for address in mirror()]
    if not addresses or run(["/usr/lib/apt/apt-helper", "download-file", addresses[0], folder / "lua.tar.gz"], 120).returncode != 0:
        raise Skip("cannot get Lua's sources from Debian")
    assert run(["tar", "--extract", "--file", "lua.tar.gz"], cwd=folder).returncode == 0
    return folder / "lua-5.1.5"


@case(timeout=3600, full_only=True, alone=True, variants={name: name for name in PACKAGES})
def builds_and_passes_ctest(name):
    tools = aside.from_conda(f"toolchain-{name}", *PACKAGES[name], *ANY_VERSION)
    environment = {"PATH": f"{tools}:{os.environ['PATH']}", "CXX": str(tools / "g++"), "CMAKE_PREFIX_PATH": str(tools.parent)}
    build = workspace.ROOT / "build" / f"toolchain-{name}"
    has_doctest = "doctest" in PACKAGES[name]
    options = [f"-DRINGHOLD_LUA_SOURCE_DIR={lua_sources()}", f"-DCMAKE_DISABLE_FIND_PACKAGE_doctest={not has_doctest}"]
    for command in (
        ["cmake", "-B", build, *options],
        ["cmake", "--build", build, "--parallel", workspace.CORES],
        ["ctest", "--test-dir", build, "--parallel", workspace.CORES, "--output-on-failure"],
    ):
        result = run(command, 3000, env=environment, cwd=workspace.ROOT)
        assert result.returncode == 0, result.stdout[-3000:] + result.stderr[-3000:]
    assert ("unit-lua" if has_doctest else "unit-tests-need-doctest (Skipped)") in result.stdout and "sim-raft" in result.stdout, result.stdout
    note(re.search(r"100% tests passed.*", result.stdout)[0])
