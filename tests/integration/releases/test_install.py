"""scripts/install.sh, asked as scripts ask it: with `set -euo pipefail`; and cmake --install."""

import os
import re
import shutil

from harness import certs as certificates
from harness import workspace
from harness.case import Skip, case
from harness.processes import run

BUILD = workspace.BIN.parent


def ask(command, *arguments):
    if not shutil.which("dpkg-query"):
        raise Skip("only Debian's packages can be asked for")
    script = f"set -euo pipefail; source '{workspace.ROOT}/scripts/install.sh'; {command} \"$@\""
    asked = run(["bash", "-c", script, "bash", *arguments])
    assert asked.returncode == 0, asked
    return asked.stdout.split()


@case()
def regression_packages_that_dpkg_never_heard_of_are_missing():
    # dpkg-query fails over them, which ended the question: nothing was missing, and nothing was installed.
    asked = ask("missing_packages", "bash", "no-such-package-1", "sh=dash", "no-such=no-such-2")
    assert asked == ["no-such-package-1", "no-such-2"], asked


@case(slow=True)
def what_programs_load_is_found():
    packages = ask("runtime_packages", workspace.CLIENT, workspace.PROXY, workspace.DATASERVER)
    assert any(name.startswith("libssl3") for name in packages) and any(name.startswith("libuv1") for name in packages), packages
    assert not [name for name in packages if name.endswith("-dev")], packages
    assert ask("missing_packages", *packages) == []


# What other projects need not have.
OURS_ALONE = ("CLI11", "cereal", "doctest", "fmt", "nlohmann_json")


@case(timeout=240)
def another_project_takes_in_the_library():
    """FetchContent from a repository: the library and OpenSSL, and no program, test or other library of this project."""
    if run(["git", "-c", f"safe.directory={workspace.ROOT}", "-C", workspace.ROOT, "rev-parse", "HEAD"]).returncode != 0:
        raise Skip("this is an archive, no repository")
    folder = workspace.new_folder("other")
    shutil.copy(workspace.ROOT / "client" / "example" / "example.cpp", folder)
    (folder / "CMakeLists.txt").write_text(
        "cmake_minimum_required(VERSION 4.4)\nproject(other LANGUAGES CXX)\ninclude(FetchContent)\n"
        f'FetchContent_Declare(ringhold GIT_REPOSITORY "file://{workspace.ROOT}" GIT_TAG HEAD)\n'
        "FetchContent_MakeAvailable(ringhold)\n"
        "add_executable(example example.cpp)\ntarget_link_libraries(example PRIVATE ringhold::client)\n"
    )
    without = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in OURS_ALONE]
    trust = {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "safe.directory", "GIT_CONFIG_VALUE_0": "*"}
    build = folder / "build"
    for command in (
        ["cmake", "-S", folder, "-B", build, "-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=0", *without],
        ["cmake", "--build", build],
    ):
        result = run(command, 200, env=trust)
        assert result.returncode == 0, result.stdout[-3000:] + result.stderr[-3000:]
    used = {line for file in build.rglob("*.d") for line in file.read_text().split() if line.startswith("/usr/include/")}
    strangers = [path for path in used if re.match(r"/usr/include/(fmt|uv|nlohmann|CLI|lz4|xxhash|cereal|boost)\b", path)]
    assert used and not strangers, strangers
    programs = [path.name for path in build.rglob("*") if path.is_file() and os.access(path, os.X_OK) and path.read_bytes()[:4] == b"\x7fELF"
                and "CMakeFiles" not in path.parts]  # fmt: skip
    assert programs == ["example"], programs
    refused = run([build / "example", "127.0.0.1:1", certificates.good().folder])
    assert refused.returncode == 1 and "127.0.0.1:1: connection refused" in refused.stderr, refused


def cmake_install(prefix, script=BUILD / "cmake_install.cmake"):
    return run(["cmake", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", script], 60)


@case(timeout=120)
def what_is_not_built_is_said_before_anything_is_copied():
    """cluster/up builds the programs alone, and cmake --install wants the library, too."""
    script = BUILD / "cmake_install.cmake"
    library = "libringhold-client.a"
    if library not in script.read_text():
        raise Skip("builds with sanitizers have no library")
    prefix = workspace.new_folder("prefix")
    as_after_cluster_up = workspace.new_folder("script") / "cmake_install.cmake"
    as_after_cluster_up.write_text(script.read_text().replace(library, "not-built.a"))
    refused = cmake_install(prefix, as_after_cluster_up)
    assert refused.returncode != 0 and "not-built.a has not been built" in refused.stderr, refused
    assert f"cmake --build {BUILD}" in refused.stderr and "--component programs" in refused.stderr, refused
    assert not list(prefix.iterdir()), "something was copied all the same"
    assert run(["cmake", "-DCMAKE_INSTALL_COMPONENT=programs", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", as_after_cluster_up]).returncode == 0
    assert (prefix / "bin" / "ringhold").exists()


@case(timeout=120)
def own_keys_outlive_what_was_installed():
    """An installed client finds the certificates that were made with it; uninstalling leaves them, and nothing else."""
    prefix = workspace.new_folder("prefix")
    component = [] if (BUILD / "client" / "library" / "libringhold-client.a").exists() else ["--component", "programs"]
    installed = run(["cmake", "--install", BUILD, "--prefix", prefix, *component], 60)
    assert installed.returncode == 0, installed
    certs = prefix / "etc" / "ringhold" / "certs"
    made = run([prefix / "bin" / "ringhold-make-certs"])
    assert made.returncode == 0 and f"made in {certs}" in made.stdout, made
    usage = run([prefix / "bin" / "ringhold-make-certs", "--help"]).stdout
    assert "usage: ringhold-make-certs" in usage and str(certs) in usage and "certs/make-certs" not in usage, usage
    refused = run([prefix / "bin" / "ringhold", "--addr", "127.0.0.1:1", "PING"], env={"XDG_CONFIG_HOME": "/nonexistent"})
    assert "127.0.0.1:1" in refused.stderr, "it has certificates, and nobody to speak to"
    removed = run([prefix / "share" / "ringhold" / "uninstall"])
    assert removed.returncode == 0, removed
    left = {path.relative_to(prefix) for path in prefix.rglob("*") if not path.is_dir() or path.is_symlink()}
    assert left == {path.relative_to(prefix) for path in certs.iterdir()} and len(left) == 9, left
