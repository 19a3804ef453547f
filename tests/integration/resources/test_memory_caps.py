"""No client can end a server: with the manual's flags, each stays within the manual's rule, and starts again."""

import contextlib

from harness.case import SANITIZED, case, expect_limit, note
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

MB = 1 << 20
KEYS_MB = 64
FLAGS = ["--max-memory", f"{KEYS_MB}mb", "--buffer-memory", "32mb", "--script-memory", "32mb", "--eviction", "none"]

GREEDY = [
    ["SRANDMEMBER", "{t}set", -4_000_000],
    ["HRANDFIELD", "{t}hash", -4_000_000, "WITHVALUES"],
    ["ZRANDMEMBER", "{t}zset", -4_000_000],
    ["MGET", *["{t}large"] * 200],
    ["HMGET", "{t}hash", *["field"] * 200_000],
    ["SORT", "{t}list", "BY", "nosort", "GET", "{t}w*"],
    ["SORT", "{t}list", "BY", "nosort", "GET", "{t}w*", "STORE", "{t}result"],
    ["SORT", "{t}list", "BY", "nosort", *["GET", "#"] * 3000, "STORE", "{t}result"],
    ["LCS", "{t}w1", "{t}w1", "IDX"],
    ["EVAL", "local t = {} for i = 1, 200 do t[i] = ARGV[1] end return t", 1, "{t}large", b"x" * (4 * MB)],
]


def peak_mb(server):
    with open(f"/proc/{server.process.pid}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) // 1024


def rule_mb(is_durable):
    return 1.2 * KEYS_MB + 3 * 32 + 32 + (128 if is_durable else 16)


def ask_for_too_much(say):
    element = b"e" * 2000
    assert say("SADD", "{t}set", element) == say("ZADD", "{t}zset", 1, element) == say("HSET", "{t}hash", "field", element) == 1
    assert say("MSET", "{t}large", b"x" * (4 * MB), "{t}w1", b"w" * 100_000) == "OK"
    assert say("RPUSH", "{t}list", *[1] * 10_000) == 10_000
    for command in GREEDY:
        assert isinstance(say(*command), Exception), command[:3]
        assert say("MULTI") == "OK" and say(*command) == say("INCR", "{t}count") == "QUEUED"
        reply = say("EXEC")
        if command[0] == "LCS":  # Redis has this limit, too.
            assert isinstance(reply[0], Exception) and reply[1] == 1, reply
        else:
            assert str(reply).startswith("EXECABORT"), command[:3]
    assert say("EXISTS", "{t}result") == 0 and say("GET", "{t}count") == b"1"

    # Redis lets these pass its limit, and so does Ringhold, up to a ceiling.
    assert say("XGROUP", "CREATE", "{t}stream", "group", "$", "MKSTREAM") == "OK"
    for number in range(200):
        reply = say("XREADGROUP", "GROUP", "group", b"%d" % number + b"c" * MB, "COUNT", 1, "STREAMS", "{t}stream", 0)
        if isinstance(reply, Exception):
            break
    assert "OOM" in str(reply) and number > KEYS_MB / 2, number
    assert say("DEL", "{t}stream") == 1


@case(timeout=60)
def a_cache_refuses_what_does_not_fit():
    with standalone(*FLAGS) as server, server.connect(timeout=30) as connection:
        ask_for_too_much(connection.command)
        note(f"peak: {peak_mb(server)} MB of {rule_mb(False):.0f}")
        expect_limit(SANITIZED or peak_mb(server) <= rule_mb(False), peak_mb(server))


@case(timeout=60)
def one_entry_wakes_many_readers():
    """Each gets a copy of its own. Those that do not read theirs may be closed."""
    with standalone(*FLAGS) as server, contextlib.ExitStack() as stack:
        readers = [stack.enter_context(server.connect()) for _ in range(50)]
        for reader in readers:
            reader.send_command("XREAD", "BLOCK", 0, "STREAMS", "stream", "$")
        with server.redis() as client:
            eventually(lambda: client.info("clients")["blocked_clients"] == len(readers), "all readers wait")
            client.xadd("stream", {"field": b"x" * (8 * MB)})
            eventually(lambda: client.info("clients")["blocked_clients"] == 0, "all readers are woken")
        expect_limit(SANITIZED or peak_mb(server) <= rule_mb(False), peak_mb(server))


@case(timeout=60)
def a_pop_delivers_what_it_removes():
    with standalone(*FLAGS) as server, server.connect(timeout=30) as connection:
        say = connection.command
        for _ in range(42):
            say("RPUSH", "list", b"x" * MB)
        assert "too large" in str(say("LPOP", "list", 40))
        assert len(say("LPOP", "list", 16)) == 16
        assert say("LLEN", "list") == 26
        assert say("DEL", "list") == 1 and say("SETRANGE", "string", 40 * MB, "x") == 40 * MB + 1
        assert "too large" in str(say("GETDEL", "string"))
        assert say("STRLEN", "string") == 40 * MB + 1


@case(timeout=60, variants={"proxy": lambda cluster: cluster.proxy, "leader": ReplicatedCluster.leader}, slow=True)
def many_pops_at_once_deliver_more_than_the_buffers_hold(door):
    with ReplicatedCluster(1, flags=FLAGS) as cluster, contextlib.ExitStack() as stack:
        workers = [stack.enter_context(door(cluster).connect(timeout=30)) for _ in range(60)]
        for pop in (["LPOP", "jobs"], ["BLPOP", "jobs", 0]):
            for number in range(len(workers)):
                assert workers[0].command("RPUSH", "jobs", b"x" * 1_000_000) == number + 1
            for worker in workers:
                worker.send_command(*pop)
            replies = [worker.reply() for worker in workers]
            assert [str(reply) for reply in replies if isinstance(reply, Exception) or reply is None] == [], pop


@case(timeout=120)
def replicas_refuse_what_does_not_fit_and_start_again():
    with ReplicatedCluster(flags=FLAGS) as cluster:
        with cluster.proxy.connect(timeout=30) as connection:
            ask_for_too_much(connection.command)
        servers = list(cluster.servers.values())
        peaks = [peak_mb(server) for server in servers]
        for server in servers:
            server.kill()
        for server in servers:
            server.start()
        cluster.wait_whole()
        with cluster.proxy.redis() as client:
            assert int(client.get("{t}count")) == 1
        peaks += [peak_mb(server) for server in servers]
        note(f"peaks: {peaks} MB of {rule_mb(True):.0f}")
        assert SANITIZED or max(peaks) <= rule_mb(True)
