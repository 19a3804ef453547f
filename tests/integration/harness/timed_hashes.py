"""Hashes whose fields have deadlines, in each form: to write them to one server and to find them at another."""

from harness.keyspace import send

DATE = 4_102_444_800_000
SIZES = {"small": 4, "table": 600, "in parts": 12_000}


def fill_timed_hashes(server):
    """Every second field has a deadline."""
    for key, size in SIZES.items():
        send(server, ("HSET", key, *(word for i in range(size) for word in (i, f"{i:040}"))))
        send(server, ("HPEXPIREAT", key, DATE, "FIELDS", size // 2, *range(1, size, 2)), ("HPEXPIREAT", key, DATE + 5, "FIELDS", 1, 3))


def timed_hashes(server):
    """Their lengths, values and deadlines."""
    return {
        key: send(server, ("HLEN", key), ("HMGET", key, *range(size)), ("HPEXPIRETIME", key, "FIELDS", size, *range(size))) for key, size in SIZES.items()
    }
