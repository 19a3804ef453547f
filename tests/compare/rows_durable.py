"""What replicas cost.

durable.*: writes that are on the disks of two of three replicas before they are acknowledged; a thousand clients, values of 1 KB.

etcd is loaded by its own `etcdctl check perf --load=xl`, which takes a minute; Ringhold about as long, with its snapshots. All
replicas are on this machine, and share its disk: what that takes for an fdatasync is shown beside.

leader.*: the CPU time of a leader beside that of a cache.
"""

import contextlib
import functools
import os
import re
import time

import measure
from processes import Failed, run_load
from rows import Group, Row
from rows_speed import Load, measure_load, open_filled, warm_up
from systems import DURABLE, LEADING, Etcd

CLIENTS = 1_000
VALUE_BYTES = 1_024
LEADER_VALUE_BYTES = 64


def groups():
    rows = []
    for depth, times in ((1, 15), (16, 5)):
        load = Load("set", depth, VALUE_BYTES, ours=True, connections=CLIENTS, times=times)
        what = f"SET on three replicas, depth {depth}, {CLIENTS} clients, values of {VALUE_BYTES} bytes; etcd: its own check"
        rows.append(Row(f"durable.set.d{depth}", what, functools.partial(writes, load=load), functools.partial(warm, load=load)))
    return [Group(tuple(DURABLE), open_started, rows, rounds_max=3), leader_group()]


def leader_group():
    rows = []
    for command, depth in (("set", 16), ("get", 1), ("get", 16)):
        load = Load(command, depth, LEADER_VALUE_BYTES)
        what = f"{command.upper()}, depth {depth}, values of {LEADER_VALUE_BYTES} bytes: a cache, and the leader of three replicas"
        rows.append(Row(f"leader.{command}.d{depth}", what, functools.partial(measure_load, load=load), functools.partial(warm_up, load=load)))
    return Group(tuple(LEADING), functools.partial(open_filled, kinds=LEADING, size=LEADER_VALUE_BYTES, load=load), rows)


@contextlib.contextmanager
def open_started(bench, name):
    with DURABLE[name](bench) as system:
        yield system


def warm(bench, system, load):
    if not isinstance(system, Etcd):
        warm_up(bench, system, load)


def writes(bench, system, load):
    sample = (check_perf if isinstance(system, Etcd) else measure_load)(bench, system, load)
    # What the row is about comes first.
    return {"ops_per_s": sample.pop("ops_per_s"), **sample, "fsync_p50_ms": fsync_ms(system.folder)}


def check_perf(bench, system, load):
    """It may say PASS or FAIL: that is its own opinion of the figure."""
    before = measure.cpu_ns(system.pids)
    command = (*bench.library.program("etcdctl").command, f"--endpoints={system.endpoints}", "check", "perf", "--load=xl")
    said = run_load(("sh", "-c", 'ETCDCTL_API=3 "$@" 2>&1; true', "sh", *command), bench.load_core, os.environ)
    found = re.search(r"(\d+) writes/s", said)
    if not found:
        raise Failed(f"etcdctl says: {said.strip()[-200:]}")
    seconds = 60
    count = int(found.group(1))
    return {"ops_per_s": count, "cpu_us": (measure.cpu_ns(system.pids) - before) / 1000 / (count * seconds)}


def fsync_ms(folder):
    times = []
    with open(folder / "fsync", "wb", buffering=0) as file:
        for _ in range(200):
            file.seek(0)
            file.write(os.urandom(4096))
            started = time.perf_counter()
            os.fdatasync(file.fileno())
            times.append(time.perf_counter() - started)
    return sorted(times)[len(times) // 2] * 1000
