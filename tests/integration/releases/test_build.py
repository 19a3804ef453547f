"""The build's structure, as CMake generates it for a copy of the sources. No program is compiled."""

import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from harness import workspace
from harness.case import case
from harness.processes import run

FOLDERS = ("client", "cluster", "cmake", "common", "dataserver", "docs", "packaging", "proxy", "scripts", "transfer")
FILES = ("CMakeLists.txt", "CMakePresets.json")
PROGRAMS = ("ringhold", "ringhold-dataserver", "ringhold-proxy")


def must(*command, cwd):
    result = run(command, 60, cwd=cwd)
    assert result.returncode == 0, result.stdout[-3000:] + result.stderr[-3000:]
    return result.stdout


def copy_of_sources():
    root = workspace.new_folder("sources").resolve()
    for name in FOLDERS:
        shutil.copytree(workspace.ROOT / name, root / name)
    for name in FILES:
        shutil.copy(workspace.ROOT / name, root)
    return root


def build_script(root, *words):
    """Calls a function of scripts/build.sh."""
    return must("bash", "-euc", 'root=$PWD; source scripts/build.sh; "$@"', "bash", *words, cwd=root)


def configured_copy(preset, *options):
    """Configured as cluster/up and tests/run do it."""
    root = copy_of_sources()
    build_script(root, "configure", preset, "-DRINGHOLD_TESTS=OFF", *options)
    return root


def compiled_together(root):
    """For each run of the compiler that the three programs need, the set of its sources. Ninja first asks CMake if it has to."""
    must("ninja", "build.ninja", cwd=root / "build")
    runs = set()
    for path in re.findall(r" -c (\S+\.c(?:pp|xx))$", must("ninja", "-t", "commands", *PROGRAMS, cwd=root / "build"), re.MULTILINE):
        included = re.findall(r'^#include "(.+)"$', Path(path).read_text(), re.MULTILINE) if "/Unity/" in path else [path]
        runs.add(frozenset(os.path.relpath(source, root) for source in included))
    return runs


def edit(path):
    time.sleep(0.02)  # times of files are as coarse as the kernel's tick
    path.touch()


@case(slow=True)
def an_edited_source_leaves_its_batch():
    root = configured_copy("release")
    whole = compiled_together(root)
    [batch] = [sources for sources in whole if "dataserver/server.cpp" in sources]

    edit(root / "dataserver/server.cpp")
    first = compiled_together(root)
    assert frozenset({"dataserver/server.cpp"}) in first
    assert whole - first == {batch}, "another batch has changed"
    assert sorted(source for sources in first - whole for source in sources) == sorted(batch)
    assert max(map(len, first - whole)) <= 8

    edit(root / "dataserver/server.cpp")
    assert compiled_together(root) == first

    edit(root / "dataserver/session/server_info.cpp")
    [small] = first - compiled_together(root)
    assert "dataserver/session/server_info.cpp" in small

    for source in (root / "dataserver").rglob("*.cpp"):
        source.touch()
    assert compiled_together(root) == whole, "after a pull, hundreds of sources are compiled one by one"


@case(slow=True)
def packages_are_built_with_line_numbers():
    commands = json.loads((configured_copy("package") / "build/package/compile_commands.json").read_text())
    assert commands and all(re.findall(r" -g\d?\b", entry["command"]) == [" -g1"] for entry in commands)


def library_of(command):
    return re.search(r"([^/ ]+?)(_hot|_broken)?\.dir/", command).group(1)


def links(graph):
    """For each target, all that it links, directly or not."""
    direct = {}
    for user, used in re.findall(r"// (\S+) -> (\S+)$", graph, re.MULTILINE):
        direct.setdefault(user, set()).add(used)
    reached = {}

    def reach(target):
        if target not in reached:
            reached[target] = {target}.union(*(reach(used) for used in direct.get(target, ())))
        return reached[target]

    return {target: reach(target) for target in direct}


@case(slow=True)
def a_layer_includes_only_what_it_links():
    """A whole build merges layers, so its linker does not see a use of a higher one."""
    root = configured_copy("dev", "--graphviz=build/graph.dot")
    linked = links((root / "build/graph.dot").read_text())
    commands = json.loads((root / "build/dev/compile_commands.json").read_text())
    layers = {Path(entry["file"]): library_of(entry["command"]) for entry in commands if "/ringhold_client.dir/" not in entry["command"]}
    assert len(layers) > 300, "preset dev compiles each source by itself"
    wrong = []
    for source, layer in layers.items():
        if not source.exists() or source.is_relative_to(root / "build"):
            continue
        for header in re.findall(r'^#include "(.+)\.h"$', source.read_text(), re.MULTILINE):
            used = layers.get(root / f"{header}.cpp")
            if used and used not in linked[layer]:
                wrong.append(f"{source.relative_to(root)} ({layer}) includes {header}.h ({used})")
    assert not wrong, "\n".join(wrong)


@case(slow=True)
def plain_cmake_optimises_and_needs_no_doctest():
    root = copy_of_sources()
    (root / "tests").symlink_to(workspace.ROOT / "tests")
    must("cmake", "-B", "build", "-DCMAKE_DISABLE_FIND_PACKAGE_doctest=ON", cwd=root)
    commands = [entry["command"] for entry in json.loads((root / "build/compile_commands.json").read_text())]
    assert commands and not [command for command in commands if not re.search(r" -O[123] ", command)]
    listed = must("ctest", "--test-dir", "build", "--show-only", cwd=root)
    assert all(name in listed for name in ("golden-commands", "sim-raft", "unit-tests-need-doctest")), listed
    build_script(root, "configure", "release")  # cluster/up takes over that tree, although it prefers another generator


@case(slow=True)
def a_missing_lua_names_the_option():
    for option, advice in (("-DLUA_LIBRARY=OFF", "-DRINGHOLD_LUA_SOURCE_DIR=DIR"), ("-DRINGHOLD_LUA_SOURCE_DIR=docs", "does not hold the sources")):
        refused = run(["cmake", "-B", workspace.new_folder("build"), option], 60, cwd=workspace.ROOT)
        assert refused.returncode == 1 and advice in " ".join(refused.stderr.split()), refused


@case(slow=True)
def the_client_library_cannot_use_more_of_fmt_than_it_brings():
    root = configured_copy("dev")
    commands = json.loads((root / "build/dev/compile_commands.json").read_text())
    [entry] = [entry for entry in commands if entry["file"].endswith("quiet_log.cpp")]

    def errors(text):
        Path(entry["file"]).write_text(f"#include <fmt/format.h>\n{text}\n")
        return run(["sh", "-c", entry["command"] + " -fsyntax-only -fmax-errors=2"], cwd=entry["directory"]).stderr

    assert not errors('auto text = fmt::format("{} {:02x}", "a", 1);')
    assert "this_format_is_not_supported" in errors('auto text = fmt::format("{:>8}", 1);')
    assert "may_include_only_fmt_format_h" in errors("#include <fmt/ranges.h>")


# Stands in for the project. Its build ends when the file `go` has appeared, and copies that file if it is not empty.
SLOW_PROJECT = """cmake_minimum_required(VERSION 4.4)
project(slow NONE)
add_custom_target(ringhold-transfer VERBATIM
  COMMAND timeout 50 sh -c "until test -e go; do sleep 0.02; done" COMMAND test -s go COMMAND install go bin/ringhold-transfer)
"""


@case(variants={"succeeds": "#!/bin/sh\necho built\n", "fails": ""})
def others_wait_for_a_build_in_the_background(program):
    root = workspace.new_folder("with space")
    shutil.copytree(workspace.ROOT / "scripts", root / "scripts")
    shutil.copy(workspace.ROOT / "CMakePresets.json", root)
    (root / "CMakeLists.txt").write_text(SLOW_PROJECT)
    build_script(root, "configure", "release")
    (root / "build/bin").mkdir()
    shutil.copy(workspace.CLIENT, root / "build/bin")
    shutil.copy("/bin/true", root / "build/bin/ringhold-transfer")  # an earlier build's, which must not be used
    build_script(root, "compile_in_background", "release", "ringhold-transfer")

    pipes = {"cwd": root, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(["build/bin/ringhold", "backup", "dir"], **pipes) as client, subprocess.Popen(["cmake", "--build", "build"], **pipes) as build:
        for process in (client, build):
            assert process.stdout.readline().startswith("waiting until ringhold-transfer is built") and process.poll() is None
        (root / "go").write_text(program)
        (root / "go").rename(root / "build/go")
        said = client.stdout.read()
        assert build.wait(30) == 0, build.stdout.read()
    if program:
        assert (client.returncode, said) == (0, "built\n")
    else:
        assert client.returncode == 1 and "did not finish" in said, said
        assert "FAILED" in (root / "build/bin/ringhold-transfer.building").read_text()


# Shows a host with 256 GB, and a process in the cgroup /pod/app. Each argument is FILE=CONTENT, below /sys/fs/cgroup.
JOBS_IN_A_CGROUP = r"""
mount -t tmpfs none /sys/fs/cgroup
cd /sys/fs/cgroup
echo "MemAvailable: 268435456 kB" >meminfo
printf '3:cpu,cpuacct:/pod/app\n2:memory:/pod/app\n0::/pod/app\n' >groups
mount --bind meminfo /proc/meminfo
for setting in "$@"; do install -D <(echo "${setting#*=}") "${setting%=*}"; done
source <(sed "s|/proc/self/cgroup|$PWD/groups|" "$0")
build_jobs
"""


@case()
def the_number_of_compilers_follows_the_container():
    def jobs(cpus, *settings):
        command = ["unshare", "--map-root-user", "--mount", "bash", "-euc", JOBS_IN_A_CGROUP, workspace.ROOT / "scripts" / "build.sh", *settings]
        done = run(command, env={"OMP_NUM_THREADS": str(cpus)})  # nproc prints this number
        assert done.returncode == 0 and not done.stderr, done
        return int(done.stdout)

    assert [jobs(cpus, "cpu.max=max 100000", "memory.max=max") for cpus in (1, 16, 192)] == [1, 16, 192]
    assert jobs(192, "cpu.max=150000 100000") == 2 and jobs(192, "pod/app/cpu.max=max 100000", "pod/cpu.max=50000 100000") == 1
    assert jobs(192, f"pod/memory.max={4 << 30}") == 4 and jobs(192, f"memory.high={1 << 20}") == 1
    assert jobs(192, "cpu/pod/cpu.cfs_quota_us=300000", "cpu/pod/cpu.cfs_period_us=100000") == 3
    assert jobs(192, f"memory/memory.limit_in_bytes={5 << 30}") == 5
    assert jobs(16, "cpu/cpu.cfs_quota_us=-1", "cpu/cpu.cfs_period_us=100000", "memory/memory.limit_in_bytes=9223372036854771712") == 16
