"""A cache whose wall clock is wrong for a while, and one that runs for months."""

import time

from harness.case import case
from harness.clocks import Clocks
from harness.cluster import dataserver
from harness.keyspace import ask, send
from harness.wait import eventually

DAY = 86400
YEAR = 365 * DAY


def cache(*flags):
    clocks = Clocks("alone")
    server = dataserver("alone", *(flags or ("--backup", "dump.rh")), shard=False, env=clocks.env()["alone"])
    server.start()
    return server, lambda seconds: clocks.shift("alone", seconds)


def take_locks(server, name):
    send(server, ("SET", name, 1, "EX", 100), ("HSET", "fields", name, 1), ("HEXPIRE", "fields", 100, "FIELDS", 1, name))


def expect_locks(server, *names):
    for name in names:
        key, [field] = send(server, ("TTL", name), ("HTTL", "fields", "FIELDS", 1, name))
        assert 50 < key <= 100 and 50 < field <= 100, (name, key, field)


def wait_for_the_right_time(server, seconds=5):
    eventually(lambda: abs(int(ask(server, "TIME")[0]) - time.time()) < 60, "the cache follows its clock", seconds, 0.05)


@case()
def clock_is_ahead_for_a_moment():
    server, shift = cache()
    date = int(time.time()) + 2 * YEAR
    send(server, ("SET", "dated", 1, "EXAT", date), ("XADD", "jobs", "1-1", "a", 1), ("XGROUP", "CREATE", "jobs", "g", 0))
    shift(YEAR)
    take_locks(server, "during")
    send(server, ("XREADGROUP", "GROUP", "g", "worker", "STREAMS", "jobs", ">"))
    shift(0)
    take_locks(server, "after")
    wait_for_the_right_time(server)
    for _ in range(2):
        expect_locks(server, "during", "after")
        assert ask(server, "EXPIRETIME", "dated") == date and ask(server, "OBJECT", "IDLETIME", "during") < 50
        eventually(lambda: 0 < ask(server, "XPENDING", "jobs", "g", "-", "+", 1)[0][2] < 50_000, "the job gets older")
        server.stop()
        server.start()
    server.stop()


@case()
def keys_that_are_used_during_a_jump_keep_their_dates():
    server, shift = cache()
    date = int(time.time()) + 2 * DAY
    send(server, *(("SET", key, 1, "EXAT", date) for key in ("read", "counted", "renewed")))
    send(server, ("HSET", "fields", "old", 1), ("HEXPIREAT", "fields", date, "FIELDS", 1, "old"))
    shift(DAY)
    send(server, ("GET", "read"), ("INCR", "counted"))
    take_locks(server, "renewed")
    shift(0)
    wait_for_the_right_time(server)
    dates = send(server, ("EXPIRETIME", "read"), ("EXPIRETIME", "counted"), ("HEXPIRETIME", "fields", "FIELDS", 1, "old"))
    assert dates == [date, date, [date]], (date, dates)
    expect_locks(server, "renewed")
    server.stop()


@case(slow=True, variants={"running": False, "at_the_start": True})
def clock_that_was_followed_back_is_corrected(restarts):
    server, shift = cache()
    shift(DAY)
    take_locks(server, "before")
    server.stop()
    shift(0 if restarts else DAY)
    server.start()
    shift(0)
    wait_for_the_right_time(server, 20)
    take_locks(server, "during")
    send(server, ("SET", "latest", 1, "PXAT", 2**63 - 1))
    shift(DAY)
    expect_locks(server, "before", "during")
    eventually(lambda: abs(int(ask(server, "TIME")[0]) - time.time() - DAY) < 60, "the cache follows its clock")
    expect_locks(server, "before", "during")
    assert ask(server, "PEXPIRETIME", "latest") == 2**63 - 1 and ask(server, "OBJECT", "IDLETIME", "before") < 50
    server.stop()


@case(variants={"running": False, "at_the_start": True})
def clock_is_behind_for_a_moment(restarts):
    server, shift = cache()
    shift(2 * DAY)  # so that the certificates stay valid
    take_locks(server, "before")
    if restarts:
        server.stop()
    shift(DAY)
    if restarts:
        server.start()
    take_locks(server, "during")
    assert "ahead of the clock" in server.ringhold("status", "--check").stdout
    shift(2 * DAY)
    expect_locks(server, "before", "during")
    assert server.ringhold("status", "--check").returncode == 0
    server.stop()


@case(slow=True, variants={"waiting": False, "restarted": True})
def backup_was_written_by_a_wrong_clock(restarts):
    server, shift = cache()
    shift(YEAR)
    take_locks(server, "during")
    server.stop()
    shift(0)
    server.start()
    take_locks(server, "after")
    expect_locks(server, "during", "after")
    if restarts:
        server.stop()
        server.start()
    wait_for_the_right_time(server, 5 if restarts else 20)
    expect_locks(server, "during", "after")
    server.stop()


@case(variants={"cache": (), "durable": ("--data-dir", "data")})
def idle_times_pass_fifty_days(flags):
    server, shift = cache(*flags)
    eventually(lambda: send(server, ("SET", "old", 1)), "it serves")
    shift(50 * DAY)
    send(server, ("SET", "new", 1))
    for _ in range(2):
        old, new = eventually(lambda: send(server, ("OBJECT", "IDLETIME", "old"), ("OBJECT", "IDLETIME", "new")), "it serves")
        assert abs(old - 50 * DAY) < 200 and new < 50, (old, new)
        server.stop()
        server.start()
    server.stop()
