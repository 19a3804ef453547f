"""What a row is: one question, put to several systems in turn."""

from dataclasses import dataclass, field

OURS = "ringhold"
BEFORE = "ringhold-before"  # another build of it


@dataclass(frozen=True)
class Metric:
    title: str
    digits: int
    lower_is_better: bool = True


METRICS = {
    "p50_growth": Metric("p50 ÷ p50 of one client", 2),
    "p50_ratio": Metric("p50 ÷ p50 of the other", 2),
    "cpu_ratio": Metric("CPU ÷ CPU of the other", 2),
    "rss_ratio": Metric("resident ÷ resident of the other", 2),
    "lone_p50_ms": Metric("p50 ms of one client", 3),
    "idle_growth": Metric("CPU ÷ CPU without idle ones", 2),
    "pipelines_per_s": Metric("pipelines/s", 0, lower_is_better=False),
    "whole_ratio": Metric("÷ a whole database", 2, lower_is_better=False),
    "requests_per_s": Metric("requests/s", 0, lower_is_better=False),
    "whole_requests_per_s": Metric("requests/s in a whole database", 0, lower_is_better=False),
    "whole_cpu_us": Metric("CPU µs in a whole database", 1),
    "peak_share": Metric("% of the peak in the surge", 0, lower_is_better=False),
    "peak_per_s": Metric("peak/s", 0, lower_is_better=False),
    "errors": Metric("errors", 0),
    "uncertain": Metric("of them, UNCERTAIN", 0),
    "elections": Metric("elections", 0),
    "recovery_s": Metric("s to catch up", 1),
    "paced_p99_ms": Metric("p99 ms", 3),
    "lag_ms": Metric("lag ms", 1),
    "cpu_us": Metric("CPU µs/op", 2),
    "steady_cpu_us": Metric("without compaction", 2),
    "front_cpu_us": Metric("of it, proxies", 2),
    "core_us": Metric("whole core µs/op", 2),
    "commits": Metric("commits/pipeline", 1),
    "syncs_per_s": Metric("syncs/s of a replica", 0),
    "compactions": Metric("compactions", 0),
    "io_calls": Metric("reads+writes/op", 2),
    "quiet_io_calls": Metric("reads+writes/op without", 2),
    "core_share": Metric("% of a core", 2),
    "ops_per_s": Metric("ops/s", 0, lower_is_better=False),
    "p50_ms": Metric("p50 ms", 3),
    "p50_after_ms": Metric("p50 ms afterwards", 3),
    "p99_ms": Metric("p99 ms", 3),
    "request_commits": Metric("commits/request", 2),
    "load_share": Metric("load generator, % busy", 0),
    "quiet_p99_ms": Metric("p99 ms without", 3),
    "longest_ms": Metric("longest ms", 1),
    "longest_reply_ms": Metric("longest reply ms", 1),
    "quiet_longest_reply_ms": Metric("longest reply ms without", 1),
    "share_left": Metric("% of the throughput without", 0, lower_is_better=False),
    "archive_age_s": Metric("most s not archived", 1),
    "fsync_p50_ms": Metric("fdatasync p50 ms", 3),
    "bytes_per_key": Metric("bytes/key (own count)", 1),
    "rss_per_key": Metric("bytes/key (resident)", 1),
    "hit_share": Metric("% hits", 2, lower_is_better=False),
    "exact_hit_share": Metric("% hits of an exact LRU", 2, lower_is_better=False),
    "keys_held": Metric("keys held", 0, lower_is_better=False),
    "bytes_per_connection": Metric("bytes/connection", 0),
    "handshakes_per_cpu_s": Metric("handshakes per CPU s", 0, lower_is_better=False),
    "resumed_share": Metric("resumed", 2, lower_is_better=False),
    "seconds": Metric("s", 2),
    "cpu_s": Metric("CPU s", 2),
    "file_mb": Metric("file MB", 1),
    "peak_mb": Metric("peak MB of ringhold-transfer", 0),
}


@dataclass
class Row:
    """`measure(bench, target)` gives {metric: value}; the first metric is the one that the row is about. `warm_up`, if there is one,
    is called once per system before the first round.

    `measure` may be a generator that returns its figures. At each `yield`, the other systems get a turn."""

    name: str
    what: str
    measure: object
    warm_up: object = None
    without: tuple = ()  # systems of its group that it leaves out


@dataclass
class Group:
    """Rows whose servers live as long as the group: `open(bench, system)` is a context manager whose target the rows measure."""

    systems: tuple
    open: object
    rows: list = field(default_factory=list)
    rounds_max: int = 1_000
