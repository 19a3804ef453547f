"""The sweep and the rows of mixed traffic measure what they say: a few cells and rows, beside the Redis that came with redis-cli."""

import contextlib
import functools
import json
import socket
import ssl
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from harness import certs, npm, workspace
from harness.case import case
from harness.cluster import standalone
from harness.processes import run
from harness.resp import encode

FOLDER = workspace.ROOT / "tests" / "compare"
EVERY_CALL = """
import sys
sys.path.insert(0, sys.argv[1])
import argparse, command_line, command_calls, command_costs, command_values
from harness import workspace

def send_all(bench):
    with command_costs.servers(bench, "cache") as (ours, theirs):
        calls, _ = command_calls.all_calls(ours.connection, theirs.connection)
        for call in calls:
            ours.prepare(call, command_values.SIZES["small"])
            ours.cost_us(call, 2)
    return len(calls)

arguments = argparse.Namespace(cache=workspace.new_folder("compare"), suite="", no_download=True, rounds=1, quick=True)
print(command_line.measured(arguments, [], send_all))
"""


@functools.cache
def cache():
    return workspace.new_folder("compare")


def measured(program, *arguments):
    """Its document and what it has printed."""
    file = workspace.new_folder("figures") / "figures.json"
    result = run([sys.executable, FOLDER / program, "--no-download", "--cache", cache(), "--json", file, *arguments], 100)
    assert result.returncode == 0, result.stdout + result.stderr
    return json.loads(file.read_text()), result.stdout


@functools.cache
def swept():
    cells = "cache.deep.db0.*+stream.same,cache.many.whole.script+waiting.other,durable.deep.db0.read+read.other,durable.deep.db0.write+write.other"
    return measured("sweep", "--cells", cells, "--milliseconds", 30, "--again", 1)


@case(timeout=120, alone=True)
def sweep_counts_commits_and_shows_the_worst_first():
    """Every kind is among the cells, and none gets an error."""
    document, printed = swept()
    cells = {cell["name"]: cell for cell in document["cells"]}
    assert len(cells) == 12 and [line.split()[0] for line in printed.splitlines() if "+" in line] == list(cells), printed
    speeds = [cell["speed"] for cell in cells.values()]
    assert speeds == sorted(speeds) and speeds[0] > 0, speeds
    assert sorted(len(cell["rounds"]) for cell in cells.values()) == [1] * 10 + [3] * 2, cells
    for cell in cells.values():
        quotients = sorted(samples["ringhold"]["ops_per_s"] / samples["redis"]["ops_per_s"] for samples in cell["rounds"])
        assert cell["speed"] == quotients[len(quotients) // 2], cell
    reads, writes = cells["durable.deep.db0.read+read.other"], cells["durable.deep.db0.write+write.other"]
    assert reads["commits"] < 0.5 < writes["commits"] < 3, (reads, writes)
    assert all(sample["p50_ms"] >= 2 for samples in writes["rounds"] for sample in samples.values()), writes  # both wait for a slow sync


@case(timeout=120, slow=True)
def every_row_has_a_call_that_succeeds_or_a_reason():
    result = run([sys.executable, "-B", "-c", EVERY_CALL, FOLDER], 100)
    assert result.returncode == 0 and int(result.stdout) > 350, result.stdout + result.stderr


@case(timeout=120, alone=True)
def an_error_or_a_miss_is_no_success():
    swept()  # which compiles the load generator
    good, file = certs.good(), workspace.new_folder("traffic") / "pipelines"
    with standalone() as server:
        for commands, refusal in (
            ([("SET", "a", "-1\r\n-ERR"), ("MGET", "a", "a")], None),
            ([("MULTI",), ("INCR", "a"), ("EXEC",)], "an unexpected reply: -ERR"),
            ([("MGET", "a", "missing")], "an unexpected reply: $-1"),
        ):
            pipeline = b"".join(encode(*words) for words in commands)
            file.write_bytes(b"%d %d\n%s" % (len(commands), len(pipeline), pipeline))
            result = run([cache() / "tools" / "replay", server.port, good.cert("client"), good.key("client"), good.ca], input=f"3 0 0 {file}\n")
            if refusal:
                assert result.returncode == 1 and refusal in result.stderr, result
            else:
                assert result.returncode == 0 and json.loads(result.stdout)["commands"] == 6, result


@case(timeout=120, alone=True)
def waitaof_is_checked_and_is_no_request():
    """The server is a fake, since Debian 12's Redis has no WAITAOF. It sends its reply late and byte by byte."""
    swept()  # which compiles the load generator
    good, file = certs.good(), workspace.new_folder("traffic") / "pipelines"
    pipeline = encode("SET", "a", "1") * 2
    file.write_bytes(b"2 %d\n%s" % (len(pipeline), pipeline))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(good.cert("server"), good.key("server"))

    def serve(listener, reply):
        with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
            assert connection.recv(1024) == pipeline
            connection.sendall(b"+OK\r\n" * 2)
            assert connection.recv(1024) == encode("WAITAOF", 1, 1, 0)
            time.sleep(0.1)
            with contextlib.suppress(OSError):  # the generator leaves at the first wrong byte
                for byte in reply:
                    connection.sendall(bytes([byte]))

    synced = (b"*2\r\n:1\r\n:1\r\n", b"*2\r\n:1\r\n:2\r\n")
    for reply in (*synced, b"*2\r\n:1\r\n:0\r\n", b"*2\r\n:0\r\n:2\r\n", b"-ERR unknown command\r\n"):
        with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
            listener.settimeout(30)
            served = pool.submit(serve, listener, reply)
            result = run([cache() / "tools" / "replay", listener.getsockname()[1], good.cert("client"), good.key("client"), good.ca], input=f"1 0 1 {file}\n")
            served.result()
        if reply in synced:
            seen = json.loads(result.stdout)
            assert seen["commands"] == 2 and seen["p99_ms"] >= 100 and 0 < seen["ops_per_s"] <= 20, result
        else:
            assert result.returncode == 1 and "an unexpected reply to WAITAOF" in result.stderr, result


@case(timeout=120, alone=True)
def parts_of_a_pipeline_go_to_their_servers_in_order():
    """The second server lacks the key. The last part would fail if it were sent before the blocking command has timed out."""
    swept()  # which compiles the load generator
    good, file = certs.good(), workspace.new_folder("traffic") / "pipelines"
    parts = [(b"0 + 0", ("SET", "a", "1", "PX", 100)), (b"1 > 1", ("BLPOP", "a", 0.3)), (b"0 . 1", ("GET", "a"))]
    with standalone() as first, standalone() as second:
        command = [cache() / "tools" / "replay", f"{first.port},{second.port}", good.cert("client"), good.key("client"), good.ca]
        for sent, refusal in ((parts, None), ([(b"0 . 1", ("PING",))], "an unexpected reply: +PONG"), ([(b"2 . 0", ("PING",))], "more servers than")):
            file.write_bytes(b"".join(b"1 %d %s\n%s" % (len(encode(*words)), fields, encode(*words)) for fields, words in sent))
            result = run(command, input=f"1 0 0 {file}\n")
            if refusal:
                assert result.returncode == 1 and refusal in result.stderr, result
            else:
                seen = json.loads(result.stdout)
                assert (seen["pipelines"], seen["commands"]) == (1, 3) and min(seen["quantiles_ms"]) >= 300, result


@case(timeout=120, alone=True)
def choices_include_a_compaction_in_every_shard():
    """Redis Cluster would answer MOVED if a command went to the wrong primary. A transaction after WATCH waits for one slow sync."""
    names = "choice.single.set.d16,choice.replicated.set.d16,choice.slow.watch"
    document, printed = measured("run", "--choices", "--rows", names, "--peers", "redis*", "--quick", "--rounds", 1)
    single, replicated, watch = ({name: data["metrics"] for name, data in row["systems"].items()} for row in document["rows"])
    assert {name: metrics["compactions"]["median"] for name, metrics in single.items()} == {"ringhold": 1, "redis": 1}, single
    assert {name: metrics["compactions"]["median"] for name, metrics in replicated.items()} == {"ringhold": 3, "redis-cluster": 3}, replicated
    assert watch["ringhold"]["p50_ms"]["median"] >= 2 and watch["redis"]["p50_ms"]["median"] >= 2, watch
    assert printed.count(" target ") == 2, printed


@case(timeout=240, alone=True)
def rows():
    npm.modules(workspace.APPLICATIONS)
    about = {"mixed.durable.get_set": "pipelines_per_s", "mixed.idle.d16": "idle_growth", "programs.cache.ioredis": "requests_per_s"}
    document, _ = measured("run", "--rows", ",".join(about), "--quick", "--rounds", 1)
    systems = {row["name"]: row["systems"] for row in document["rows"]}
    for name, metric in about.items():
        assert all(systems[name][system]["metrics"][metric]["median"] > 0 for system in ("ringhold", "redis")), systems[name]
    assert systems["mixed.durable.get_set"]["ringhold"]["metrics"]["commits"]["median"] > 0.5, systems
