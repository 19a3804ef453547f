"""Streams and their consumer groups, as workers use them: each entry is new to one consumer, whatever becomes of the servers."""

import threading
import time

import redis

from harness import workspace
from harness.case import case, note
from harness.cluster import Cluster, dataserver, keys_of, standalone
from harness.replicas import SLOWER, ReplicatedCluster
from harness.wait import eventually

SHARDS = "abc"
GROUP = "workers"


def wait_blocked(node, count):
    """Until so many clients of `node` wait for an entry."""
    with node.redis() as client:
        eventually(lambda: client.info("clients")["blocked_clients"] == count, f"{count} clients wait")


class Client(threading.Thread):
    """Does `work` with a connection of its own; an error is its `problem`."""

    def __init__(self, node, stream):
        super().__init__(daemon=True)
        self.client, self.stream = node.redis(socket_timeout=60), stream
        self.problem = None

    def run(self):
        try:
            self.work()
        except (redis.RedisError, AssertionError) as error:
            self.problem = error
        self.client.close()

    def end(self):
        self.join(20 * SLOWER)
        assert not self.is_alive(), f"a {type(self).__name__} of {self.stream} hangs"
        assert self.problem is None, repr(self.problem)


class Writer(Client):
    """Adds numbers until it is stopped, then "end" for each who reads."""

    def __init__(self, node, stream, ends):
        super().__init__(node, stream)
        self.ends, self.written, self.stopping = ends, [], threading.Event()

    def work(self):
        while not self.stopping.wait(0.003):
            self.written.append((self.client.xadd(self.stream, {"n": len(self.written)}), str(len(self.written))))
        for _ in range(self.ends):
            self.client.xadd(self.stream, {"n": "end"})


class Consumer(Client):
    """Takes entries that are new to its group, and acknowledges them."""

    def __init__(self, node, stream, name):
        super().__init__(node, stream)
        self.name, self.taken = name, []

    def work(self):
        while True:
            [[_, [(entry, fields)]]] = self.client.xreadgroup(GROUP, self.name, {self.stream: ">"}, count=1, block=0)
            assert self.client.xack(self.stream, GROUP, entry) == 1, f"{entry} was not pending"
            if fields["n"] == "end":
                return
            self.taken.append((entry, fields["n"]))


class Reader(Client):
    """Reads everything, from the first entry on."""

    def __init__(self, node, stream):
        super().__init__(node, stream)
        self.read = []

    def work(self):
        last = "0"
        while True:
            [[_, entries]] = self.client.xread({self.stream: last}, block=0)
            for last, fields in entries:
                if fields["n"] == "end":
                    return
                self.read.append((last, fields["n"]))


class Traffic:
    """For each stream a writer, a group of two consumers, and one who reads everything."""

    def __init__(self, node, client, streams):
        self.client = client
        for stream in streams:
            assert client.xgroup_create(stream, GROUP, "0", mkstream=True)
        self.consumers = [Consumer(node, stream, name) for stream in streams for name in ("ann", "bob")]
        self.readers = [Reader(node, stream) for stream in streams]
        for thread in self.consumers + self.readers:
            thread.start()
        wait_blocked(node, len(self.consumers + self.readers))
        self.writers = [Writer(node, stream, ends=2) for stream in streams]
        for writer in self.writers:
            writer.start()
        self.wait_flowing()

    def taken(self, stream):
        return [entry for consumer in self.consumers if consumer.stream == stream for entry in consumer.taken]

    def wait_flowing(self):
        """Until all have got further, or one has a problem."""
        least = {writer.stream: len(writer.written) + 50 for writer in self.writers}

        def is_flowing():
            return any(thread.problem for thread in self.writers + self.consumers + self.readers) or all(
                min(len(reader.read), len(self.taken(reader.stream))) > least[reader.stream] for reader in self.readers
            )

        eventually(is_flowing, "everything is read and consumed", 15 * SLOWER)

    def end(self):
        """Each entry was new to one consumer, none is lost or left pending, and who reads the stream has seen all in order."""
        for writer in self.writers:
            writer.stopping.set()
        for thread in self.writers + self.consumers + self.readers:
            thread.end()
        for writer, reader in zip(self.writers, self.readers):
            assert sorted(self.taken(writer.stream), key=lambda entry: int(entry[1])) == writer.written
            assert reader.read == writer.written
            assert self.client.xpending(writer.stream, GROUP)["pending"] == 0
            assert self.client.xlen(writer.stream) == len(writer.written) + writer.ends
        note(f"{sum(len(writer.written) for writer in self.writers)} entries")


@case(timeout=90)
def nobody_notices_failovers():
    """Whichever leader is killed."""
    with ReplicatedCluster(3, 3) as cluster, cluster.proxy.redis() as client:
        owners = [leader[0] for leader in cluster.owners()]
        traffic = Traffic(cluster.proxy, client, [keys_of(owners, shard, 1, "stream")[0] for shard in SHARDS])
        for shard in SHARDS:
            leader = cluster.leader(shard)
            leader.kill()
            traffic.wait_flowing()
            leader.start()
        traffic.end()


MOVING = {"caches": lambda: Cluster(2, spare=1), "logs": lambda: ReplicatedCluster(1, 2, spare_shards=1)}


@case(timeout=90, variants=MOVING)
def nobody_notices_moves(make):
    """Shards come and go while streams are written and read."""
    with make() as cluster, cluster.proxy.redis() as client:
        names = list(cluster.servers)
        traffic = Traffic(cluster.proxy, client, [f"stream:{number}" for number in range(6)])
        for listed in (names, names[1:], names[:1]):
            cluster.write(cluster.entries(*listed))
            cluster.wait_shards({name[0] for name in listed})
            traffic.wait_flowing()
        traffic.end()


@case(timeout=90)
def nothing_is_left_when_time_is_over():
    """Consumers that wait for milliseconds only: what comes at that moment is given to one of them, or to nobody; in failovers, too."""
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.redis() as client:
        client.xgroup_create("stream", GROUP, "0", mkstream=True)
        writing, taken, nothing = threading.Event(), [], []
        writing.set()

        def consume(milliseconds):
            with cluster.proxy.redis(socket_timeout=60) as consumer:
                while writing.is_set():
                    answer = consumer.xreadgroup(GROUP, milliseconds, {"stream": ">"}, count=1, block=milliseconds)
                    for _, [(entry, _)] in answer:
                        taken.append(entry)
                        consumer.xack("stream", GROUP, entry)
                    if not answer:
                        nothing.append(milliseconds)

        consumers = [threading.Thread(target=consume, args=(milliseconds,), daemon=True) for milliseconds in (1, 3, 10, 30)]
        for consumer in consumers:
            consumer.start()
        written = []
        for _ in range(3):
            leader = cluster.leader()
            leader.kill()
            for number in range(300):
                written.append(client.xadd("stream", {"n": number}))
                time.sleep(number % 7 / 1000)
            leader.start()
        writing.clear()
        for consumer in consumers:
            consumer.join(15 * SLOWER)
            assert not consumer.is_alive()
        assert client.xpending("stream", GROUP)["pending"] == 0
        left = client.xreadgroup(GROUP, "last", {"stream": ">"})
        assert sorted(taken + [entry for _, entries in left for entry, _ in entries]) == sorted(written)
        assert len(nothing) > 100, "they hardly ever waited in vain"
        note(f"{len(taken)} taken, {len(nothing)} times nothing")


@case(timeout=90)
def new_entries_are_not_missed_in_failovers():
    """Who waits for what comes after now ($) gets the first entry that comes, though its leader has died meanwhile."""
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.redis() as client:
        client.xadd("stream", {"n": "old"})
        readers = [cluster.proxy.connect(timeout=20 * SLOWER) for _ in range(30)]
        for turn in range(3):
            for reader in readers:
                reader.send_command("XREAD", "BLOCK", 0, "STREAMS", "stream", "$")
            wait_blocked(cluster.proxy, len(readers))
            leader = cluster.leader()
            leader.kill()
            first = client.xadd("stream", {"n": turn})
            client.xadd("stream", {"n": "later"})
            for reader in readers:
                [[stream, entries]] = reader.reply()
                assert (stream, entries[0]) == (b"stream", [first.encode(), [b"n", b"%d" % turn]]), entries
            leader.start()
            cluster.wait_whole()
        for reader in readers:
            reader.close()


@case(timeout=60, slow=True)
def entries_of_a_dead_consumer():
    """What it had not acknowledged goes to another one by XAUTOCLAIM, though the leader has died as well."""
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.redis() as client:
        client.xgroup_create("stream", GROUP, "$", mkstream=True)
        entries = [(client.xadd("stream", {"n": number}), {"n": str(number)}) for number in range(10)]
        with cluster.proxy.redis() as dying:
            assert dying.xreadgroup(GROUP, "ann", {"stream": ">"}, count=6) == [["stream", entries[:6]]]
            assert dying.xack("stream", GROUP, entries[0][0]) == 1
        leader = cluster.leader()
        leader.kill()
        assert client.xreadgroup(GROUP, "bob", {"stream": ">"}) == [["stream", entries[6:]]]
        assert client.xack("stream", GROUP, *(entry for entry, _ in entries[6:])) == 4
        claimed = []

        def claim():
            claimed.extend(client.xautoclaim("stream", GROUP, "bob", min_idle_time=300, count=2)[1])
            return len(claimed) >= 5

        eventually(claim, "what ann has left is idle for long enough")
        assert claimed == entries[1:6]
        pending = client.xpending_range("stream", GROUP, "-", "+", 10)
        assert [(one["message_id"], one["consumer"], one["times_delivered"]) for one in pending] == [
            (entry, "bob", 2) for entry, _ in entries[1:6]
        ]
        assert client.xack("stream", GROUP, *(entry for entry, _ in claimed)) == 5
        assert client.xpending("stream", GROUP)["pending"] == 0
        leader.start()


def fill(client, stream):
    """A stream of which entries were deleted, with a group that has pending entries, and one that has seen nothing."""
    entries = [client.xadd(stream, {"n": number, "": "\r\n"}) for number in range(100)]
    client.xdel(stream, entries[50], entries[-1])
    client.xgroup_create(stream, GROUP, "0")
    client.xgroup_create(stream, "new", "$")
    for consumer, count in (("ann", 10), ("bob", 20)):
        client.xreadgroup(GROUP, consumer, {stream: ">"}, count=count)
    client.xack(stream, GROUP, *entries[5:15])


def everything(client, stream):
    """All that is known of a stream, but for how it is stored."""
    answer = client.execute_command("XINFO", "STREAM", stream, "FULL", "COUNT", 0)
    return {name: value for name, value in zip(answer[::2], answer[1::2]) if not name.startswith("radix-tree")}


def goes_on(client, stream):
    """The group's next entries are those after the last delivered one, and a new entry comes after the deleted last one."""
    [[_, [(entry, fields)]]] = client.xreadgroup(GROUP, "ann", {stream: ">"}, count=1)
    return fields["n"] == "30" and client.xack(stream, GROUP, entry) == 1 and client.xadd(stream, {"n": 100}) > entry


@case(timeout=60)
def back_from_the_backup():
    """A cache that is started again has its streams, their groups and what is pending."""
    flags = ("--backup", "dump.rh", "--backup-interval", "0")
    server = dataserver("alone", *flags, folder=workspace.new_folder("streams"), shard=False).start()
    with server.redis() as client:
        fill(client, "stream")
        client.xgroup_create("empty", GROUP, "0", mkstream=True)
        before = [everything(client, stream) for stream in ("stream", "empty")]
    assert (before[0]["length"], len(before[0]["groups"])) == (98, 2), before[0]
    server.stop()
    server.start()
    with server.redis() as client:
        assert [everything(client, stream) for stream in ("stream", "empty")] == before
        assert goes_on(client, "stream")
    server.stop()


@case(timeout=90, variants=MOVING)
def they_move_with_their_slots(make):
    """To other shards and back, with their groups and what is pending; who waits for an entry gets it from where it is added."""
    with make() as cluster, cluster.proxy.redis() as client:
        names = list(cluster.servers)
        streams = [f"stream:{number}" for number in range(20)]
        for stream in streams:
            fill(client, stream)
        before = {stream: everything(client, stream) for stream in streams}
        waiting = {stream: cluster.proxy.connect(timeout=20 * SLOWER) for stream in streams}
        for stream, reader in waiting.items():
            reader.send_command("XREAD", "BLOCK", 0, "STREAMS", stream, "$")
        wait_blocked(cluster.proxy, len(streams))
        for listed in (names[1:], names[:1]):
            cluster.write(cluster.entries(*listed))
            cluster.wait_shards({name[0] for name in listed})
            for stream in streams:
                assert everything(client, stream) == before[stream]
        for stream, reader in waiting.items():
            assert goes_on(client, stream)
            [[_, [[_, fields]]]] = reader.reply()
            assert fields == [b"n", b"100"], fields
            reader.close()


@case()
def waiting_for_a_stream_that_has_just_expired_is_an_error():
    """The command itself removes the expired stream, while its client is being enqueued."""
    with standalone() as server, server.connect("admin") as admin:
        admin.command("DEBUG", "SET-ACTIVE-EXPIRE", "0")
        admin.command("XGROUP", "CREATE", "stream", GROUP, "$", "MKSTREAM")
        admin.command("PEXPIRE", "stream", "1")
        time.sleep(0.02)
        reply = admin.command("XREADGROUP", "GROUP", GROUP, "ann", "BLOCK", "0", "STREAMS", "stream", ">")
        assert str(reply).startswith("NOGROUP"), reply
        assert admin.command("DBSIZE") == 0


@case(timeout=60, variants={"history": ((">", "0"), [1], [2]), "new": ((">", ">"), [2, 3], [1, 1, 1])}, slow=True)
def stream_that_is_named_twice_counts_each_delivery_once(variant):
    ids, replied, deliveries = variant
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.connect() as client:
        client.command("XGROUP", "CREATE", "stream", GROUP, "$", "MKSTREAM")
        for number in range(len(deliveries)):
            client.command("XADD", "stream", number + 1, "f", "v")
        read = ("XREADGROUP", "GROUP", GROUP, "ann", "COUNT", "1", "BLOCK", "5", "STREAMS", "stream")
        client.command(*read, ">")
        reply = client.command(*read, "stream", *ids)
        assert [entry for _, [[entry, _]] in reply] == [b"%d-0" % number for number in replied], reply
        for _ in range(2):
            pending = client.command("XPENDING", "stream", GROUP, "-", "+", "9")
            assert [count for *_, count in pending] == deliveries, pending
            cluster.leader().kill()


ATTEMPTS = {
    "poll": ("XREADGROUP", "GROUP", GROUP, "poll", "STREAMS", "orders", ">"),
    "wait": ("XREADGROUP", "GROUP", GROUP, "wait", "BLOCK", 1, "STREAMS", "orders", ">"),
    "wait_twice": ("XREADGROUP", "GROUP", GROUP, "wait_twice", "BLOCK", 1, "STREAMS", "refunds", "orders", ">", ">"),
    "script": ("EVAL", "return redis.call('XREADGROUP', 'GROUP', ARGV[1], 'script', 'STREAMS', KEYS[1], '>')", 2, "orders", "refunds", GROUP),
    "claim": ("XCLAIM", "orders", GROUP, "claim", 0, "1-1"),
    "autoclaim": ("XAUTOCLAIM", "orders", GROUP, "autoclaim", 0, "0"),
}


@case(variants={"cache": lambda: Cluster(2), "durable": lambda: ReplicatedCluster(1, 2)})
def a_consumer_that_finds_nothing_is_created(make):
    with make() as cluster, cluster.proxy.connect() as client:
        for stream in ("orders", "refunds"):
            assert client.command("XGROUP", "CREATE", stream, GROUP, "$", "MKSTREAM") == "OK"
        for words in ATTEMPTS.values():
            assert not isinstance(client.command(*words), Exception), words
        for stream, names in (("orders", ATTEMPTS), ("refunds", ["wait_twice"])):
            inactive = {one[1].decode(): one[7] for one in client.command("XINFO", "CONSUMERS", stream, GROUP)}
            assert inactive == dict.fromkeys(names, -1), inactive


@case(variants={"cache": lambda: Cluster(2), "durable": lambda: ReplicatedCluster(1, 2)})
def a_consumer_that_finds_nothing_is_not_idle(make):
    with make() as cluster, cluster.proxy.connect() as client:
        def idle_times():
            return {one[1].decode(): one[5] for one in client.command("XINFO", "CONSUMERS", "orders", GROUP)}

        for stream in ("orders", "refunds"):
            assert client.command("XGROUP", "CREATE", stream, GROUP, "$", "MKSTREAM") == "OK"
        for name in (*ATTEMPTS, "dead"):
            assert client.command("XGROUP", "CREATECONSUMER", "orders", GROUP, name) == 1
        eventually(lambda: idle_times()["dead"] >= 200, "time passes")
        for words in ATTEMPTS.values():
            assert not isinstance(client.command(*words), Exception), words
        idle = idle_times()
        assert [name for name in ATTEMPTS if idle[name] > idle["dead"] - 200] == [], idle
