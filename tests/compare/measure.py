"""What processes use, as the kernel counts it."""

import contextlib
import ctypes
import os
import re
import time
from dataclasses import dataclass
from pathlib import Path

from processes import Impossible

_TICK_NS = 1_000_000_000 // os.sysconf("SC_CLK_TCK")
_LIBC = ctypes.CDLL(None)


def cpu_ns(pids):
    """The CPU time of these processes, including threads that have ended and children that they have waited for."""
    return sum(_of_process(pid) + _of_children(pid) for pid in pids)


def _of_process(pid):
    clock = ctypes.c_int()
    if error := _LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, f"process {pid} has no CPU clock: {os.strerror(error)}")
    return time.clock_gettime_ns(clock.value)


def _of_children(pid):
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[13]) + int(fields[14])) * _TICK_NS


def _unused_ns(core):
    """How long this core has been idle, has waited for a disk, or was taken away by the hypervisor."""
    fields = re.search(rf"^cpu{core} (.*)", Path("/proc/stat").read_text(), re.MULTILINE)[1].split()
    return (int(fields[3]) + int(fields[4]) + int(fields[7])) * _TICK_NS


@dataclass
class Usage:
    cpu_ns: int = 0
    front_cpu_ns: int = 0
    core_ns: int = 0  # all that ran on the servers' core, including kernel threads and other systems
    io_calls: int = 0


@contextlib.contextmanager
def usage_of(system):
    """Yields a Usage that is filled in after the block. Work that the block leaves behind counts; work from before it does not."""
    usage, core, pids = Usage(), system.bench.server_core, system.pids
    system.catch_up()
    started, unused, calls = time.monotonic_ns(), _unused_ns(core), io_calls(pids)
    cpu, front_cpu = cpu_ns(pids), cpu_ns(system.front_pids)
    yield usage
    system.catch_up()
    usage.front_cpu_ns, usage.cpu_ns = cpu_ns(system.front_pids) - front_cpu, cpu_ns(pids) - cpu
    elapsed = time.monotonic_ns() - started
    usage.core_ns, usage.io_calls = max(0, elapsed - (_unused_ns(core) - unused)), io_calls(pids) - calls
    available = elapsed * len(set().union(*map(os.sched_getaffinity, pids)))
    # The user and the system time of each process's children are rounded to ticks.
    if not 0 < usage.cpu_ns <= available + 2 * _TICK_NS * len(pids):
        raise Impossible(f"{usage.cpu_ns / 1e6:.1f} ms of CPU time are impossible: its cores had {available / 1e6:.1f} ms")


def io_calls(pids):
    """How often these processes have called read, write and their like, on sockets or files."""
    return sum(int(count) for pid in pids for count in re.findall(r"^sysc[rw]: (\d+)", Path(f"/proc/{pid}/io").read_text(), re.MULTILINE))


def rss_bytes(pids):
    total = 0
    for pid in pids:
        found = re.search(r"^VmRSS:\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)
        total += int(found.group(1)) * 1024
    return total


def tls_library(pid):
    """The version of the OpenSSL that a process runs with, or ''."""
    found = re.search(r"\s(/\S*libcrypto\.so\S*)$", Path(f"/proc/{pid}/maps").read_text(), re.MULTILINE)
    if not found:
        return ""
    version = re.search(rb"OpenSSL \d+\.\d+\.\d+", Path(found.group(1)).read_bytes())
    return version.group(0).decode() if version else ""


def cores():
    """(the servers', the load generator's): two different ones, if there are two."""
    allowed = sorted(os.sched_getaffinity(0))
    return allowed[-1], allowed[0]


def machine():
    info = Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*:\s*(.+)$", info, re.MULTILINE)
    return {
        "cpu": model.group(1) if model else os.uname().machine,
        "cores": os.cpu_count(),
        "kernel": os.uname().release.split("-")[0],
        "load_average": round(os.getloadavg()[0], 2),
    }
