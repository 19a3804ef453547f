"""Events of keys: who listens at a proxy hears what becomes of the keys of all shards."""

from collections import Counter

import redis
from harness.case import case, note
from harness.cluster import Cluster, keys_of, standalone
from harness.real_redis import redis_server
from harness.redis_releases import RealRedis
from harness.replicas import ReplicatedCluster
from harness.second_door import cluster_with_second_door
from harness.wait import eventually

PLACES = {"caches": lambda: Cluster(3), "logs": lambda: ReplicatedCluster(3, 3)}


def listen(node, *channels):
    """To these, or if the first is a pattern, to all that match one of them."""
    listener = node.redis().pubsub()
    subscribe = listener.psubscribe if "*" in channels[0] else listener.subscribe
    subscribe(*channels)
    for _ in channels:
        assert listener.get_message(timeout=10)["type"] in ("subscribe", "psubscribe")
    return listener


def next_messages(listener, count):
    """Channel and text of each."""
    heard = []
    while len(heard) < count:
        message = listener.get_message(timeout=10)
        assert message, f"nothing comes after {heard}"
        heard.append((message["channel"], message["data"]))
    return heard


@case(timeout=60, variants=PLACES, slow=True)
def of_keys_of_all_shards(make):
    """What is set, deleted and expires is heard once, by event and by key, in databases 0 and 3."""
    with make() as place, place.proxy.redis() as client, place.proxy.redis(db=3) as third:
        assert client.config_get("notify-keyspace-events") == {"notify-keyspace-events": "AKE"}
        owners = [owner[0] for owner in place.owners()]
        end_of = {key: end for shard in "abc" for key, end in zip(keys_of(owners, shard, 4), ("del", "expired") * 2)}
        databases = {0: client, 3: third}
        listeners = {event: listen(place.proxy, f"__keyevent@*__:{event}") for event in ("set", "del", "expired")}
        of_keys = listen(place.proxy, *(f"__keyspace@{database}__:{key}" for database in databases for key in end_of))
        for asked in databases.values():
            for key, end in end_of.items():
                asked.set(key, "value")
                if end == "del":
                    asked.delete(key)
                else:
                    asked.pexpire(key, 50)
        for event, listener in listeners.items():
            keys = [key for key, end in end_of.items() if event in ("set", end)]
            expected = Counter((f"__keyevent@{database}__:{event}", key) for database in databases for key in keys)
            assert Counter(next_messages(listener, expected.total())) == expected
        all_of = {"del": ["set", "del"], "expired": ["set", "expire", "expired"]}
        heard = next_messages(of_keys, len(databases) * sum(len(all_of[end]) for end in end_of.values()))
        for database in databases:
            for key, end in end_of.items():
                events = [event for channel, event in heard if channel == f"__keyspace@{database}__:{key}"]
                assert events == all_of[end], (database, key, events)


COMMANDS = """
set a 1 | set a 1 ex 100 | set a 1 keepttl | setex a 10 1 | psetex a 1000 1 | mset a 1 b 2 | msetnx c 1 d 2 | getset a 5 | append a 1
incr a | incrby a 2 | decr a | decrby a 1 | incrbyfloat a 1.5 | setrange a 0 9 | setbit bits 1 1 | bitfield bits set u8 0 255
bitop or d a b | bitop or d no no | expire a 100 | expire a -1 | pexpire b 1000 | persist b | persist b | expireat b 1 | set a 1
getex a ex 10 | getex a persist | getex a | getex a exat 1 | set a 1 | getdel a | del b | unlink c | setnx z 1 | setnx z 1 | set a 1
rename a b | renamenx b a | copy a b | copy a b replace | del z | pfadd p a | pfadd p a | pfmerge q p | set a 2 get | get a
lpush l a b c d e f | rpush l z | lpushx l 1 | rpushx l 1 | lpushx no 1 | lpop l | rpop l 2 | linsert l before a q | lset l 0 w
lrem l 0 zzz | lrem l 1 w | ltrim l 0 3 | lmove l m left right | rpoplpush l m | lmpop 1 l left | lmpop 2 no m left count 10
blpop l 1 | rpush l 1 2 | brpop no l 1 | blmove l m left left 1 | brpoplpush m l 1 | blmpop 1 2 no l right | sort no store d
rpush l 2 1 | sort l store d | sort l store d | ltrim l 5 9 | lpop l
sadd s a b c | sadd s a | srem s a | srem s zz | smove s t b | smove s t c | sadd s a b | sadd u a b | smove s u zz
sinterstore i s u | sinterstore i s no | sunionstore i s u | sunionstore i s u | spop u 10 | srem s a b
hset h a 1 b 2 | hset h a 1 | hmset h a 1 | hsetnx h c 1 | hsetnx h c 1 | hincrby h a 1 | hincrbyfloat h a 1.5 | hdel h a | hdel h b c
zadd z 1 a 2 b 3 c 4 d 5 e | zadd z 1 a | zadd z incr 1 a | zincrby z 1 a | zrem z a | zrem z a | zremrangebyscore z 3 3
zremrangebyrank z 0 0 | zpopmin z | zpopmax z | zadd z 0 a 0 b 0 c 0 d | zremrangebylex z [b [b | zmpop 1 z min | bzpopmin no z 1
zunionstore y 1 z | zunionstore y 1 z | zinterstore y 2 z no | zdiffstore y 1 z | zrangestore y z 0 -1 | zrangestore y z 5 6 | bzmpop 1 1 z max count 5
xadd x 1 a b | xadd x maxlen 1 2 a b | xtrim x maxlen 1 | xadd x 3 a b | xtrim x maxlen 1 | xdel x 3 | xdel x 3 | xsetid x 50
xgroup create x g 0 | xgroup createconsumer x g c | xgroup createconsumer x g c | xadd x 60 a b | xreadgroup group g d streams x >
xreadgroup group g d streams x > | xclaim x g e 0 60-0 | xclaim x g e 0 60-0 | xautoclaim x g f 0 0 | xgroup setid x g 0
xgroup delconsumer x g no | xgroup delconsumer x g c | xgroup destroy x g | xgroup destroy x g | xgroup create n g 0 mkstream
zadd z 1 incr 2 decr | zadd z xx incr 1 incr | sadd s 1 2 | sadd t 1 | smove s t 1 | rpush l 1 | ltrim l 0 99 | ltrim no 0 1 | set l 1
get no | mget no l no | exists no | ttl no | type no | hget no f | smembers no | copy no l | getex no | xlen no
getex l persist | bitfield f set u8 0 1 | bitfield f set u8 0 1 | bitfield f overflow fail incrby u8 0 255 | xack no g 1
"""


def events_of(client, commands):
    """Of each command, in order."""
    listener = client.pubsub()
    listener.psubscribe("__key*@*")
    listener.get_message(timeout=10)
    heard = []
    for command in commands:
        client.execute_command(*command.split())
        client.set("end", 1)
        events = []
        while ("__keyevent@0__:set", "end") not in events:
            events += next_messages(listener, 1)
        heard.append((command, events[:-2]))
    return heard


@case(timeout=90, variants={"cache": lambda *flags: Cluster(1, *flags), "logs": lambda *flags: ReplicatedCluster(1, 2, *flags)})
def in_the_words_of_redis(make):
    """Every command says the same of its keys as in a real Redis, in the same order."""
    commands = [command.strip() for line in COMMANDS.strip().splitlines() for command in line.split("|")]
    with redis_server("--notify-keyspace-events", "KEAnm") as (real, _), cluster_with_second_door(make) as (cluster, door):
        with cluster.proxy.redis("admin") as admin:
            assert admin.config_set("notify-keyspace-events", "KEAnm")
        port = real.connection_pool.connection_kwargs["port"]
        with door.redis() as client, redis.Redis(port=port, decode_responses=True) as other:
            ours, theirs = events_of(client, commands), events_of(other, commands)
        different = [(mine, theirs[i][1]) for i, mine in enumerate(ours) if mine != theirs[i]]
        assert not different, different[:5]
        note(f"{sum(len(events) for _, events in ours)} events of {len(commands)} commands")


NEWER_COMMANDS = """set a 1 ifne ex | set a 2 ifne 1 | set a 2 ifne 3 ex 100 | bitop one {a}b a | bitop diff {a}b {a}c {a}c | delex a ifne 2 | delex a
| xadd x 1 a b | xadd x 2 a b | xadd x 3 a b | xadd x 4 a b | xgroup create x g 0 | xgroup create x h 0 | xreadgroup group g c streams x >
| xackdel x g acked ids 1 1 | xackdel x g ids 1 2 | xdelex x acked ids 1 3 | xdelex x ids 1 3 | xtrim x maxlen 0 acked | xadd x delref maxlen 1 5 a b"""


@case(timeout=90)
def in_the_words_of_redis8():
    commands = NEWER_COMMANDS.split("|")
    with RealRedis("redis8") as real, Cluster(1) as cluster, cluster.proxy.redis("admin") as client, real.redis() as other:
        assert client.config_set("notify-keyspace-events", "KEAn") and other.config_set("notify-keyspace-events", "KEAn")
        for ours, theirs in zip(events_of(client, commands), events_of(other, commands)):
            assert ours == theirs, (ours, theirs)


@case(timeout=60, variants={"caches": lambda *flags: Cluster(2, *flags), "logs": PLACES["logs"]}, slow=True)
def classes_are_chosen(make):
    """At a proxy, for all shards."""
    with make() as place, place.proxy.redis("admin") as client:
        for said, shown, expected in (
            ("Kl", "lK", [("__keyspace@0__:list", "lpush")]),
            ("$gE", "g$E", [("__keyevent@0__:set", "string"), ("__keyevent@0__:del", "string")]),
            ("KEg$lshzxetd", "AKE", None),
        ):
            assert client.config_set("notify-keyspace-events", said)
            assert client.config_get("notify-keyspace-events") == {"notify-keyspace-events": shown}
            listener = listen(place.proxy, "__key*")
            client.lpush("list", 1)
            client.set("string", 1)
            client.delete("string")
            assert expected is None or next_messages(listener, len(expected)) == expected
            assert expected is None or listener.get_message(timeout=0.1) is None
            listener.close()


FULL_PLACES = {
    "caches": lambda: Cluster(2, dataserver_flags=("--max-memory", "8mb")),
    "logs": lambda: ReplicatedCluster(3, 1, flags=("--max-memory", "8mb", "--eviction", "lru")),
}


@case(timeout=60, variants=FULL_PLACES, slow=True)
def of_evicted_keys(make):
    """Each key that goes to make room is told of once, and not as deleted."""
    with make() as place, place.proxy.redis() as client:
        evicted, deleted = listen(place.proxy, "__keyevent@0__:evicted"), listen(place.proxy, "__keyevent@0__:del")
        keys = [f"key:{number}" for number in range(20_000)]
        for first in range(0, len(keys), 1000):
            client.mset(dict.fromkeys(keys[first : first + 1000], "x" * 1000))
        told = Counter()

        def all_are_told():
            while message := evicted.get_message(timeout=0.2):
                told[message["data"]] += 1
            return told == Counter(set(keys) - set(client.scan_iter(count=1000)))

        eventually(all_are_told, "what is told is what has gone")
        assert len(told) > 1000
        last = keys[-1]
        assert client.delete(last) == 1 and next_messages(deleted, 1) == [("__keyevent@0__:del", last)]
        eventually(lambda: client.info("stats")["evicted_keys"] == len(told), "INFO counts them")
        note(f"{len(told)} keys")


@case(timeout=60, slow=True)
def after_a_failover():
    """Who listened before hears of the new leader's keys, each once."""
    with ReplicatedCluster(3, 1) as cluster, cluster.proxy.redis() as client:
        listener = listen(cluster.proxy, "__keyevent@0__:set")
        leader = cluster.leader()
        leader.kill()
        eventually(lambda: client.set("early", 1) and listener.get_message(timeout=0.1), "the new leader tells of its keys")
        keys = [f"key:{number}" for number in range(100)]
        for key in keys:
            client.set(key, 1)
        heard = []
        while keys[-1] not in heard:
            heard += [key for _, key in next_messages(listener, 1)]
        assert [key for key in heard if key != "early"] == keys
        leader.start()


@case(timeout=60, variants={"caches": lambda: Cluster(2, spare=1), "logs": lambda: ReplicatedCluster(1, 2, spare_shards=1)}, slow=True)
def keys_that_move(make):
    """To another shard: nobody has set or deleted them. What becomes of them there is heard."""
    with make() as cluster, cluster.proxy.redis() as client:
        names = list(cluster.servers)
        pairs = cluster.fill(1000)
        listener = listen(cluster.proxy, "__keyevent@0__:*")
        for listed in (names[1:], names[:2]):
            cluster.write(cluster.entries(*listed))
            cluster.wait_shards({name[0] for name in listed})
            for key in pairs:
                client.set(key, "new")
            heard = Counter(next_messages(listener, len(pairs)))
            assert heard == Counter(("__keyevent@0__:set", key) for key in pairs), Counter(channel for channel, _ in heard)


@case(timeout=60)
def behind_the_second_door():
    """An application that takes the cluster for one Redis hears of its sessions that expire."""
    with cluster_with_second_door(lambda *flags: ReplicatedCluster(1, 2, *flags)) as (_, door), door.redis() as client:
        listener = listen(door, "__keyevent@0__:expired")
        sessions = {f"session:{number}" for number in range(20)}
        for session in sessions:
            client.set(session, "basket", px=50)
        assert {session for _, session in next_messages(listener, len(sessions))} == sessions


@case(timeout=60, variants={"channel": "__keyevent@0__:set", "pattern": "__keyevent@*__:set"})
def each_address_hears_only_of_its_own_database_0(name):
    with cluster_with_second_door(lambda *flags: Cluster(1, *flags)) as (cluster, door):
        nodes = {"main": cluster.proxy, "second": door}
        listeners = {key: listen(node, name) for key, node in nodes.items()}
        for turn in range(2):
            for key, node in nodes.items():
                assert node.redis().set(f"{key}{turn}", 1)
        for key, listener in listeners.items():
            assert [text for _, text in next_messages(listener, 2)] == [f"{key}0", f"{key}1"]


@case(timeout=60)
def a_transaction_cannot_pile_them_up():
    """Each event has a copy of its key's name."""
    with standalone() as server, server.redis() as client:
        listener = listen(server, "__keyevent@0__:del")
        with client.pipeline() as transaction:
            for _ in range(40):
                transaction.set("k" * (1 << 20), 1, ex=100)  # two events
            assert transaction.execute() == [True] * 40
        server.wait_log(r"dropped \d+ key events")
        client.set("later", 1)
        client.delete("later")
        assert next_messages(listener, 1) == [("__keyevent@0__:del", "later")]
