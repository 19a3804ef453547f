"""The figures that the manual quotes. --manual measures the rows that these tables name, and --pages writes the tables.

Every ratio but a hit ratio is Ringhold's cost divided by the other system's. A table of CPU time also shows requests a second and p99."""

from dataclasses import dataclass

ROUNDS_MIN = 5
REDIS = ("redis",)
BOTH = ("redis", "valkey")
NAMES = {"redis": "Redis", "valkey": "Valkey"}
# Factor and unit for each metric other than CPU time.
UNITS = {"p50_ms": (1, " ms"), "rss_per_key": (1, " B"), "bytes_per_connection": (1 / 1024, " KB")}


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


def loads(row):
    """GET and SET, with and without pipelines. `row` has places for the command and the depth."""
    return tuple(
        Line(command.upper() + (f", pipelines of {depth}" if depth > 1 else ""), row.format(command, depth))
        for command in ("get", "set")
        for depth in (1, 16)
    )


WAITING = (Line("SET; Redis with `WAITAOF`", "replicated.waitaof.d1.s3"), Line("SET, pipelines of 16; Redis with `WAITAOF`", "replicated.waitaof.d16.s3"))

TABLES = {
    "default": Table("cluster/up", loads("synced.{}.d{}.s3"), drawn=True),
    "replicas": Table("cluster/up --replicas 3", (*loads("replicated.{}.d{}.s3"), *WAITING), drawn=True),
    "one shard": Table("cluster/up --replicas 3 --shards 1", loads("replicated.{}.d{}.s1")[2:], drawn=True),
    "caches": Table("cluster/up --cache", (*loads("cluster.{}.d{}.v64"), Line("GET of 100 KB", "cluster.get.d1.v102400")), drawn=True),
    "latency": Table(
        "median latency of one client",
        (
            Line("GET, `cluster/up`", "synced.lone_get.s3", "p50_ms"),
            Line("SET, `cluster/up`", "synced.lone.s3", "p50_ms"),
            Line("SET, `cluster/up --replicas 3`", "replicated.lone.s3", "p50_ms"),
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

# The README's table.
HEADLINES = (
    Line("GET, `cluster/up`", "synced.get.d1.s3"),
    Line("SET, `cluster/up`; both sync every write", "synced.set.d1.s3"),
    Line("the same in pipelines of 16", "synced.set.d16.s3"),
    Line("SET, `--replicas 3`; Redis does not wait for its two replicas", "replicated.set.d1.s3"),
    Line("the same; Redis waits too, with `WAITAOF 1 1`", "replicated.waitaof.d1.s3"),
    Line("GET in pipelines of 16, `--cache`", "cluster.get.d16.v64"),
)
WORST = TABLES["mixed"].lines[-1]
