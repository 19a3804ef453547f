"""Whatever clients make a process hold stays within --buffer-memory, and their neighbours are served meanwhile."""

import base64
import contextlib
import http.client
import json
import re
import resource
import ssl
import threading
import time

from harness import tcp
from harness.case import FULL, SANITIZED, case, expect_limit, note
from harness.cluster import Cluster, keys_of
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError, encode
from harness.wait import eventually

MB = 1 << 20
BUFFERS = (64 if FULL else 16) * MB
# The buffers at their ceiling, as much again that the allocator has not returned yet, and the connections.
GROWTH_MAX = 3 * BUFFERS + 16 * MB
BOTH = {"proxy": lambda cluster: cluster.proxy, "server": lambda cluster: cluster["a"]}
CLOSED = "closed"
TOO_LARGE = "ERR the reply is too large"


def attempt(action):
    try:
        return action()
    except (EOFError, ConnectionError, ssl.SSLError):
        return CLOSED


def ask(connection, *words):
    return attempt(lambda: connection.command(*words))


def is_error(reply, start):
    return isinstance(reply, ReplyError) and str(reply).startswith(start)


def is_refused(reply):
    return reply == CLOSED or is_error(reply, "OOM not enough --buffer-memory")


def bytes_on_their_way(clients):
    ports = {client.socket.getsockname()[1] for client in clients}
    ends = list(tcp.established())
    return sum(end.unsent for end in ends if end.port in ports) + sum(end.unread for end in ends if end.peer_port in ports)


def names(prefix, count, length=1):
    return [f"{prefix}{number:0{length}}" for number in range(count)]


class Neighbour(threading.Thread):
    """Writes, reads, waits and listens on connections of its own until it is stopped."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.client, self.listener = node.connect(), node.connect()
        assert self.listener.command("SUBSCRIBE", "neighbours") == [b"subscribe", b"neighbours", 1]
        self.stopping = threading.Event()
        self.failure = None
        self.rounds = 0

    def run(self):
        try:
            while not self.stopping.wait(0.02):
                value = b"%d" % self.rounds * 4000
                replies = [self.client.command(*words) for words in (
                    ("SET", "neighbour", value), ("GET", "neighbour"), ("BLPOP", "no list", 0.001), ("PUBLISH", "neighbours", "hello"))]
                assert replies == ["OK", value, None, 1], [str(reply)[:200] for reply in replies]
                assert self.listener.reply() == [b"message", b"neighbours", b"hello"]
                self.rounds += 1
        except Exception as error:
            self.failure = error

    def finish(self):
        rounds = self.rounds
        eventually(lambda: self.failure or self.rounds > rounds, "the neighbour is served")
        self.stopping.set()
        self.join(10)
        if self.failure:
            raise self.failure


def cap(node, more):
    """The system refuses it more memory than it has now, and `more`."""
    with open(f"/proc/{node.process.pid}/status") as status:
        limit = int(re.search(r"VmData:\s+(\d+)", status.read())[1]) * 1024 + more
    if not SANITIZED:
        resource.prlimit(node.process.pid, resource.RLIMIT_DATA, (limit, limit))


@contextlib.contextmanager
def capped(pick, shards=1, proxy_buffers=BUFFERS, server_buffers=BUFFERS):
    """Yields the cluster, and a function that connects to the chosen process. Those with BUFFERS must stay within their memory."""
    with Cluster(shards, "--threads", "4", "--buffer-memory", proxy_buffers, dataserver_flags=("--buffer-memory", server_buffers)) as cluster, \
            contextlib.ExitStack() as connections:
        node = pick(cluster)
        neighbour = Neighbour(node)
        watched = [one for one, buffers in ((cluster.proxy, proxy_buffers), (cluster["a"], server_buffers)) if buffers == BUFFERS]
        before = {one: one.rss() for one in watched}
        for one in watched:
            one.reset_peak()
            cap(one, GROWTH_MAX + 2 * BUFFERS)
        neighbour.start()
        yield cluster, lambda *who, **options: connections.enter_context(node.connect(*who, **options))
        neighbour.finish()
        for one in watched:
            growth = one.peak_rss() - before[one]
            note(f"{one.name} grew by {growth / BUFFERS:.1f} times --buffer-memory")
            expect_limit(SANITIZED or growth <= GROWTH_MAX, f"{one.name} grew by {growth // MB} MB")


@case(variants=BOTH, slow=True)
def requests(pick):
    with capped(pick) as (cluster, connect):
        for head in (b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n" % BUFFERS, b"*%d\r\n" % (BUFFERS // 64)):
            announcer = connect()
            announcer.send(head)
            assert is_error(announcer.reply(), "ERR Protocol error"), head
        putter = connect()
        putter.send(b"PUT /key/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % BUFFERS)
        assert putter.line().startswith(b"HTTP/1.1 413")
        # A few large ones, and many small ones, that never end.
        for count, size in ((20, BUFFERS // 4), (100, BUFFERS // 40)):
            unfinished = encode("SET", "k", b"x" * size)[:-2]
            senders = [connect() for _ in range(count)]
            for sender in senders:
                attempt(lambda: sender.send(unfinished))
            eventually(lambda: not bytes_on_their_way(senders), "the server has read what was sent", 30)
            time.sleep(0.3)  # from now on they count as holding it for long
            assert connect().command("SET", "passing", b"y" * (BUFFERS // 32)) == "OK"
            replies = [attempt(lambda: (sender.send(b"\r\n"), sender.reply())[1]) for sender in senders]
            assert all(reply == "OK" or is_refused(reply) for reply in replies) and CLOSED in replies, replies
        assert connect().command("SET", "k", b"x" * (BUFFERS // 4)) == "OK"


@case(variants=BOTH, slow=True)
def transactions_watched_keys_and_waits(pick):
    with capped(pick) as (cluster, connect):
        client, value = connect(), b"x" * (BUFFERS // 16)
        assert client.command("MULTI") == "OK"
        replies = [client.command("SET", "k", value) for _ in range(10)]
        assert replies[0] == "QUEUED" and is_error(replies[-1], "ERR the transaction is too large"), replies
        assert is_error(client.command("EXEC"), "EXECABORT")
        keys = names("{k}", BUFFERS // 2000, 100)
        watch, wait = encode("WATCH", *keys), encode("BLPOP", *keys, 0)
        for _ in range(40):
            watcher = connect()
            reply = attempt(lambda: (watcher.send(watch), watcher.reply())[1])
            assert reply == "OK" or is_refused(reply), reply
        for _ in range(30):
            attempt(lambda: connect().send(wait))
        assert connect().command("BLPOP", "none", 0.01) is None


@case(variants=BOTH, slow=True)
def subscriptions_and_prefixes(pick):
    with capped(pick) as (cluster, connect):
        greedy = connect()
        assert is_refused(greedy.command("SUBSCRIBE", *names("c", BUFFERS // 1024)))
        for number in range(24):
            count = BUFFERS // 16384
            words = (("SUBSCRIBE", *names(f"{number}:", count, 500)), ("PSUBSCRIBE", *names("*?" * 1000 + f"*{number}:", count // 8)),
                     ("CLIENT", "TRACKING", "ON", "BCAST", *(word for name in names(f"{number}:", 100, count * 4) for word in ("PREFIX", name))))[number % 3]
            reply = ask(connect(), *words)
            assert reply == "OK" or isinstance(reply, list) or is_refused(reply), reply


@case(variants=BOTH, slow=True)
def a_message_exists_once(pick):
    with capped(pick) as (cluster, connect):
        subscribers = [connect(receive_buffer=65536) for _ in range(24)]
        for subscriber in subscribers:
            assert subscriber.command("SUBSCRIBE", "news") == [b"subscribe", b"news", 1]
        texts = [b"small", b"x" * (BUFFERS // 4), b"behind it"]
        speaker = connect()
        assert [speaker.command("PUBLISH", "news", text) for text in texts] == [len(subscribers)] * 3
        for subscriber in subscribers:
            assert [subscriber.reply() for _ in texts] == [[b"message", b"news", text] for text in texts]
        # Now none of them reads.
        for number in range(64):
            reply = speaker.command("PUBLISH", "news", b"%d" % number + b"x" * (BUFFERS // 16))
            assert isinstance(reply, int) or is_refused(reply), reply
        assert subscribers[0].closed_within(10)


@case(variants=BOTH, slow=True)
def invalidations_exist_once(pick):
    with capped(pick) as (cluster, connect):
        trackers = [connect(receive_buffer=65536) for _ in range(100)]
        for tracker in trackers:
            tracker.command("HELLO", 3)
            assert tracker.command("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "t") == "OK"
        keys = names("t", BUFFERS // 32768, 1500)
        assert connect().command("MSET", *(word for key in keys for word in (key, 1))) == "OK"
        expected = b">2\r\n$10\r\ninvalidate\r\n" + encode(*keys)
        for tracker in trackers:
            assert tracker.take(len(expected)) == expected


@case(variants=BOTH, slow=True)
def tracked_keys_and_scripts(pick):
    with capped(pick) as (cluster, connect):
        client = connect()
        assert client.command("CLIENT", "TRACKING", "ON") == "OK"
        for key in names("t", 320, BUFFERS // 64):
            assert client.command("GET", key) is None
    if pick is BOTH["proxy"]:
        with capped(pick, server_buffers=8 * BUFFERS) as (cluster, connect):
            client = connect()
            for name in names("return 1 --", 80, BUFFERS // 16):
                assert client.command("EVAL", name, 0) == 1


@case(variants=BOTH, slow=True)
def replies_that_nobody_reads(pick):
    with capped(pick) as (cluster, connect):
        value = b"x" * (BUFFERS // 8)
        assert connect().command("SET", "large", value) == "OK"
        readers = [connect(receive_buffer=4096) for _ in range(12)]
        for reader in readers:
            reader.send(encode("MGET", "large", "large") * 4)
        time.sleep(0.5)
        eventually(lambda: ask(connect(), "MGET", "large", "large") == [value] * 2, "another client gets as large a reply")


@case()
def json_of_long_items_is_made_in_slices():
    # From 4 MB on, an item would come in base64.
    text, binary = "\x01\"é" * min(BUFFERS // 20, MB - 1), b"\xff" * 300_001
    with capped(BOTH["proxy"]) as (cluster, connect):
        assert connect().command("RPUSH", "list", "a", text, binary, "z") == 4
        before = cluster.proxy.peak_rss()
        client = http.client.HTTPSConnection("localhost", cluster.proxy.port, context=cluster.certs.context("client"), timeout=10)
        with contextlib.closing(client):
            client.request("GET", "/key/list")
            assert json.load(client.getresponse()) == ["a", text, {"base64": base64.b64encode(binary).decode()}, "z"]
        expect_limit(SANITIZED or cluster.proxy.peak_rss() - before < BUFFERS, "the JSON text was made in one piece")


@case(slow=True)
def a_shard_with_more_memory_than_its_proxy():
    with capped(BOTH["proxy"], shards=2, server_buffers=32 * BUFFERS) as (cluster, connect):
        owners = cluster.owners()
        huge, pushed, part = keys_of(owners, "a", 3)
        other = keys_of(owners, "b", 1)[0]
        client, direct = connect(), cluster["a"].connect()
        assert direct.command("SETRANGE", huge, 6 * BUFFERS, "x") > 0 and direct.command("RPUSH", pushed, b"x" * BUFFERS) == 1
        assert client.command("SET", part, "small") == "OK"
        # By itself, and behind others in one frame.
        assert is_error(client.command("GET", huge), TOO_LARGE)
        client.send(encode("GET", part) * 2 + encode("GETRANGE", huge, 0, BUFFERS) + encode("GET", part))
        replies = [client.reply() for _ in range(4)]
        assert is_error(replies.pop(2), TOO_LARGE) and replies == [b"small"] * 3, replies
        assert is_error(client.command("BLPOP", pushed, 0), TOO_LARGE)
        assert client.command("LLEN", pushed) == 1
        # Parts that fit, of a whole that does not.
        for key in (part, other):
            assert client.command("SET", key, b"x" * (BUFFERS // 5)) == "OK"
        assert is_error(client.command("MGET", part, part, other, other), TOO_LARGE)
        assert len(client.command("MGET", part, "none")[0]) == BUFFERS // 5
        subscriber = connect()
        assert subscriber.command("SUBSCRIBE", part)[2] == 1
        assert direct.command("PUBLISH", part, b"x" * BUFFERS) == 1
        assert subscriber.closed_within(10)


@case(variants={"cache": lambda *flags: Cluster(2, *flags), "durable": lambda *flags: ReplicatedCluster(1, 2, *flags)}, slow=True)
def a_pop_that_does_not_fit_the_proxy_takes_nothing(start):
    with start("--buffer-memory", "16mb") as cluster, cluster.proxy.connect() as client:
        owners = cluster.owners()
        jobs, other = (keys_of(owners, server, 1)[0] for server in sorted(set(owners)))

        def transaction(*commands):
            return [client.command(*words) for words in (("MULTI",), *commands, ("EXEC",))][-1]

        for _ in range(20):
            client.command("RPUSH", jobs, b"x" * MB)
        for pop in (("LPOP", jobs, 20), ("BLMPOP", 0, 1, jobs, "LEFT", "COUNT", 20), ("LMPOP", 2, other, jobs, "LEFT", "COUNT", 20)):
            assert is_error(client.command(*pop), TOO_LARGE), pop
            assert client.command("LLEN", jobs) == 20, pop
        for first in (jobs, other):
            assert is_error(transaction(("EXISTS", first), ("LPOP", jobs, 20)), "EXECABORT")
            assert client.command("LLEN", jobs) == 20
        # Each reply fits, but not both.
        assert is_error(transaction(("LRANGE", jobs, 0, 6), ("LPOP", jobs, 7)), "EXECABORT")
        assert len(client.command("LPOP", jobs, 7)) == 7
        # The same for pops at two shards.
        for _ in range(7):
            client.command("RPUSH", other, b"x" * MB)
        assert is_error(transaction(("LPOP", jobs, 7), ("LPOP", other, 7)), "EXECABORT")
        assert client.command("LLEN", jobs) + client.command("LLEN", other) == 20
        # A read that fits the proxy is answered, since the transaction deletes its key.
        for counter in (f"{{{jobs}}}count", f"{{{other}}}count"):
            client.command("DEL", jobs)
            for _ in range(9):
                client.command("RPUSH", jobs, b"x" * MB)
            read = transaction(("INCR", counter), ("LRANGE", jobs, 0, -1), ("DEL", jobs))[1]
            assert isinstance(read, list) and len(read) == 9, (counter, str(read)[:200])


@case(slow=True)
def a_proxy_with_more_memory_than_its_shard():
    with capped(BOTH["proxy"], proxy_buffers=32 * BUFFERS) as (cluster, connect):
        client = connect()
        client.send(encode("SET", "k", "before") + encode("SET", "k", b"x" * (6 * BUFFERS)) + encode("GET", "k"))
        replies = [client.reply() for _ in range(3)]
        assert is_error(replies.pop(1), "ERR a command to a shard is too large") and replies == ["OK", b"before"], replies
        assert is_error(client.command("DEL", *["k"] * (BUFFERS // 100)), "ERR no arguments, or too many")
        # On all links at once: they wait for each other.
        value, clients = b"x" * (BUFFERS // 4), [connect() for _ in range(12)]
        for request, expected in ((encode("SET", "k", value), "OK"), (encode("GET", "k"), value)):
            for one in clients:
                one.send(request[:-1])
            for one in clients:
                one.send(request[-1:])
            assert all(one.reply() == expected for one in clients)
        waiters = [connect() for _ in range(12)]
        for waiter in waiters:
            waiter.send_command("BLPOP", *names("{k}", BUFFERS // 4096, 100), 1)
        replies = [waiter.reply() for waiter in waiters]
        assert all(reply is None or is_error(reply, "OOM") for reply in replies) and None in replies and any(replies), replies


@case(slow=True)
def a_stopped_proxy_does_not_keep_the_memory():
    with capped(BOTH["server"], proxy_buffers=32 * BUFFERS) as (cluster, connect):
        speaker = connect()
        subscriber = cluster.proxy.connect()
        assert subscriber.command("SUBSCRIBE", "news")[2] == 1
        cluster.proxy.pause()
        for number in range(40):
            assert isinstance(speaker.command("PUBLISH", "news", b"%d" % number + b"x" * (BUFFERS // 8)), int)
        cluster["a"].wait_log("closing the link: it has made no progress")
        cluster.proxy.resume()


@case(slow=True)
def a_value_of_16_mb_needs_32_mb_of_buffers():
    value = b"x" * (16 * MB - 1024)
    with ReplicatedCluster(2, flags=("--buffer-memory", "32mb")) as cluster:
        for node in (cluster.proxy, cluster["a1"], cluster["a2"]):
            with node.connect() as client:
                assert client.command("SET", "k", value) == "OK", node.name
                assert client.command("GET", "k") == value, node.name


# These end the process or the connection, hold up others as they are meant to, or have no reply.
LEFT_OUT = re.compile(rb"shutdown|quit|monitor|debug\|sleep|client\|(pause|reply)")


def rows_of_the_process(client):
    """The words of each command that names no key and is not about messages, from the process's own table."""
    rows = [row for top in client.command("COMMAND") for row in (top[9] or [top])]
    return [row[0].split(b"|") for row in rows if not row[8] and "write" not in row[2] and "@pubsub" not in row[6] and not LEFT_OUT.fullmatch(row[0])]


@case(timeout=90, variants=BOTH)
def what_a_process_answers_itself(pick):
    with capped(pick) as (cluster, connect):
        client = connect("admin")
        rows = rows_of_the_process(client)
        assert len(rows) > 80 and [b"command", b"docs"] in rows
        count = BUFFERS // 1024
        repeated = b"$6\r\nclient\r\n" * count
        for words in rows:
            head = b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
            for request in (b"*%d\r\n" % (len(words) + count) + head + repeated, encode(*words, b"x" * (BUFFERS // 16))):
                client.send(request)
                client.reply()
            assert client.command("RESET") == "RESET", words
        for name in ("DOCS", "INFO"):
            assert is_error(client.command("COMMAND", name, *["client"] * count), TOO_LARGE)
            assert len(client.command("COMMAND", name, *["get"] * 100)) in (100, 200)
        # Each of these is small enough, but not all together.
        client.send(encode("MULTI") + encode("COMMAND", "DOCS", *["client"] * 200) * 500 + encode("EXEC"))
        assert client.closed_within(20)
        named = [connect() for _ in range(60)]
        for one in named:
            assert one.command("CLIENT", "SETNAME", "n" * 4096) == "OK"
        for one in named:
            one.send(encode("CLIENT", "LIST") * 20)
        time.sleep(0.2)
