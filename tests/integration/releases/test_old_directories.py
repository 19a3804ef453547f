"""Data directories that commit 2760d67 wrote and could not open again as they were: tests/golden/directories."""

import contextlib
import subprocess

from harness import workspace
from harness.case import case, expect_limit
from harness.cluster import standalone
from harness.wait import eventually

MB = 1 << 20


@contextlib.contextmanager
def opened(name):
    folder = workspace.new_folder(name)
    archive = workspace.ROOT / "tests" / "golden" / "directories" / f"{name}.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "--file", archive, "--directory", folder], check=True)
    with standalone("--data-dir", "data", folder=folder) as server, server.connect(timeout=60) as connection:
        eventually(lambda: connection.command("GET", "before") == b"1", "the log is applied", 60)
        assert connection.command("SET", "after", 1) == "OK"
        yield server, connection.command


@case(timeout=90, slow=False)
def acknowledged_exec():
    """The leader executed three transactions and aborted one."""
    with opened("acknowledged-exec") as (_, say):
        assert say("GET", "balance") == b"64"


@case(timeout=90, slow=False)
def many_changed_keys():
    with opened("many-changed-keys") as (_, say):
        assert say("DBSIZE") == 2


@case(timeout=90, slow=False)
def too_many_words():
    with opened("too-many-words") as (_, say):
        assert say("GET", "n") == b"1"


@case(timeout=90, slow=False)
def large_exec_reply():
    """Its reply would have 2 GB."""
    with opened("large-exec-reply") as (server, say):
        assert say("GET", "views") == b"1"
        expect_limit(server.peak_rss() < 1024 * MB, server.peak_rss())
