"""Small libraries in C that are preloaded into a server."""

import functools
import os
import subprocess

from harness import workspace


@functools.cache
def library(*sources):
    """Built once for each process. A source that is only a name is one of the harness."""
    built = workspace.new_folder("preload") / "library.so"
    paths = [workspace.HARNESS / source for source in sources]
    command = [os.environ.get("CC", "cc"), "-shared", "-fPIC", "-O1", "-o", built, *paths, "-ldl"]
    subprocess.run(command, check=True, timeout=60, stdin=subprocess.DEVNULL)
    return built


def environment(*sources):
    # The sanitizers' library wants to be the first of all; ours do not mind being called through it.
    sanitizer = ":".join(filter(None, [os.environ.get("ASAN_OPTIONS"), "verify_asan_link_order=0"]))
    return {"LD_PRELOAD": str(library(*sources)), "ASAN_OPTIONS": sanitizer}
