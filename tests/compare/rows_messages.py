"""Streams, messages and clients that wait: what they cost the server. See rows_applications.py."""

import functools
import itertools
import threading
import time

import measure
import wire
from harness.wait import eventually
from processes import Failed
from rows import OURS, Group, Row
from rows_applications import VALUE, opened, send
from rows_durable import fsync_ms
from systems import DIRECT, RingholdCluster, RingholdProxiedShard

SUBSCRIBERS = 100
WAITING = 10_000
WATCHED_SECONDS = 5
BATCH = 100


def groups():
    rows = [
        Row("messages.xadd", "XADD; direct, values of 64 bytes", functools.partial(cpu_of_batches, batch=1)),
        Row("messages.group", "100 XADDs, one XREADGROUP of them, one XACK", functools.partial(cpu_of_batches, batch=BATCH)),
        Row("messages.publish", f"PUBLISH to {SUBSCRIBERS} subscribers", cpu_of_publish),
    ]
    waiting = Row("messages.waiting", f"{WAITING} clients in BLPOP, of a core", share_of_waiting)
    publish_proxied = Row("messages.publish_proxied", f"PUBLISH to {SUBSCRIBERS} subscribers of one proxy; the others: direct", cpu_of_publish)
    waiting_proxied = Row("messages.waiting_proxied", f"{WAITING} clients in BLPOP at a proxy, of a core; the others: direct", share_of_waiting)
    wake = Row("messages.wake", "a push to a waiting client through a proxy, three replicas on one host", time_to_wake)
    systems = (OURS, "valkey", "redis")
    return [
        Group(systems, opened, rows),
        Group(systems, opened, [waiting], rounds_max=1),  # connecting takes half a minute
        Group(systems, open_proxied, [publish_proxied]),
        Group(systems, open_proxied, [waiting_proxied], rounds_max=1),
        Group((OURS,), open_replicated, [wake]),
    ]


def open_proxied(bench, name):
    """nutcracker knows neither SUBSCRIBE nor BLPOP, so the others have no proxy."""
    return (RingholdCluster if name == OURS else DIRECT[name])(bench)


def open_replicated(bench, _name):
    return RingholdProxiedShard(bench)


def cpu_of_batches(bench, system, batch):
    """IDs of one length, so that all replies have one, too."""
    units = (2_000 if bench.quick else 60_000) // batch
    with system.connect() as connection:
        wire.ask(connection, wire.encode("DEL", "stream"))
        wire.ask(connection, wire.encode("XGROUP", "CREATE", "stream", "group", "0", "MKSTREAM"))
        ids = itertools.count(10**9)

        def unit(_number):
            names = [f"{next(ids)}-1" for _ in range(batch)]
            added = [wire.encode("XADD", "stream", "MAXLEN", "~", 10_000, name, "field", VALUE) for name in names]
            if batch == 1:
                return added[0]
            read = wire.encode("XREADGROUP", "GROUP", "group", "consumer", "COUNT", batch, "STREAMS", "stream", ">")
            return b"".join([*added, read, wire.encode("XACK", "stream", "group", *names)])

        entry = len(b"*2\r\n$12\r\n1000000000-1\r\n*2\r\n$5\r\nfield\r\n$64\r\n\r\n") + len(VALUE)
        reply = len(b"$12\r\n1000000000-1\r\n") * batch
        if batch > 1:
            reply += len(b"*1\r\n*2\r\n$6\r\nstream\r\n*100\r\n") + entry * batch + len(b":100\r\n")
        send(connection, unit, reply, max(16, units // 10))
        before = measure.cpu_ns(system.pids)
        send(connection, unit, reply, units)
        return {"cpu_us": (measure.cpu_ns(system.pids) - before) / units / 1000}


def cpu_of_publish(bench, system):
    messages = 480 if bench.quick else 8_000
    listeners = [system.connect() for _ in range(SUBSCRIBERS)]
    size = len(b"*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$64\r\n\r\n") + len(VALUE)
    try:
        for listener in listeners:
            wire.ask(listener, wire.encode("SUBSCRIBE", "news"))
        reader = threading.Thread(target=read_all, args=(listeners, size * messages), daemon=True)
        reader.start()
        with system.connect() as connection:
            before, front_before = measure.cpu_ns(system.pids), measure.cpu_ns(system.front_pids)
            send(connection, lambda _number: wire.encode("PUBLISH", "news", VALUE), len(f":{SUBSCRIBERS}\r\n"), messages)
            reader.join(120)
            if reader.is_alive():
                raise Failed("not all messages have arrived")
            sample = {"cpu_us": (measure.cpu_ns(system.pids) - before) / messages / 1000}
            if system.front_pids:
                sample["front_cpu_us"] = (measure.cpu_ns(system.front_pids) - front_before) / messages / 1000
            return sample
    finally:
        for listener in listeners:
            listener.close()


def read_all(listeners, size):
    left = dict.fromkeys(listeners, size)
    while left:
        for listener in list(left):
            left[listener] -= len(listener.recv(min(left[listener], 65536)))
            if left[listener] <= 0:
                del left[listener]


def share_of_waiting(bench, system):
    clients = [system.connect() for _ in range(WAITING // 10 if bench.quick else WAITING)]
    try:
        for client in clients:
            client.sendall(wire.encode("BLPOP", "queue", 0))
        with system.connect() as connection:
            wait_blocked(connection, len(clients))
        time.sleep(1)
        before = measure.cpu_ns(system.pids)
        time.sleep(WATCHED_SECONDS)
        return {"core_share": (measure.cpu_ns(system.pids) - before) / WATCHED_SECONDS / 1e7}
    finally:
        for client in clients:
            client.close()


def wait_blocked(connection, count):
    def blocked():
        return b"blocked_clients:%d\r\n" % count in wire.ask(connection, wire.encode("INFO", "clients"))

    eventually(blocked, f"{count} clients wait", 60, interval=0.001)


def time_to_wake(bench, system):
    """From before the push is sent until the other client has the element, one push at a time."""
    pushes = 50 if bench.quick else 2_000
    with system.connect() as pusher, system.connect() as waiter:
        times = [wake_once(pusher, waiter) for _ in range(pushes + pushes // 10)]
    times = sorted(times[-pushes:])
    return {"p50_ms": times[pushes // 2] * 1000, "p99_ms": times[pushes * 99 // 100] * 1000, "fsync_p50_ms": fsync_ms(system.folder)}


def wake_once(pusher, waiter):
    push = wire.encode("RPUSH", "queue", VALUE)
    waiter.sendall(wire.encode("BLPOP", "queue", 0))
    wait_blocked(pusher, 1)
    wire.ask(pusher, wire.encode("LLEN", "queue"))  # behind it the leader, too, knows who waits
    started = time.perf_counter()
    pusher.sendall(push)
    popped = waiter.recv(65536)
    seconds = time.perf_counter() - started
    pushed = pusher.recv(65536)
    if (pushed, popped) != (b":1\r\n", wire.encode("queue", VALUE)):
        raise Failed(f"RPUSH says {pushed!r}, BLPOP {popped!r}")
    return seconds
