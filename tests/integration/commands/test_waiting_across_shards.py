"""BLPOP, BLMOVE, LMPOP, XREAD and their kin on keys of several shards, in database 0."""

import itertools
import json
import re
import select
import threading
import time

import redis
from harness.case import case, expect_limit, note
from harness.cluster import Cluster, entry, keys_of
from harness.relay import Relay
from harness.replicas import SLOWER, ReplicatedCluster
from harness.resp import encode
from harness.wait import eventually, holds_for

PLACES = {"caches": lambda: Cluster(3), "logs": lambda: ReplicatedCluster(1, 3)}
PATIENT = ("--deadline", "8s")
AT_ONCE = """RPUSH l2 a b c d e; RPUSH l3 f; SET text x; ZADD z2 1 a 2 b 3 c; BLPOP l1 l3 l2 0; BRPOP l1 l3 l2 l2 0; BLPOP l1 text l2 0; BLPOP l2 text 0;
BLPOP l1 l3 0.01; BLPOP l1 l2 soon; BLMPOP 0 2 l1 l2 RIGHT COUNT 2; LMPOP 2 l1 l3 LEFT; LMPOP 2 l1 l2 UP; BLMOVE l2 text LEFT LEFT 0;
BLMOVE text l2 LEFT LEFT 0; BRPOPLPUSH l2 l4 0; BLMOVE l2 l4 LEFT LEFT 0.01; LMPOP 3 l1 l4 l2 LEFT COUNT 9; BZPOPMAX z1 z2 0; BZMPOP 0 2 z1 z2 MIN;
ZMPOP 2 z1 z2 MIN; ZMPOP 2 z1 text MIN; XADD x1 1-1 f 1; XADD x1 1-2 f 2; XADD x2 2-1 f 3; XREAD COUNT 1 STREAMS x2 x3 x1 0 0 0;
XREAD BLOCK 0 STREAMS x1 x2 1-1 0; XREAD BLOCK 10 STREAMS x1 x2 $ $; XREAD STREAMS x1 text 0 0; XREAD BLOCK 0 STREAMS x1 x2 0 late;
XREAD STREAMS x1 x2 + +; XGROUP CREATE x1 g 0; XREADGROUP GROUP g c BLOCK 0 STREAMS x1 x2 > >; XGROUP CREATE x2 g 0; XPENDING x1 g;
XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS x1 x2 > >; XREADGROUP GROUP g c STREAMS x2 x1 > >; XREADGROUP GROUP g c BLOCK 10 STREAMS x1 x2 > >;
XREADGROUP GROUP g other BLOCK 0 STREAMS x1 x2 0 >; XREADGROUP GROUP g c STREAMS x1 x2 0 0; RPUSH l1 mine; BLPOP l3 l1 0.001; LLEN l1"""


def wait_blocked(node, count):
    with node.redis() as client:
        eventually(lambda: client.info("clients")["blocked_clients"] == count, f"{count} clients wait")


def key_of_each_shard(cluster):
    owners = [owner[0] for owner in cluster.owners()]
    return [keys_of(owners, shard, 1)[0] for shard in sorted(set(owners))]


def interleaved_keys(cluster, count):
    """So many keys of each shard; neighbours are on different shards."""
    owners = [owner[0] for owner in cluster.owners()]
    return [key for keys in zip(*(keys_of(owners, shard, count) for shard in sorted(set(owners)))) for key in keys]


def upstream_requests(client):
    return int(re.search(rb"^ringhold_upstream_requests_total (\d+)", client.command("METRICS"), re.MULTILINE)[1])


def play(node, database, protocol):
    """In one pipeline, so each command must also keep its place."""
    commands = [line.split() for line in AT_ONCE.split(";")]
    with node.connect() as client:
        client.command("HELLO", protocol)
        client.command("SELECT", database)
        client.command("DEL", *"l1 l2 l3 l4 z2 x1 x2".split())
        client.send(b"".join(encode(*words) for words in commands))
        return [(" ".join(words), str(client.reply())) for words in commands]


@case(variants=PLACES)
def database_0_answers_like_a_whole_database(place):
    with place() as cluster:
        for node, protocol in ((cluster.proxy, 2), (cluster.proxy, 3), (next(iter(cluster.servers.values())), 2)):
            spread, whole = play(node, 0, protocol), play(node, 1, protocol)
            assert spread == whole, [pair for pair in zip(spread, whole) if pair[0] != pair[1]]


@case(variants=PLACES)
def the_client_that_has_waited_longest_is_served_first(place):
    with place() as cluster, cluster.proxy.connect() as client:
        a, b, c = key_of_each_shard(cluster)
        waiters = [cluster.proxy.connect() for _ in range(4)]
        for count, words in enumerate((("BLPOP", a, b, c, 0), ("BLPOP", c, 0), ("BLMOVE", c, a, "LEFT", "LEFT", 0), ("BLMPOP", 0, 2, b, c, "LEFT"))):
            waiters[count].send_command(*words)
            wait_blocked(cluster.proxy, count + 1)
        assert client.command("ZADD", c, 1, "of another type") == 1 and client.command("DEL", c) == 1
        # Exempt by cluster/upstream/README.md: "just after it was woken in vain"
        holds_for(lambda: b"blocked_clients:4" in client.command("INFO", "clients"), "another type ends no wait", 0.5, 0.1)
        for waiter, element, reply in zip(waiters, "1234", ([c.encode(), b"1"], [c.encode(), b"2"], b"3", [c.encode(), [b"4"]])):
            client.command("RPUSH", c, element)
            assert waiter.reply() == reply
        assert client.command("LPOP", a, 9) == [b"3"]


@case(variants=PLACES)
def the_first_key_wins_if_a_transaction_fills_two(place):
    with place() as cluster, cluster.proxy.connect() as waiter, cluster.proxy.redis() as client:
        for first, second in itertools.permutations(key_of_each_shard(cluster), 2):
            waiter.send_command("BLPOP", first, second, 0)
            wait_blocked(cluster.proxy, 1)
            client.pipeline().rpush(second, "low").rpush(first, "high").execute()
            assert waiter.reply() == [first.encode(), b"high"] and client.lpop(second) == "low"


@case(variants=PLACES)
def a_job_costs_a_request_for_each_shard_and_none_for_each_queue(place):
    with place() as cluster, cluster.proxy.connect() as client:
        queues, workers = interleaved_keys(cluster, 17), {}
        for _ in range(10):
            worker = cluster.proxy.connect()
            worker.send_command("BRPOP", *queues, 0)
            workers[worker.socket] = worker
        wait_blocked(cluster.proxy, len(workers))
        for burst in (1, len(queues)):
            before, taken = upstream_requests(client), []
            for start in range(0, len(queues), burst):
                client.send(b"".join(encode("LPUSH", queue, "job") for queue in queues[start:start + burst]))
                for _ in range(burst):
                    assert client.reply() == 1
                    ready = select.select(list(workers), [], [], 10)[0]
                    assert ready, "no worker has got the job"
                    taken.append(workers[ready[0]].reply()[0].decode())
                    workers[ready[0]].send_command("BRPOP", *queues, 0)
            each = (upstream_requests(client) - before) / len(queues)
            note(f"bursts of {burst}: {each:.1f} requests for a job")
            # A push, three offers and a take. On a busy machine claims expire, and some takes find nothing.
            assert sorted(taken) == sorted(queues) and each < 12, each
            expect_limit(each < 6, each)


@case(slow=True, variants=PLACES)
def many_keys_of_each_shard_keep_their_order(place):
    with place() as cluster, cluster.proxy.connect() as waiter, cluster.proxy.connect() as later, cluster.proxy.redis() as client:
        keys = interleaved_keys(cluster, 2)
        for key in keys:
            client.zadd(key, {"job": 1})
        assert str(waiter.command("BLPOP", "none", *keys, 0)).startswith("WRONGTYPE")
        assert [waiter.command("BZPOPMAX", *keys, *keys, 0.001)[0].decode() for _ in keys] == keys
        keys.append(f"{{{keys[0]}}}:same-slot")
        for first, second in itertools.combinations(keys, 2):
            waiter.send_command("BLPOP", *keys, 0)
            wait_blocked(cluster.proxy, 1)
            client.pipeline().rpush(second, "low").rpush(first, "high").execute()
            assert waiter.reply() == [first.encode(), b"high"] and client.lpop(second) == "low"
        for count, one in enumerate((waiter, later), 1):
            one.send_command("BLPOP", *keys, 0)
            wait_blocked(cluster.proxy, count)
        for one, key in ((waiter, keys[4]), (later, keys[0])):
            client.rpush(key, "job")
            assert one.reply() == [key.encode(), b"job"]


@case(slow=True)
def a_locked_key_hides_no_other_key_of_its_shard():
    with Cluster(2, *PATIENT, dataserver_flags=PATIENT) as cluster, cluster.proxy.connect() as holder, cluster.proxy.connect() as client:
        home, locked, _, free = interleaved_keys(cluster, 2)
        assert [client.command("RPUSH", key, 1, 2) for key in (locked, free)] == [2, 2]
        holder.send_command("EVAL", "redis.log(redis.LOG_WARNING, 'spinning') while true do end", 2, home, locked)
        cluster["a"].wait_log("spinning")
        cluster["a"].pause()
        try:
            assert client.command("BLPOP", free, locked, 0) == [free.encode(), b"1"]
            expect_limit(client.command("BLPOP", locked, free, 0) == [free.encode(), b"2"], "the script had ended before the pause")
        finally:
            cluster["a"].resume()
        assert isinstance(holder.reply(), Exception)
        assert client.command("BLPOP", locked, free, 0)[0] == locked.encode()


@case()
def nothing_is_taken_for_a_client_that_has_gone():
    with Cluster(3) as cluster, cluster.proxy.connect("admin") as client:
        keys = key_of_each_shard(cluster)
        with cluster.proxy.connect() as gone, cluster.proxy.connect() as unblocked:
            number = unblocked.command("CLIENT", "ID")
            for waiter in (gone, unblocked):
                waiter.send_command("BRPOP", *keys, 0)
            wait_blocked(cluster.proxy, 2)
            assert client.command("CLIENT", "UNBLOCK", number, "ERROR") == 1 and str(unblocked.reply()).startswith("UNBLOCKED")
        wait_blocked(cluster.proxy, 0)
        assert [client.command("RPUSH", key, "job") for key in keys] == [1] * 3
        # These go away while their elements are being taken.
        for _ in range(20):
            with cluster.proxy.connect() as hasty:
                hasty.send_command("BLMOVE", keys[0], keys[1], "LEFT", "LEFT", 0)
        eventually(lambda: sum(client.command("LLEN", key) for key in keys) == 3, "all jobs are there")
        assert "at most 10000 keys" in str(client.command("BLPOP", *range(10_001), 0))


@case(slow=True)
def a_client_that_goes_while_its_key_is_locked_takes_nothing():
    with Cluster(2, *PATIENT, dataserver_flags=PATIENT) as cluster, cluster.proxy.connect() as holder, cluster.proxy.connect() as client:
        home, locked = key_of_each_shard(cluster)
        holder.send_command("EVAL", "redis.log(redis.LOG_WARNING, 'spinning') while true do end", 2, home, locked)
        cluster["a"].wait_log("spinning")
        with cluster.proxy.connect() as gone:
            gone.send(encode("LLEN", locked) + encode("BLPOP", locked, 0))
        assert "was ended after a second" in str(holder.reply())
        # The first reply follows the shard's word that BLPOP waits, and the push the proxy's answer to that.
        assert client.command("LLEN", locked) == 0
        assert client.command("RPUSH", locked, "job") == 1 and client.command("LLEN", locked) == 1


@case(slow=True, variants=PLACES)
def a_short_wait_gets_its_element_though_its_key_is_locked(place):
    script = "local sum = 0 for i = 1, ARGV[1] do sum = sum + i end"
    with place() as cluster, cluster.proxy.connect() as client:
        keys = key_of_each_shard(cluster)
        for key in keys * 5:
            assert client.command("RPUSH", key, "job") == 1
            # The time-out passes behind the script, whose reply comes before all its locks are given back.
            client.send(encode("EVAL", script, len(keys), *keys, 500_000) + encode("BRPOP", key, 0.001))
            assert [client.reply(), client.reply()] == [None, [key.encode(), b"job"]]


@case()
def streams_wake_their_readers_and_a_monitor_sees_one_command():
    with Cluster(3) as cluster, cluster.proxy.connect() as client, cluster.proxy.connect() as reader, cluster.proxy.connect("admin") as monitor:
        a, b, _ = key_of_each_shard(cluster)
        for key in (a, b):
            client.command("XADD", key, "1-1", "f", "old")
            client.command("XGROUP", "CREATE", key, "g", "$")
        assert monitor.command("MONITOR") == "OK"
        for number, words in enumerate((f"XREADGROUP GROUP g c BLOCK 0 STREAMS {a} {b} > >", f"XREAD BLOCK 0 STREAMS {a} {b} $ $"), 2):
            reader.send_command(*words.split())
            assert monitor.reply().partition("] ")[2].replace('"', "").upper() == words.upper()
            wait_blocked(cluster.proxy, 1)
            client.command("XADD", b, f"{number}-1", "f", "new")
            assert reader.reply() == [[b.encode(), [[b"%d-1" % number, [b"f", b"new"]]]]]
            assert '"XADD"' in monitor.reply()
        client.command("XREADGROUP", "GROUP", "g", "c", "STREAMS", b, ">")
        reader.send_command("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", a, b, ">", ">")
        wait_blocked(cluster.proxy, 1)
        client.command("XGROUP", "DESTROY", b, "g")
        assert str(reader.reply()).startswith("NOGROUP")


@case(slow=True)
def the_other_queues_are_served_while_one_shard_is_down():
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client:
        down, up = key_of_each_shard(cluster)
        assert [client.command("RPUSH", key, 1, 2) for key in (down, up)] == [2, 2]
        cluster["a1"].kill()
        assert client.command("BLPOP", down, up, 0) == [up.encode(), b"1"]
        assert str(client.command("LMPOP", 2, down, up, "LEFT")).startswith("CLUSTERDOWN")
        cluster["a1"].start()
        eventually(lambda: client.command("LLEN", down) == 2, "the shard is back")
        assert client.command("BLPOP", down, up, 0) == [down.encode(), b"1"]


@case(slow=True)
def an_element_that_is_only_offered_is_not_hidden():
    with Cluster(2) as cluster, cluster.proxy.connect() as client, cluster.proxy.connect() as hesitant:
        stalled, served = key_of_each_shard(cluster)
        client.command("RPUSH", served, "job")
        cluster["a"].pause()
        hesitant.send_command("BLPOP", stalled, served, 0)
        time.sleep(0.03)  # nothing shows that the offer has been made; it lasts for 100 ms
        assert client.command("BLPOP", served, 0.02) == [served.encode(), b"job"]
        cluster["a"].resume()


@case(slow=True)
def entries_without_acknowledgement_are_delivered_though_a_later_take_is_uncertain():
    with ReplicatedCluster(1, 2) as cluster, cluster.proxy.connect() as client, cluster["a1"].connect() as direct:
        first, second = key_of_each_shard(cluster)
        for key in (first, second):
            client.command("XGROUP", "CREATE", key, "g", "$", "MKSTREAM")
            client.command("XADD", key, "1-1", "f", "v")
        assert direct.command("PING") == "PONG"
        # b makes its offer while a is silent, and is silent itself when the take comes.
        cluster["a1"].pause()
        client.send_command("XREADGROUP", "GROUP", "g", "c", "NOACK", "BLOCK", 500, "STREAMS", first, second, ">", ">")
        time.sleep(0.2)
        cluster["b1"].pause()
        cluster["a1"].resume()
        try:
            reply = client.reply()
        finally:
            cluster["b1"].resume()
        was_delivered = direct.command("XINFO", "GROUPS", first)[0][7] == b"1-1"
        assert not was_delivered or reply[0] == [first.encode(), [[b"1-1", [b"f", b"v"]]]], reply


@case(slow=True)
def a_cache_does_not_pop_twice():
    cluster = Cluster(2)
    with Relay(cluster["b"]) as relay:
        cluster["b"].command += ["--advertise", f"127.0.0.1:{relay.port}"]
        for server in cluster.servers.values():
            server.start()
        relay.target = cluster["b"].port
        cluster.write([entry("a", cluster["a"].port), entry("b", relay.port)])
        cluster.proxy.start()
        cluster.wait_serving()
        with cluster.proxy.connect() as client, cluster["b"].connect() as direct:
            direct.command("READONLY")
            key = next(key for key in map(str, range(100)) if client.command("RPUSH", key, *["x" * 500_000] * 3) and direct.command("DBSIZE"))
            relay.release(down=100_000)
            client.send_command("LMPOP", 2, key, "none", "LEFT")
            eventually(relay.is_holding, "the reply is on its way")
            relay.cut()
            assert str(client.reply())[:9] == "UNCERTAIN" and direct.command("LLEN", key) == 2


@case(slow=True)
def no_job_is_lost_or_doubled_through_failovers_and_a_resize():
    with ReplicatedCluster(3, 2, *PATIENT, flags=PATIENT, spare_shards=1) as cluster, cluster.proxy.redis() as client:
        queues, taken, faults, is_over, pushed = [f"queue:{number}" for number in range(6)], [], [], threading.Event(), 0

        def work(take):
            try:
                with cluster.proxy.redis(socket_timeout=60) as worker:
                    while not is_over.is_set():
                        if job := take(worker):
                            taken.append(int(job[1] if isinstance(job, tuple) else job))
            except redis.RedisError as error:
                faults.append(error)

        def flows():
            nonlocal pushed
            for pushed in range(pushed + 1, pushed + 121):
                client.rpush(queues[pushed % len(queues)], pushed)

        takes = [lambda one: one.brpop(queues, 1), lambda one: one.blpop(queues[::-1], 0.01), lambda one: one.brpoplpush(queues[0], "doing", 1)]
        workers = [threading.Thread(target=work, args=(take,), daemon=True) for take in takes * 2]
        for worker in workers:
            worker.start()
        try:
            for shard in "ab":
                leader = cluster.leader(shard)
                flows()
                leader.kill()
                flows()
                leader.start()
            cluster.write(cluster.entries(*cluster.servers))
            eventually(lambda: flows() or len(json.loads(cluster.proxy.ringhold("status", "--json").stdout)["shards"]) == 3, "c has come", 30)
            flows()
            cluster.wait_shards("abc")
            flows()
            eventually(lambda: faults or len(taken) >= pushed, "all jobs are taken", 20 * SLOWER)
        finally:
            is_over.set()
            for worker in workers:
                worker.join()
        assert not faults and sorted(taken) == list(range(1, pushed + 1)), faults
        note(f"{pushed} jobs")
