"""tests/compare counts all the CPU time of a system, and refuses figures that cannot be true."""

import contextlib
import itertools
import subprocess
import sys
from types import SimpleNamespace
from unittest.mock import patch

from harness import workspace
from harness.case import case

sys.path.append(str(workspace.ROOT / "tests" / "compare"))

import measure  # noqa: E402
import results  # noqa: E402
import rows_speed  # noqa: E402
import systems  # noqa: E402
import targets  # noqa: E402
import turns  # noqa: E402
from processes import Failed, Impossible  # noqa: E402

# For each line of its input, a thread or a child uses 100 ms of CPU time and ends.
WORKER = """
import multiprocessing, os, sys, threading, time

def work():
    while time.thread_time() < 0.1:
        pass

print(flush=True)
for line in sys.stdin:
    worker = (threading.Thread if line == "thread\\n" else multiprocessing.get_context("fork").Process)(target=work)
    worker.start()
    worker.join()
    limit = time.monotonic() + 10
    while len(os.listdir("/proc/self/task")) > 1 and time.monotonic() < limit:
        time.sleep(0.001)
    print(flush=True)
"""


@contextlib.contextmanager
def worker():
    """Yields its pid, and a function that makes it work."""
    with subprocess.Popen([sys.executable, "-c", WORKER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:

        def work(kind):
            print(kind, file=process.stdin, flush=True)
            assert process.stdout.readline()

        assert process.stdout.readline()
        yield process.pid, work


def fake_system(pid, catch_up=lambda: None):
    return SimpleNamespace(pids=[pid], front_pids=[], catch_up=catch_up, bench=SimpleNamespace(server_core=measure.cores()[0]))


@contextlib.contextmanager
def refused(what):
    try:
        yield
    except Impossible:
        return
    raise AssertionError(f"{what} was accepted")


@case(variants={"thread": "thread", "child": "child"})
def cpu_time_outlives(kind):
    with worker() as (pid, work):
        before = measure.cpu_ns([pid])
        work(kind)
        used_ms = (measure.cpu_ns([pid]) - before) / 1e6
    assert used_ms >= (100 if kind == "thread" else 80), used_ms  # a child's two times are rounded down to 10 ms


@case()
def deferred_work_counts_for_the_load_that_caused_it():
    with worker() as (pid, work):
        owed = ["thread"] * 3

        def catch_up():
            while owed:
                work(owed.pop())

        with measure.usage_of(fake_system(pid, catch_up)) as usage:
            owed.append("thread")
    assert 100e6 <= usage.cpu_ns < 300e6, usage


@case(variants={"first": 0, "second": 1, "third": 2})
def a_disturbed_baseline_is_not_subtracted(disturbed):
    """Connecting costs 15 ms and a request 1 µs, half of each at the proxy. One baseline run takes 30 ms more."""
    bench = SimpleNamespace(replays=False, quick=True, connections=10, counts=SimpleNamespace(requests={16: 32_000}))
    baselines = itertools.count()

    def run(_bench, _system, _load, requests):
        is_disturbed = requests < 32_000 and next(baselines) == disturbed
        cpu_ns = 15_000_000 + requests * 1000 + is_disturbed * 30_000_000
        return cpu_ns, cpu_ns // 2, {}

    with patch("rows_speed.run", run):
        sample = rows_speed.measure_load(bench, SimpleNamespace(front_pids=[1]), rows_speed.Load("set", depth=16, size=64))
    assert sample == {"cpu_us": 1, "front_cpu_us": 0.5}, sample


@case()
def a_turn_waits_for_replicas_and_compactions():
    done = {"master_repl_offset": "7"}
    for busy in ({"master_repl_offset": "6"}, {**done, "aof_rewrite_in_progress": "1"}, {**done, "rdb_bgsave_in_progress": "1"}):
        infos = {1: [done], 2: [busy, busy, done]}
        system = SimpleNamespace(ports_of_shards=[list(infos)], kept_connection=infos.get)
        with patch("wire.info", lambda replies: replies.pop(0)):
            systems.System.catch_up(system)
        assert not infos[2], busy


@case()
def a_round_weighs_its_turns_by_their_requests():
    """A slow turn with a compaction serves 2% of the pipelines. So it decides the p99, but not the median."""

    def turn(pipelines, latency_ms, compacted):
        return turns.Turn({"pipelines": pipelines, "timed_pipelines": pipelines, "seconds": 1, "quantiles_ms": [latency_ms] * 10}, 490_000, 50, compacted)

    sample = turns.sample([turn(1, 9, True), turn(49, 1, False)], 2)
    assert sample == {"cpu_us": 9.8, "steady_cpu_us": 5, "ops_per_s": 50, "p50_ms": 1, "p99_ms": 9, "load_share": 50}, sample


@case()
def a_round_fails_unless_every_shard_has_compacted():
    counts = {1: 4, 2: 3, 3: 0}
    system = SimpleNamespace(ports_of_shards=[[1, 2], [3]])
    with patch("turns.compactions", lambda _, port: counts[port]):
        before = turns.next_to_compact(system)
        assert before == {2: 3, 3: 0}, before
        counts[2] += 2
        with contextlib.suppress(Failed):
            turns.compactions_since(system, before)
            raise AssertionError("a shard without a compaction was accepted")
        counts[3] += 1
        assert turns.compactions_since(system, before) == 3


@case(variants={"met": (9, "met"), "missed": (9.1, "MISSED")})
def a_target_is_judged_by_the_median_ratio(expected):
    ours, verdict = expected
    samples = {"ringhold": [{"cpu_us": cost} for cost in (1, ours, 50)], "redis": [{"cpu_us": 10}] * 3}
    report = targets.report({"rows": [results.row_document("choice.single.set.d16", "", samples)]})
    assert report.count("\n") == 1 and report.endswith(f"target 0.90  {verdict}"), report


@case()
def an_impossible_round_is_an_error():
    samples = results.Results()
    samples.begin(SimpleNamespace(name="row", what=""))
    samples.add("row", "redis", {"cpu_us": 1, "commits": 0})
    for sample in ({"cpu_us": -9}, {"cpu_us": 0}, {"ops_per_s": float("inf")}, {"commits": -1}):
        with refused(sample):
            samples.add("row", "redis", sample)
    with worker() as (pid, _):
        for step_ns in (-1, 0, 10**15):
            clock = SimpleNamespace(ns=0)
            with refused(f"{step_ns} ns"), patch("measure.cpu_ns", lambda _: clock.ns), measure.usage_of(fake_system(pid)):
                clock.ns += step_ns
