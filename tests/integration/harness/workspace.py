"""Where the tests stand: the checkout, its programs, a temporary folder, free ports."""

import contextlib
import fcntl
import os
import random
import shutil
import socket
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
HARNESS = Path(__file__).resolve().parent
APPLICATIONS = HARNESS.with_name("clients") / "applications"
BIN = Path(os.environ.get("RINGHOLD_TEST_BIN", ROOT / "build" / "bin"))
DATASERVER = BIN / "ringhold-dataserver"
PROXY = BIN / "ringhold-proxy"
CLIENT = BIN / "ringhold"

# Ends what several cases share, before the folder is removed.
SHARED = contextlib.ExitStack()

_folder = None
_random = random.Random(os.getpid())
_given = set()
# How many compilers a case may run at once. See tests/runner/process.py.
CORES = int(os.environ.get("RINGHOLD_TEST_CORES") or len(os.sched_getaffinity(0)))
# Below the range from which the kernel takes the ports of outgoing connections, so that a server can come back to its port. Each
# lane of the runner has a share of its own.
_LANE, _LANES = (int(number) for number in os.environ.get("RINGHOLD_TEST_LANE", "0/1").split("/"))
_PORTS_OF_LANE = 18000 // _LANES
_FIRST_PORT = 12000 + _LANE * _PORTS_OF_LANE


def folder():
    """The temporary folder of this process's cases."""
    global _folder
    if _folder is None:
        _folder = Path(tempfile.mkdtemp(prefix="ringhold-test-"))
    return _folder


def new_folder(name):
    return Path(tempfile.mkdtemp(prefix=name + "-", dir=folder()))


@contextlib.contextmanager
def locked(shared):
    """Files of cases run side by side. Each holds this lock while it checks or fills a folder that they share."""
    shared.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{shared}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def remove():
    SHARED.close()
    if _folder is not None:
        shutil.rmtree(_folder, ignore_errors=True)


def free_port(count=1, step=1):
    """The first of `count` free ports that are `step` apart."""
    for _ in range(1000):
        first = _random.randrange(_FIRST_PORT, _FIRST_PORT + _PORTS_OF_LANE - count * step)
        ports = range(first, first + count * step, step)
        if not _given.intersection(ports) and all(map(_is_free, ports)):
            _given.update(ports)
            return first
    raise RuntimeError("no free port was found")


def _is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True
