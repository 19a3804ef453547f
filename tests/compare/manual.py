"""The figures that the manual quotes. They come from three runs: --programs, --choices and --manual measure the rows that their tables
name, and --pages writes the tables of one run.

Programs are compared by their rates. Every other ratio but a hit ratio is Ringhold's cost divided by the other system's.
A table of CPU time also shows requests a second and p99."""

from dataclasses import dataclass

ROUNDS_MIN = 5
REDIS = ("redis",)
BOTH = ("redis", "valkey")
TWEMPROXY = ("haproxy+nutcracker+redis",)
CLUSTER = ("redis-cluster",)
NAMES = {"redis": "Redis", "valkey": "Valkey", TWEMPROXY[0]: "twemproxy", CLUSTER[0]: "Redis Cluster"}
# Factor and unit for each metric other than CPU time.
UNITS = {"cpu_us": (1, " µs"), "p50_ms": (1, " ms"), "rss_per_key": (1, " B"), "bytes_per_connection": (1 / 1024, " KB")}


@dataclass(frozen=True)
class Line:
    label: str
    row: str
    metric: str = "cpu_us"


@dataclass(frozen=True)
class Table:
    title: str
    lines: tuple
    peers: tuple = REDIS
    drawn: bool = False  # in the chart
    beside: str = ""  # what the chart adds to the title


@dataclass(frozen=True)
class Run:
    option: str  # that measures it
    tables: dict  # by the name that a page gives them
    chart: str = ""


def loads(row):
    """GET and SET, with and without pipelines. `row` has places for the command and the depth."""
    return tuple(
        Line(command.upper() + (f", pipelines of {depth}" if depth > 1 else ""), row.format(command, depth))
        for command in ("get", "set")
        for depth in (1, 16)
    )


TABLES = {
    "default": Table("cluster/up", loads("synced.{}.d{}.s3"), drawn=True),
    "caches": Table("cluster/up --cache", (*loads("cluster.{}.d{}.v64"), Line("GET of 100 KB", "cluster.get.d1.v102400")), drawn=True),
    "latency": Table(
        "median latency of one client",
        (
            Line("GET, `cluster/up`", "synced.lone_get.s3", "p50_ms"),
            Line("SET, `cluster/up`", "synced.lone.s3", "p50_ms"),
        ),
    ),
    "shards": Table("caches behind the proxy", tuple(Line(str(shards), f"mixed.skewed.d1.s{shards}") for shards in (1, 3, 12))),
    "mixed": Table(
        "median time of one client's pipeline of 100",
        (
            Line("GET and SET, durable", "mixed.durable.get_set", "p50_ms"),
            Line("a script and GET, durable", "mixed.durable.script_get", "p50_ms"),
            Line("SET and PUBLISH, caches", "mixed.cache.set_publish.c1", "p50_ms"),
            Line("RPUSH and BLPOP, durable", "mixed.durable.push_wait", "p50_ms"),
        ),
    ),
    "data server": Table("one data server", loads("direct.{}.d{}.v64"), BOTH, drawn=True),
    "memory": Table(
        "resident memory",
        (
            Line("key of 16 bytes, value of 64", "memory.string", "rss_per_key"),
            Line("the same with a time to live", "memory.ttl", "rss_per_key"),
            Line("hash of 8 small fields", "memory.hash", "rss_per_key"),
            Line("idle connection", "idle.direct", "bytes_per_connection"),
        ),
        BOTH,
    ),
    "hits": Table(
        "hit ratio",
        (
            Line("Zipf 0.99 over 200,000 keys", "hits.zipf", "hit_share"),
            Line("a working set in one database, write-once keys in another", "hits.databases", "hit_share"),
            Line("a working set with one `{tag}`, beside write-once keys", "hits.tag", "hit_share"),
        ),
    ),
}

DETAILS = Run("--manual", TABLES, "docs/images/comparison.svg")


def latencies(peers, *lines):
    return Table("median latency of one client", tuple(Line(label, f"choice.{row}", "p50_ms") for label, row in lines), peers)


TRANSACTION = "`MULTI` of GET and SET on one key"
BESIDE_TWEMPROXY = " ÷ three Redis behind twemproxy"
CHOICE_TABLES = {
    "single": Table("cluster/up --single", (*loads("choice.single.{}.d{}"), Line(TRANSACTION, "choice.single.multi")), BOTH, True, " ÷ one Redis"),
    "single latency": latencies(BOTH, ("GET", "single.lone_get"), ("SET", "single.lone_set")),
    "proxied caches": Table("cluster/up --cache", loads("choice.caches.{}.d{}"), TWEMPROXY, True, BESIDE_TWEMPROXY),
    "proxied durable": Table("cluster/up", loads("choice.shards.{}.d{}")[2:], TWEMPROXY, True, BESIDE_TWEMPROXY),
    "proxied transaction": Table("cluster/up", (Line(TRANSACTION, "choice.shards.multi"),), REDIS, True, " ÷ one Redis"),
    "replicated": Table(
        "cluster/up --replicas 3",
        (*loads("choice.replicated.{}.d{}"), Line("SET; Redis with `WAITAOF`", "choice.replicated.waitaof")),
        CLUSTER,
        True,
        " ÷ Redis Cluster",
    ),
    "slow disk": latencies(
        REDIS,
        ("`RPOP` of an empty list", "slow.empty_pop"),
        ("`DEL` of a missing key", "slow.missing_del"),
        ("`SET NX` of a key that exists", "slow.failed_set"),
        ("a script that only reads", "slow.reading_script"),
        ("`WATCH`, GET, and a `MULTI` with a SET", "slow.watch"),
        ("GET beside ten writers", "slow.get_beside_writers"),
        ("GET beside ten writers, `--single`", "slow.single.get_beside_writers"),
    ),
}
CHOICES = Run("--choices", CHOICE_TABLES, "docs/images/choices.svg")

PROGRAM_LABELS = {
    "django": "Django's cache and sessions",
    "rq": "RQ's jobs",
    "sidekiq": "Sidekiq's jobs",
    "bank": "transfers of a bank, by a script",
    "bullmq": "BullMQ's jobs",
    "celery": "Celery's tasks with results",
    "laravel": "Laravel's cache, one client",
    "ioredis": "ioredis with automatic pipelining",
}


def programs(title, storage):
    return Table(title, tuple(Line(label, f"programs.{storage}.{name}", "requests_per_s") for name, label in PROGRAM_LABELS.items()))


# In this run, redis-benchmark loads the plain rows.
BY_BENCHMARK = Table("CPU time of a command, with `redis-benchmark -P 16`", tuple(Line(name.upper(), f"cluster.{name}.d16.v64") for name in ("get", "set")))
PROGRAMS = Run(
    "--programs", {"programs": programs("slow syncs", "durable"), "slow writes": programs("slow writes", "slow_writes"), "benchmark": BY_BENCHMARK}
)
# The programs in the README's table. At most five, and one that Ringhold loses.
HEADLINES = ("django", "sidekiq", "bullmq", "ioredis")
RUNS = {"programs": PROGRAMS, "choices": CHOICES}


def run_of(document):
    return next((run for name, run in RUNS.items() if document["settings"].get(name)), DETAILS)
