"""A server that is merely working keeps its leadership, and its clients get their replies."""

import threading
import time

import redis
from harness.case import case
from harness.cluster import standalone
from harness.replicas import ReplicatedCluster
from harness.wait import eventually

# Takes ARGV[1] seconds on any machine.
SPIN = """local function now() local t = redis.call('TIME') return t[1] + t[2] / 1e6 end
local began = now() while now() - began < tonumber(ARGV[1]) do end return redis.call('INCR', KEYS[1])"""


def terms(cluster):
    return [replica["term"] for replica in cluster.status()["shards"][0]["replicas"]]


@case(timeout=90, alone=True)
def short_scripts_and_long_transactions_cost_no_term():
    """Each takes longer than an election time-out and the proxy's deadline."""
    with ReplicatedCluster(3, 1, "--deadline", "1s") as cluster, cluster.proxy.redis(socket_timeout=60) as client:
        client.sadd("{k}members", *range(5000))
        name = client.script_load(SPIN)
        cluster.wait_whole()
        before = terms(cluster)
        for is_transaction in (False, True):
            with client.pipeline(transaction=is_transaction) as pipe:
                for _ in range(500):
                    pipe.evalsha(name, 1, "{k}count", 0.003)
                assert pipe.execute() == list(range(1, 501))
            client.delete("{k}count")
        unions, took = 10, 0.0
        while took < 1:
            began = time.monotonic()
            with client.pipeline(transaction=True) as pipe:
                for _ in range(unions):
                    pipe.zunionstore("{k}scores", ["{k}members"])
                assert pipe.execute() == [5000] * unions
            took = time.monotonic() - began
            unions = int(unions * min(8, 1.3 / took)) + 1
            assert client.set("{k}next", 1), "the followers are busy with it now"
        assert terms(cluster) == before


@case(timeout=60)
def a_function_is_seen_and_killed_whatever_it_spends_its_time_on():
    """Few instructions and few commands, each of which takes long."""
    bodies = {
        "lpos": "while true do redis.call('LPOS', 'list', 'absent') end",
        "join": "local a = string.rep('x', 4e6) while true do local b = a .. a end",
        "catch": "while true do pcall(error, 'no') end",
    }
    code = "".join(f"redis.register_function('{name}', function() {body} end)\n" for name, body in bodies.items())
    with standalone() as server, server.redis(socket_timeout=50) as client, server.redis("admin") as admin:
        client.rpush("list", *range(50_000))
        admin.execute_command("FUNCTION", "LOAD", "#!lua name=slow\n" + code)
        admin.config_set("busy-reply-threshold", 1)
        for name in bodies:
            errors = []

            def call(name=name, errors=errors):
                try:
                    client.execute_command("FCALL", name, 0)
                except redis.ResponseError as error:
                    errors.append(str(error))

            thread = threading.Thread(target=call)
            thread.start()
            eventually(lambda name=name: name in str(admin.execute_command("FUNCTION", "STATS")), "the function is running", 20)
            admin.execute_command("FUNCTION", "KILL")
            thread.join()
            assert len(errors) == 1 and "killed" in errors[0], errors


@case(timeout=60, slow=True)
def commands_that_wait_outlast_a_slow_script():
    """Their deadline passes while they wait for it."""
    with standalone("--deadline", "700ms") as server, server.redis() as client, server.redis() as reader, server.redis() as listener:
        thread = threading.Thread(target=lambda: client.eval(SPIN, 1, "count", 2))
        thread.start()
        time.sleep(0.3)
        subscription = listener.pubsub()
        subscription.subscribe("news")
        assert not reader.xread({"stream": "$"}, block=100)
        assert subscription.get_message(timeout=10)["type"] == "subscribe"
        thread.join()
