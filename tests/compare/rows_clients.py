"""What users, tenants and client-side caching cost, through a proxy. Each row is to be read beside `clients.get`."""

import functools
import multiprocessing
import time

import measure
import wire
from processes import Failed
from rows import OURS, Group, Row
from rows_applications import VALUE, send
from rows_messages import open_proxied

KEYS = 1000
RATE = 20_000  # of the tenant that floods
RESP3 = ("HELLO", 3)
TRACKING = ("CLIENT", "TRACKING", "ON")


def groups():
    rows = [
        Row("clients.get", "GET through a proxy; the others: direct", functools.partial(cpu_of_get, first=("PING",))),
        Row("clients.user", "by a user with three patterns", functools.partial(cpu_of_get, first=("AUTH", "shop", "secret"))),
        Row("clients.tracked", "with CLIENT TRACKING", functools.partial(cpu_of_get, first=TRACKING)),
        Row("clients.invalidation", "from a write to its invalidation", time_to_invalidate),
    ]
    flooded = Row("clients.tenant", "a tenant's GET, while one on its shard floods", beside_a_flood)
    return [Group((OURS, "valkey"), open_proxied, rows), Group((OURS,), open_proxied, [flooded])]


def prepare(connection, *commands):
    for words in commands:
        if (reply := wire.ask(connection, wire.encode(*words))).startswith(b"-"):
            raise Failed(f"{words[0]} says {reply!r}")


def cpu_of_get(bench, system, first):
    units = 4_000 if bench.quick else 400_000
    with wire.connect(system.port, bench.certs.context("admin")) as admin:
        prepare(admin, ("ACL", "SETUSER", "shop", "on", ">secret", "+@all", "~cart:*", "~price:*", "~shop:*"))
        wire.fill(admin, (wire.encode("SET", f"shop:{number}", VALUE) for number in range(KEYS)))
    reads = [wire.encode("GET", f"shop:{number}") for number in range(KEYS)]
    with system.connect() as connection:
        prepare(connection, RESP3, first)
        before = measure.cpu_ns(system.pids)
        send(connection, lambda number: reads[number % KEYS], len(b"$64\r\n\r\n") + len(VALUE), units)
        return {"cpu_us": (measure.cpu_ns(system.pids) - before) / units / 1000}


def time_to_invalidate(bench, system):
    times = []
    with system.connect() as writer, system.connect() as cache:
        prepare(cache, RESP3, TRACKING)
        for _ in range(50 if bench.quick else 2_000):
            prepare(cache, ("GET", "cached"))
            started = time.perf_counter()
            writer.sendall(wire.encode("SET", "cached", VALUE))
            message = cache.recv(65536)
            times.append(time.perf_counter() - started)
            if b"invalidate" not in message or writer.recv(65536) != b"+OK\r\n":
                raise Failed(f"the cache got {message!r}")
    times.sort()
    return {"p99_ms": times[len(times) * 99 // 100] * 1000, "p50_ms": times[len(times) // 2] * 1000}


def flood(system, has_begun):
    """Sends the commands of ten seconds as fast as they are taken."""
    with system.connect() as connection:
        prepare(connection, ("AUTH", "flooder", "secret"))
        has_begun.set()
        send(connection, lambda number: wire.encode("SET", number % KEYS, VALUE), len(b"+OK\r\n"), 10 * RATE)


def paced_p99_ms(connection, count):
    times = []
    for _ in range(count):
        time.sleep(0.001)
        started = time.perf_counter()
        prepare(connection, ("GET", "k"))
        times.append(time.perf_counter() - started)
    return sorted(times)[count * 99 // 100] * 1000


def beside_a_flood(bench, system):
    count = 100 if bench.quick else 4_000
    with wire.connect(system.port, bench.certs.context("admin")) as admin:
        # Three shards get them in turn.
        for name in ("quiet", "second", "third", "flooder"):
            prepare(admin, ("ACL", "TENANT", name, f"rate={RATE}"), ("ACL", "SETUSER", name, "on", ">secret", f"tenant={name}", "~*", "+@all"))
    forks = multiprocessing.get_context("fork")
    has_begun = forks.Event()
    flooder = forks.Process(target=flood, args=(system, has_begun))
    with system.connect() as connection:
        prepare(connection, ("AUTH", "quiet", "secret"), ("SET", "k", VALUE))
        quiet = paced_p99_ms(connection, count)
        flooder.start()
        try:
            beside = has_begun.wait(10) and paced_p99_ms(connection, count)
            if not beside or not flooder.is_alive():
                raise Failed("the flood has not lasted")
        finally:
            flooder.kill()
            flooder.join()
    return {"p99_ms": beside, "quiet_p99_ms": quiet}
