"""SUBSCRIBE, PUBLISH and their kin: who listens hears everything, wherever it was said."""

import contextlib
import itertools
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import redis

from harness.case import case, note
from harness.cluster import Cluster, keys_of, proxy, standalone
from harness.replicas import SLOWER, ReplicatedCluster
from harness.resp import encode
from harness.terminal import Terminal
from harness.wait import eventually

SHARDS = "abc"
PLACES = {"dataserver": standalone, "proxy": lambda: Cluster(3)}


def door(place):
    return getattr(place, "proxy", place)


@contextlib.contextmanager
def second_proxy(cluster):
    other = proxy(cluster.servers_file, name="other", folder=cluster.folder, certs=cluster.certs).start()
    eventually(lambda: other.redis().publish("anybody", "there?") == 0, "the other proxy serves")
    yield other
    other.stop()


def next_message(listener):
    """Type, pattern, channel and text."""
    message = listener.get_message(timeout=10)
    assert message, "nothing comes"
    return tuple(message[field] for field in ("type", "pattern", "channel", "data"))


@case(timeout=60)
def heard_everywhere():
    with Cluster(3) as cluster, second_proxy(cluster) as other:
        nodes = [cluster.proxy, other, cluster["b"]]
        listeners = [node.redis().pubsub() for node in nodes]
        for listener in listeners:
            listener.subscribe("news", "weather")
            listener.psubscribe("new*")
            confirmed = [next_message(listener) for _ in range(3)]
            assert confirmed == [("subscribe", None, "news", 1), ("subscribe", None, "weather", 2), ("psubscribe", None, "new*", 3)]
        for node in nodes:
            with node.redis() as speaker:
                assert speaker.publish("news", f"from {node.name}") == 6
                assert speaker.publish("weather", "rain") == 3 and speaker.publish("newt", "") == 3
                assert speaker.publish("sports", "nobody listens") == 0
        expected = [message for node in nodes for message in (
            ("message", None, "news", f"from {node.name}"),
            ("pmessage", "new*", "news", f"from {node.name}"),
            ("message", None, "weather", "rain"),
            ("pmessage", "new*", "newt", ""),
        )]  # fmt: skip

        def by_channel(messages):
            """Channels of different shards have no order among them. The sort keeps the order within each."""
            return sorted(messages, key=lambda message: str(message[:3]))

        for listener in listeners:
            heard = [next_message(listener) for _ in expected]
            assert by_channel(heard) == by_channel(expected), heard
            listener.close()


@case(timeout=60, variants={"cache": lambda: Cluster(1), "durable": lambda: ReplicatedCluster(1, 1)})
def only_a_message_without_receivers_skips_the_link(make):
    with make() as cluster:
        (server,) = cluster.servers.values()
        with server.redis() as client, server.connect() as speaker, cluster.proxy.connect() as listener:

            def skips(command, channel):
                before = client.info("everything")["forwarded_commands"]
                return speaker.command(command, channel, "") == 0 and client.info("everything")["forwarded_commands"] == before

            for prefix, name, command in (("", "news", "PUBLISH"), ("P", "n*", "PUBLISH"), ("S", "news", "SPUBLISH")):
                eventually(lambda: skips(command, "news"), "an unheard message is answered in place")
                listener.command(prefix + "SUBSCRIBE", name)
                assert skips(command, "other")
                script = ("EVAL", f"redis.call('INCR', KEYS[1]) return redis.call('{command}', 'news', 2)", 1, "news")
                unheard = (command, "other", "")
                pipeline = [unheard, (command, "news", 1), unheard, script, unheard, (command, "news", 3)]
                speaker.send(b"".join(encode(*words) for words in pipeline))
                replies = [speaker.reply() for _ in pipeline]
                assert replies == [0, 1, 0, 1, 0, 1], replies
                heard = [listener.reply()[-1] for _ in range(3)]
                assert heard == [b"1", b"2", b"3"], heard
                listener.command(prefix + "UNSUBSCRIBE")


class Listener(threading.Thread):
    """Notes what it hears on each channel until a message says "end" on all of them."""

    def __init__(self, node, channels, with_pattern=False):
        super().__init__(daemon=True)
        self.heard = {channel: [] for channel in channels}
        self.problem = None
        self.messages = node.redis(socket_timeout=60).pubsub()
        subscribe, names = (self.messages.psubscribe, ["channel:*"]) if with_pattern else (self.messages.subscribe, channels)
        subscribe(*names)
        # Only what is said after the confirmation has to be heard.
        assert [next_message(self.messages)[2] for _ in names] == names

    def run(self):
        ended = set()
        try:
            while len(ended) < len(self.heard):
                message = self.messages.get_message(timeout=1)
                if message and message["data"] == "end":
                    ended.add(message["channel"])
                elif message:
                    self.heard[message["channel"]].append(message["data"])
        except redis.RedisError as error:
            self.problem = error
        self.messages.close()


class Speaker(threading.Thread):
    """Says numbers on all channels in turn."""

    def __init__(self, node, name, channels):
        super().__init__(daemon=True)
        self.client, self.name, self.channels = node.redis(), name, channels
        self.said = {}  # (channel, text) → how many hear it, or None: the answer was lost with a leader
        self.stopping = threading.Event()
        self.problem = None

    def run(self):
        number = 0
        while not self.stopping.wait(0.002) and not self.problem:
            number += 1
            for channel in self.channels:
                try:
                    self.said[channel, f"{self.name} {number}"] = self.client.publish(channel, f"{self.name} {number}")
                except redis.RedisError as error:
                    self.said[channel, f"{self.name} {number}"] = None
                    self.problem = None if str(error).startswith("UNCERTAIN ") else error

    def is_heard_by(self, count):
        """Whether all have heard the last words."""
        return list(self.said.values())[-20:] == [count] * 20


@case(timeout=90)
def heard_once_in_failovers():
    """Whichever leader is killed, nobody hears a message twice or out of its speaker's order, and soon all hear everything again."""
    with ReplicatedCluster(3, 3) as cluster, second_proxy(cluster) as other:
        owners = [leader[0] for leader in cluster.owners()]
        channels = [keys_of(owners, shard, 1, "channel")[0] for shard in SHARDS]
        follower = cluster.followers("c")[0]
        listeners = [Listener(node, channels, by_pattern) for node in (cluster.proxy, other, follower) for by_pattern in (False, True)]
        speakers = [Speaker(node, name, channels) for node, name in ((cluster.proxy, "ann"), (other, "bob"), (follower, "cid"))]
        for thread in listeners + speakers:
            thread.start()

        def wait_heard():
            said = [len(speaker.said) + 100 for speaker in speakers]

            def all_are_heard():
                return all(len(speaker.said) > least and speaker.is_heard_by(len(listeners)) for speaker, least in zip(speakers, said))

            eventually(all_are_heard, "everybody hears everything", 15 * SLOWER)

        wait_heard()
        for shard in SHARDS:
            leader = cluster.leader(shard)
            leader.kill()
            wait_heard()
            leader.start()
        for speaker in speakers:
            speaker.stopping.set()
            speaker.join(15 * SLOWER)
            speaker.client.close()
        with cluster.proxy.redis() as client:
            assert [client.publish(channel, "end") for channel in channels] == [len(listeners)] * len(channels)
        for listener in listeners:
            listener.join(15 * SLOWER)
        problems = [thread.problem for thread in listeners + speakers if thread.problem]
        assert not problems, problems
        check_heard(speakers, listeners)


def check_heard(speakers, listeners):
    heard = Counter((channel, text) for listener in listeners for channel, texts in listener.heard.items() for text in texts)
    said = {what: count for speaker in speakers for what, count in speaker.said.items()}
    too_many = {what: (count, heard[what]) for what, count in said.items() if count is not None and heard[what] > count}
    # PUBLISH returns 0 if the leader fails before it answers: for each speaker, once in a failover at most.
    unanswered = [what for what, (count, _) in too_many.items() if count == 0]
    assert len(too_many) == len(unanswered) <= len(speakers) * len(SHARDS), f"more have heard it than PUBLISH said: {too_many}"
    for speaker, listener, channel in itertools.product(speakers, listeners, listeners[0].heard):
        texts = [text for name, text in speaker.said if name == channel]
        heard_texts = [text for text in listener.heard[channel] if text.startswith(speaker.name)]
        # What is missing was said around the one failover that the channel has seen.
        missing = len(texts) - len(heard_texts)
        first = next((number for number, pair in enumerate(zip(texts, heard_texts)) if pair[0] != pair[1]), len(heard_texts))
        assert heard_texts == texts[:first] + texts[first + missing :], f"{channel}: {heard_texts}"
    note(f"{len(said)} messages, {sum(heard[what] < len(listeners) for what in said)} not heard by all")


@case(timeout=90)
def nothing_is_missed_when_channels_move():
    """Shards come and go while somebody speaks: everything is heard, once and in order."""
    with Cluster(2, spare=1) as cluster, second_proxy(cluster) as other:
        channels = [f"channel:{number}" for number in range(20)]
        listeners = [Listener(node, channels, by_pattern) for node in (cluster.proxy, other) for by_pattern in (False, True)]
        speaker = Speaker(other, "ann", channels)
        for thread in [*listeners, speaker]:
            thread.start()
        for shards in ("abc", "bc", "ab"):
            said = len(speaker.said)
            cluster.write(cluster.entries(*shards))
            cluster.wait_shards(shards)
            eventually(lambda least=said + 200: speaker.problem or len(speaker.said) > least, "she goes on")
        speaker.stopping.set()
        speaker.join(15 * SLOWER)
        speaker.client.close()
        assert speaker.problem is None, speaker.problem
        with cluster.proxy.redis() as client:
            assert [client.publish(channel, "end") for channel in channels] == [len(listeners)] * len(channels)
        for listener in listeners:
            listener.join(15 * SLOWER)
            assert listener.problem is None, listener.problem
            for channel, heard in listener.heard.items():
                assert heard == [text for name, text in speaker.said if name == channel], channel
        assert set(speaker.said.values()) == {len(listeners)}, Counter(speaker.said.values())
        note(f"{len(speaker.said)} messages")


@case(timeout=60, variants=PLACES)
def resp3_pushes(make):
    """They come between the replies to other commands, and can be told from them."""
    with make() as place, door(place).connect() as listener, door(place).redis() as speaker:
        assert listener.command("HELLO", 3)[b"proto"] == 3

        def push():
            while not listener.buffer:
                assert listener.fill()
            assert listener.buffer.startswith(b">"), listener.buffer
            return listener.reply()

        for command in ("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"):
            listener.send_command(command, "news")
        assert [push() for _ in range(3)] == [[b"subscribe", b"news", 1], [b"psubscribe", b"news", 2], [b"ssubscribe", b"news", 1]]
        assert listener.command("SET", "k", "v") == "OK" and listener.command("GET", "k") == b"v"
        assert speaker.publish("news", "one") == 2 and speaker.execute_command("SPUBLISH", "news", "two") == 1
        assert [push() for _ in range(3)] == [
            [b"message", b"news", b"one"],
            [b"pmessage", b"news", b"news", b"one"],
            [b"smessage", b"news", b"two"],
        ]
        assert listener.command("INCR", "n") == 1


@case(timeout=60)
def counts_of_listeners():
    """They are those of the whole cluster, whichever proxy is asked, and follow who comes and goes."""
    with Cluster(3) as cluster, second_proxy(cluster) as other:
        nodes = [cluster.proxy, other, cluster["a"]]
        clients = [node.redis() for node in nodes[:2]]
        listeners = [node.connect() for node in nodes]
        for number, listener in enumerate(listeners):
            assert listener.command("SUBSCRIBE", "all") == [b"subscribe", b"all", 1]
            assert listener.command("SUBSCRIBE", f"own:{number}") == [b"subscribe", b"own:%d" % number, 2]
            assert listener.command("PSUBSCRIBE", "*") == [b"psubscribe", b"*", 3]
            assert listener.command("SSUBSCRIBE", "part") == [b"ssubscribe", b"part", 1]

        def counts(client):
            return {
                "channels": sorted(client.pubsub_channels()),
                "own": sorted(client.pubsub_channels("own:*")),
                "listeners": client.pubsub_numsub("all", "own:1", "none"),
                "patterns": client.pubsub_numpat(),
                "shard_channels": client.execute_command("PUBSUB", "SHARDCHANNELS"),
                "shard_listeners": client.execute_command("PUBSUB", "SHARDNUMSUB", "part", "all"),
            }

        everybody = {
            "channels": ["all", "own:0", "own:1", "own:2"],
            "own": ["own:0", "own:1", "own:2"],
            "listeners": [("all", 3), ("own:1", 1), ("none", 0)],
            "patterns": 1,
            "shard_channels": ["part"],
            "shard_listeners": ["part", 3, "all", 0],
        }
        nobody = {
            "channels": [],
            "own": [],
            "listeners": [("all", 0), ("own:1", 0), ("none", 0)],
            "patterns": 0,
            "shard_channels": [],
            "shard_listeners": ["part", 0, "all", 0],
        }
        for client in clients:
            assert counts(client) == everybody
        shares = []
        for name in "abc":
            with cluster[name].redis() as client:
                shares.append(counts(client))
        assert all(share["channels"] == everybody["channels"] for share in shares)
        assert sum(share["listeners"][0][1] for share in shares) == 3 and sum(share["shard_listeners"][1] for share in shares) == 3
        listeners.pop().close()
        for client in clients:
            eventually(lambda asked=client: asked.pubsub_numsub("all", "own:2") == [("all", 2), ("own:2", 0)], "one has gone")
        for listener in listeners:
            listener.close()
        for client in clients:
            eventually(lambda asked=client: counts(asked) == nobody, "all have gone")
            client.close()


@case(timeout=60, variants=PLACES)
def unsubscribe_from_everything(make):
    with make() as place, door(place).connect() as listener, door(place).redis() as speaker:
        assert listener.command("UNSUBSCRIBE") == [b"unsubscribe", None, 0]
        listener.send_command("SUBSCRIBE", "one", "two")
        listener.send_command("PSUBSCRIBE", "t*")
        assert [listener.reply()[2] for _ in range(3)] == [1, 2, 3]
        assert "only" in str(listener.command("GET", "k")) and listener.command("PING") == [b"pong", b""]
        assert "wrong number" in str(listener.command("PING", "a", "b"))
        listener.send_command("UNSUBSCRIBE")
        ended = [listener.reply() for _ in range(2)]
        assert sorted(reply[1] for reply in ended) == [b"one", b"two"] and [reply[2] for reply in ended] == [2, 1]
        eventually(lambda: speaker.pubsub_numsub("one", "two") == [("one", 0), ("two", 0)], "everybody knows")
        assert speaker.publish("one", "nobody") == 0 and speaker.publish("two", "by the pattern") == 1
        assert listener.reply() == [b"pmessage", b"t*", b"two", b"by the pattern"]
        assert listener.command("PUNSUBSCRIBE") == [b"punsubscribe", b"t*", 0]
        assert listener.command("GET", "k") is None
        eventually(lambda: speaker.publish("two", "nobody") == 0, "everybody knows")


@case(timeout=60, variants=PLACES)
def redis_cli_subscribe(make):
    with make() as place, door(place).redis() as speaker:
        node = door(place)
        with Terminal(["redis-cli", *node.certs.redis_cli_flags(), "-p", node.port, "SUBSCRIBE", "news"]) as terminal:
            confirmed = ['1) "subscribe"', '2) "news"', "3) (integer) 1"]
            terminal.ends_with(*confirmed)
            assert speaker.publish("news", "rain") == 1 and speaker.publish("news", "and sun") == 1
            messages = ['1) "message"', '2) "news"', '3) "rain"', '1) "message"', '2) "news"', '3) "and sun"']
            terminal.ends_with(*confirmed, *messages)


@case(timeout=60, variants={"proxy": lambda cluster: cluster.proxy, "dataserver": lambda cluster: cluster["b"]})
def stops_while_a_channel_is_down(choose):
    """A client that listens to a channel of a shard that is down does not hold up the end of its server."""
    with Cluster(2) as cluster:
        channel = keys_of(cluster.owners(), "a", 1)[0]
        with choose(cluster).connect() as listener:
            assert listener.command("SUBSCRIBE", channel) == [b"subscribe", channel.encode(), 1]
            cluster["a"].stop()
            choose(cluster).stop()
            assert listener.closed_within(2)


@case(timeout=60, variants=PLACES)
def listeners_are_clients_of_a_type(make):
    """CLIENT LIST and CLIENT KILL tell them from the others."""
    with make() as place, door(place).redis("admin") as admin, door(place).connect() as listener:
        assert listener.command("SUBSCRIBE", "news") == [b"subscribe", b"news", 1]
        assert [client["sub"] for client in admin.client_list(_type="pubsub")] == ["1"]
        assert all(client["sub"] == "0" for client in admin.client_list(_type="normal"))
        assert admin.execute_command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes") == 0
        assert admin.execute_command("CLIENT", "KILL", "TYPE", "pubsub") == 1 and listener.closed_within(5)


def transfer(cluster, leader):
    successor = cluster.address(cluster.followers()[0].name)
    result = cluster.proxy.ringhold("MEMBER", "TRANSFER", "a", successor, who="admin")
    assert result.returncode == 0, result.stdout + result.stderr
    eventually(lambda: cluster.leader() is not leader, "another one leads", 15 * SLOWER)


def kill(cluster, leader):
    leader.kill()
    cluster.leader()
    leader.start()
    cluster.wait_whole()


@case(timeout=90, variants={"killed": kill, "transferred": transfer})
def subscriptions_come_and_go_in_failovers(change_leader):
    """Each SUBSCRIBE and UNSUBSCRIBE is answered, whoever leads."""
    with ReplicatedCluster(3, 1) as cluster:
        answered, stopping = [0] * 4, threading.Event()

        def come_and_go(number):
            with cluster.proxy.connect(timeout=60) as listener:
                while not stopping.is_set():
                    assert listener.command("SUBSCRIBE", "news") == [b"subscribe", b"news", 1]
                    assert listener.command("UNSUBSCRIBE", "news") == [b"unsubscribe", b"news", 0]
                    answered[number] += 1

        threads = [threading.Thread(target=come_and_go, args=(number,), daemon=True) for number in range(len(answered))]
        for thread in threads:
            thread.start()
        for _ in range(3):
            change_leader(cluster, cluster.leader())
            before = list(answered)
            eventually(lambda least=before: all(now > then for now, then in zip(answered, least)), "everybody gets answers", 10 * SLOWER)
        stopping.set()
        for thread in threads:
            thread.join(10)


def add_shard(cluster, _leader):
    cluster.write(cluster.entries(*cluster.servers))
    cluster.wait_shards("ab")


@case(timeout=90, variants={"a_new_leader": transfer, "a_new_shard": add_shard})
def subscribers_are_counted_during_a_hand_over(hand_over):
    channels = [f"room:{number}" for number in range(40)]
    with ReplicatedCluster(3, 1, spare_shards=1) as cluster, cluster.proxy.connect() as listener, cluster.proxy.connect() as asker:
        for channel in channels:
            assert listener.command("SUBSCRIBE", channel)[0] == b"subscribe"
        with ThreadPoolExecutor() as pool:
            change = pool.submit(hand_over, cluster, cluster.leader())
            while not change.done():
                assert asker.command("PUBSUB", "NUMSUB", *channels)[1::2] == [1] * len(channels)
                assert len(asker.command("PUBSUB", "CHANNELS")) == len(channels)
            change.result()


@case(timeout=60, variants=PLACES)
def a_slow_subscriber_is_disconnected_and_others_go_on(make):
    """At 32 MiB that wait for it, beside what the kernel holds."""
    mebibyte = b"x" * (1 << 20)
    with make() as place, door(place).connect(receive_buffer=4096) as slow, door(place).connect() as quick, door(place).connect() as speaker:
        for listener in (slow, quick):
            assert listener.command("SUBSCRIBE", "news") == [b"subscribe", b"news", 1]

        def publish(number):
            text = b"%d" % number + mebibyte
            listeners = speaker.command("PUBLISH", "news", text)
            assert quick.reply() == [b"message", b"news", text], f"message {number} is another one"
            return listeners

        dropped_at = next((number for number in range(64) if publish(number) == 1), None)
        assert dropped_at is not None and dropped_at >= 32, dropped_at
        door(place).wait_log("it does not read its messages, and 3[23] MiB are waiting")
        assert slow.closed_within(10)
        assert publish(64) == 1
