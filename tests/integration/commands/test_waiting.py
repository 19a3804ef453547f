"""Commands that wait for an element (BLPOP and its kin), as workers use them."""

import threading
import time

import redis

from harness.case import case, expect_limit, note
from harness.cluster import Cluster, keys_of, standalone
from harness.replicas import SLOWER, ReplicatedCluster
from harness.resp import ReplyError
from harness.wait import eventually

SHARDS = "abc"
PLACES = {"dataserver": standalone, "proxy": lambda: Cluster(3)}


def door(place):
    return getattr(place, "proxy", place)


def wait_blocked(node, count):
    """Until so many clients of `node` wait for an element."""
    with node.redis() as client:
        eventually(lambda: client.info("clients")["blocked_clients"] == count, f"{count} clients wait")


class Worker(threading.Thread):
    """Takes numbers out of a queue of its own until it gets "end". Who pushes them and who pops them may get no error."""

    def __init__(self, node, key, kind):
        super().__init__(daemon=True)
        self.client = node.redis(socket_timeout=60)
        self.key = key
        self.push, self.take = getattr(self, f"push_to_{kind}"), getattr(self, f"take_from_{kind}")
        self.pushed, self.taken = 0, []
        self.problem = None

    def run(self):
        try:
            while (element := self.take()) != "end":
                self.taken.append(int(element))
        except (redis.RedisError, TypeError, ValueError) as error:
            self.problem = error

    def push_next(self, client):
        self.push(client, self.pushed, self.pushed)
        self.pushed += 1

    def end(self, client):
        self.push(client, "end", self.pushed)

    def push_to_list(self, client, element, _):
        client.rpush(self.key, element)

    def take_from_list(self):
        return self.client.blpop(self.key)[1]

    def push_to_moving_list(self, client, element, _):
        client.lpush(self.key, element)

    def take_from_moving_list(self):
        return self.client.brpoplpush(self.key, f"{{{self.key}}}:taken")

    def push_to_sorted_set(self, client, element, score):
        client.zadd(self.key, {element: score})

    def take_from_sorted_set(self):
        return self.client.bzpopmin(self.key)[1]


@case(timeout=90)
def workers_do_not_notice_failovers():
    """Each number that was pushed is taken once, in its order, whichever leader is killed."""
    with ReplicatedCluster(3, 3) as cluster, cluster.proxy.redis() as client:
        owners = [leader[0] for leader in cluster.owners()]
        kinds = ("list", "moving_list", "sorted_set")
        workers = [Worker(cluster.proxy, key, kind) for shard in SHARDS for key, kind in zip(keys_of(owners, shard, 3), kinds)]
        for worker in workers:
            worker.start()
        wait_blocked(cluster.proxy, len(workers))

        def push_all():
            for worker in workers:
                worker.push_next(client)
            return all(worker.problem is None for worker in workers)

        for shard in SHARDS:
            leader = cluster.leader(shard)
            leader.kill()
            assert all(push_all() for _ in range(50))
            eventually(lambda: all(len(worker.taken) == worker.pushed for worker in workers), "all is taken", 15 * SLOWER)
            leader.start()
        for worker in workers:
            worker.end(client)
            worker.join(15 * SLOWER)
            assert worker.problem is None and worker.taken == list(range(worker.pushed)), (worker.key, worker.problem, worker.taken)
        note(f"{sum(worker.pushed for worker in workers)} numbers")


@case(timeout=90)
def nothing_is_lost_when_time_is_over():
    """Workers that wait for milliseconds only: what comes at that moment is taken by one of them, or stays; in failovers, too."""
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.redis() as client:
        pushing, taken, nothing = threading.Event(), [], []
        pushing.set()

        def work(milliseconds):
            with cluster.proxy.redis(socket_timeout=60) as worker:
                while pushing.is_set():
                    element = worker.blpop("list", milliseconds / 1000)
                    (taken if element else nothing).append(element)

        workers = [threading.Thread(target=work, args=(milliseconds,), daemon=True) for milliseconds in (1, 3, 10, 30)]
        for worker in workers:
            worker.start()
        pushed = 0
        for _ in range(3):
            leader = cluster.leader()
            leader.kill()
            for pushed in range(pushed + 1, pushed + 301):
                client.rpush("list", pushed)
                time.sleep(pushed % 7 / 1000)
            leader.start()
        pushing.clear()
        for worker in workers:
            worker.join(15 * SLOWER)
            assert not worker.is_alive()
        numbers = [int(number) for _, number in taken] + [int(number) for number in client.lrange("list", 0, -1)]
        assert sorted(numbers) == list(range(1, pushed + 1))
        assert len(nothing) > 100, "they hardly ever waited in vain"
        note(f"{len(taken)} taken, {len(nothing)} times nothing")


@case(timeout=60, variants=PLACES)
def longest_waiting_is_first(make):
    with make() as place:
        clients = [door(place).connect() for _ in range(6)]
        for number, client in enumerate(clients):
            client.send_command("BLPOP", *(["{q}other", "{q}list"] if number % 2 else ["{q}list"]), 0)
            wait_blocked(door(place), number + 1)
        with door(place).redis() as pusher:
            assert pusher.rpush("{q}list", 0, 1, 2) == 3
            assert [client.reply() for client in clients[:3]] == [[b"{q}list", b"%d" % number] for number in range(3)]
            assert pusher.rpush("{q}other", 3) == 1 and clients[3].reply() == [b"{q}other", b"3"]
            assert pusher.rpush("{q}list", 4, 5, 6) == 3
            assert [client.reply() for client in clients[4:]] == [[b"{q}list", b"4"], [b"{q}list", b"5"]]
            assert pusher.lrange("{q}list", 0, -1) == ["6"]
        for client in clients:
            client.close()


@case(timeout=60, variants=PLACES)
def client_unblock(make):
    with make() as place, door(place).redis("admin") as admin, door(place).connect() as waiting:
        number = waiting.command("CLIENT", "ID")

        def unblocked_by(unblock):
            waiting.send_command("BLPOP", "list", 0)
            wait_blocked(door(place), 1)
            unblock()
            return waiting.reply()

        def redis_cli(*how):
            result = door(place).redis_cli("--no-raw", "CLIENT", "UNBLOCK", number, *how, who="admin")
            assert (result.returncode, result.stdout) == (0, "(integer) 1\n"), (result.stdout, result.stderr)

        for by_timeout in (lambda: admin.client_unblock(number), redis_cli, lambda: redis_cli("TIMEOUT")):
            assert unblocked_by(by_timeout) is None
        for by_error in (lambda: admin.client_unblock(number, error=True), lambda: redis_cli("ERROR")):
            reply = unblocked_by(by_error)
            assert isinstance(reply, ReplyError) and str(reply) == "UNBLOCKED client unblocked via CLIENT UNBLOCK", reply
        assert not admin.client_unblock(number)  # it does not wait
        assert admin.rpush("list", "later") == 1 and waiting.command("BLPOP", "list", 0) == [b"list", b"later"]


@case(timeout=60)
def unblocked_redis_py_and_redis_cli():
    """What these clients make of it, when it is they who wait."""
    with Cluster(3) as cluster, cluster.proxy.redis("admin") as admin:
        results = []

        def with_redis_py():
            with cluster.proxy.redis() as client:
                try:
                    results.append(client.blpop("list"))
                except redis.ResponseError as error:
                    results.append(str(error))

        def with_redis_cli():
            results.append(cluster.proxy.redis_cli("--no-raw", "BLPOP", "list", "0").stdout)

        expected = {
            with_redis_py: (None, "UNBLOCKED client unblocked via CLIENT UNBLOCK"),
            with_redis_cli: ("(nil)\n", "(error) UNBLOCKED client unblocked via CLIENT UNBLOCK\n"),
        }
        for wait, outcomes in expected.items():
            for with_error, outcome in enumerate(outcomes):
                thread = threading.Thread(target=wait, daemon=True)
                thread.start()
                wait_blocked(cluster.proxy, 1)
                blocked = next(client for client in admin.client_list() if client["flags"] == "b")
                assert admin.client_unblock(blocked["id"], error=bool(with_error))
                thread.join(10)
                assert results.pop() == outcome


@case(timeout=60, variants=PLACES)
def who_has_gone_takes_nothing(make):
    """Whether it says goodbye or not."""
    with make() as place, door(place).redis() as pusher:
        for turn in range(10):
            gone = [door(place).connect() for _ in range(2)]
            for number, client in enumerate(gone, 1):
                client.send_command("BLPOP", "list", 0)
                wait_blocked(door(place), number)
            gone[0].socket.unwrap().close()
            gone[1].close()
            wait_blocked(door(place), 0)
            assert pusher.rpush("list", turn) == 1 and pusher.lrange("list", 0, -1) == [str(turn)]
            assert pusher.blpop("list") == ("list", str(turn))


@case(timeout=60, variants=PLACES, slow=True)
def gone_right_before_the_push(make):
    """The server has answered the goodbye, and gets the element by another connection a moment later."""
    with make() as place, door(place).redis() as pusher:
        for turn in range(50):
            with door(place).connect() as gone:
                gone.send_command("BLPOP", "list", 0)
                wait_blocked(door(place), 1)
                gone.socket.unwrap().close()
            assert pusher.rpush("list", turn) == 1 and pusher.lpop("list") == str(turn)
            wait_blocked(door(place), 0)


@case(timeout=90, variants={"caches": lambda: Cluster(2, spare=1), "logs": lambda: ReplicatedCluster(1, 2, spare_shards=1)})
def they_follow_their_keys(make):
    """Who waits is served where the key is by then: shards come and go meanwhile."""
    with make() as cluster, cluster.proxy.redis() as pusher:
        names = list(cluster.servers)
        keys = [f"list:{number}" for number in range(30)]
        clients = [cluster.proxy.connect() for _ in keys]
        for listed in (names, names[1:], names[:2]):
            for key, client in zip(keys, clients):
                client.send_command("BLPOP", key, 0)
            wait_blocked(cluster.proxy, len(keys))
            cluster.write(cluster.entries(*listed))
            cluster.wait_shards({name[0] for name in listed})
            for key, client in zip(keys, clients):
                assert pusher.rpush(key, key) == 1 and client.reply() == [key.encode()] * 2
            assert pusher.exists(*keys) == 0
        for client in clients:
            client.close()


WAITING = {
    "blpop": lambda client, seconds: client.blpop("{q}a", seconds),
    "brpop": lambda client, seconds: client.brpop(["{q}a", "{q}b"], seconds),
    "blmove": lambda client, seconds: client.blmove("{q}a", "{q}b", seconds),
    "brpoplpush": lambda client, seconds: client.brpoplpush("{q}a", "{q}b", seconds),
    "blmpop": lambda client, seconds: client.execute_command("BLMPOP", seconds, 1, "{q}a", "LEFT"),
    "bzpopmin": lambda client, seconds: client.bzpopmin("{q}a", seconds),
    "bzpopmax": lambda client, seconds: client.bzpopmax("{q}a", seconds),
    "bzmpop": lambda client, seconds: client.execute_command("BZMPOP", seconds, 2, "{q}a", "{q}b", "MIN"),
}


@case(timeout=60, variants=PLACES, slow=True)
def they_wait_as_long_as_they_say(make):
    with make() as place, door(place).redis() as client:
        for name, wait in WAITING.items():
            started = time.monotonic()
            assert wait(client, 0.2) is None, name
            seconds = time.monotonic() - started
            assert seconds >= 0.2, f"{name} has waited for {seconds:.3f} s"
            expect_limit(seconds < 2 * SLOWER, f"{name} has waited for {seconds:.3f} s")


@case(timeout=60)
def stopped_proxy_sends_them_away():
    """Its end does not wait for them, and takes nothing on their behalf."""
    with Cluster(3) as cluster:
        clients = [cluster.proxy.connect() for _ in range(3)]
        for client in clients:
            client.send_command("BLPOP", "list", 0)
        wait_blocked(cluster.proxy, len(clients))
        started = time.monotonic()
        cluster.proxy.stop()
        expect_limit(time.monotonic() - started < 5 * SLOWER)
        for client in clients:
            assert client.closed_within(2) and not client.buffer
            client.close()
        cluster.proxy.start()
        cluster.wait_serving()
        with cluster.proxy.redis() as client:
            assert client.rpush("list", "later") == 1 and client.llen("list") == 1


@case(variants=PLACES, timeout=60, slow=True)
def pushed_in_the_moment_of_leaving(make):
    """An element that is on its way to a client by then is put back."""
    with make() as place:
        node = door(place)
        with node.connect() as pusher, node.connect("admin") as admin:
            keys = [f"queue:{number}" for number in range(60)]
            for number, key in enumerate(keys):
                client = node.connect()
                name = client.command("CLIENT", "ID")
                client.send_command("BLPOP", key, 0)
                wait_blocked(node, 1)
                if number % 3 == 0:
                    client.close()
                elif number % 3 == 1:
                    client.detach().close()
                else:
                    assert admin.command("CLIENT", "KILL", "ID", name) == 1
                assert pusher.command("RPUSH", key, "element", "next") == 2
            for key in keys:
                eventually(lambda key=key: pusher.command("LRANGE", key, 0, -1) == [b"element", b"next"], f"{key} has all that was pushed")


@case(timeout=60)
def waiting_is_the_first_use_of_a_whole_database():
    """Their tables are made when one is first used. Memory that is all zeros looks like an empty table, so here there is little of that."""
    dirty_heap = {"MALLOC_PERTURB_": "165", "MALLOC_MMAP_MAX_": "0"}
    for database in (1, 2, 7, 15):
        with standalone(env=dirty_heap) as server, server.connect() as client:
            assert client.command("SELECT", database) == "OK"
            assert client.command("BLPOP", *(f"queue:{number}" for number in range(300)), 0.01) is None
