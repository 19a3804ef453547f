"""The options that the client shares with redis-cli: -u, --eval, --csv, --memkeys and --hotkeys. redis-cli is the reference."""

import contextlib
import json
import re
import threading
import urllib.parse

from harness import redis_releases, users, workspace
from harness.case import FULL, case
from harness.cluster import Cluster, standalone
from harness.processes import run
from harness.replicas import ReplicatedCluster

PASSWORD = "s3cret @:/%?#é"
NO_SETTINGS = {"XDG_CONFIG_HOME": "/nonexistent"}


def ours(node, *words, **env):
    """With the certificates that it chooses itself."""
    return run([workspace.CLIENT, *words], env={**NO_SETTINGS, "RINGHOLD_CERTS": str(node.certs.folder), **env})


def theirs(release, node, *words, input=None):
    program = "redis-cli" if release == "redis7" else redis_releases.program(release).with_name("redis-cli")
    return run([program, *node.certs.redis_cli_flags(), "-p", node.port, *words], input=input)


# Redis 8 comes from conda-forge, at full length only.
against_redis_cli = case(variants={name: name for name in redis_releases.RELEASES if name.startswith("redis")}, slow=FULL)


@against_redis_cli
def url_as_in_redis_cli(release):
    with standalone() as server, server.connect("admin") as admin:
        assert admin.command("ACL", "SETUSER", "j@e", "on", f">{PASSWORD}", "~*", "+@all") == "OK"
        assert admin.command("ACL", "SETUSER", "default", f">{PASSWORD}") == "OK"
        secret, place = urllib.parse.quote(PASSWORD, safe=""), f"127.0.0.1:{server.port}"
        for words, user, database in (
            ([f"rediss://j%40e:{secret}@{place}/3"], "j@e", 3),
            ([f"REDISS://{secret}@{place}/"], "default", 0),
            ([f"redis://default:{secret}@{place}"], "default", 0),
            ([f"rediss://{secret}@127.0.0.1/2", "-p", server.port], "default", 2),
            ([f"rediss://j%40e:wrong@{place}/3", "-n", "4", "-a", PASSWORD], "j@e", 4),
        ):
            for result in (ours(server, "-u", *words, "CLIENT", "INFO"), theirs(release, server, "-u", *words, "CLIENT", "INFO")):
                assert f" db={database} " in result.stdout and f" user={user} " in result.stdout, result
        # Beyond redis-cli: an empty user, and @ and / as they are. The URL beats the environment and earlier options.
        url = f"rediss://:{PASSWORD.replace('%', '%25')}@{place}/1"
        result = ours(server, "-p", "1", "-n", "5", f"--url={url}", "CLIENT", "INFO", RINGHOLD_ADDR="127.0.0.1:1", RINGHOLD_PASSWORD="other")
        assert " db=1 " in result.stdout, result
        assert "127.0.0.1:1:" in ours(server, "-u", url, "--addr", "127.0.0.1:1", "PING").stderr
        for url in ("rediss://[::1]:1/2", "rediss://a:b@[::1]"):
            assert "[::1]:1:" in ours(server, "-p", "1", "-u", url, "PING").stderr


@case()
def url_of_a_tenant_and_wrong_urls():
    with Cluster(1) as cluster:
        added = cluster.proxy.ringhold("tenant", "add", "shop", who="admin").stdout
        url = re.search(r"^url +(\S+)$", added, re.MULTILINE)[1]
        assert ours(cluster.proxy, "-u", url, "SET", "k", "v").stdout == "OK\n"
        assert ours(cluster.proxy, "-u", url, "ACL", "WHOAMI").stdout == "shop\n" and cluster.proxy.ringhold("DBSIZE").stdout == "0\n"
        good = f"rediss://joe:s3cret@127.0.0.1:{cluster.proxy.port}"
        for words, told in (
            (["-u", good, "PING"], "WRONGPASS"), (["-u", "joe:s3cret@127.0.0.1"], "must begin with"), (["-u", ""], "the value is empty"),
            (["-u", "rediss://joe:s3cret"], "HOST:PORT"), (["-u", "rediss://s3cret%2@127.0.0.1"], "%25"), (["-u", f"{good}/s3cret"], "number of a database"),
            (["-u", f"{good}?password=s3cret"], "no options"), (["--addr", good], "after -u"), (["-h", good], "after -u"), ([good], "after -u"),
            (["status", good], "after -u"), ([f"-u{good}"], "after -u"), (["restore", "dir", "-u", f"{good}/3"], "cannot name a database"),
            (["-u", good, "tunnel", "--port", "0"], "only host and port"),
        ):  # fmt: skip
            result = ours(cluster.proxy, *words)
            assert result.returncode != 0 and told in result.stderr and "s3cret" not in result.stdout + result.stderr, result
        assert "s3cret" not in ours(cluster.proxy, "PING", RINGHOLD_ADDR=good).stderr


@against_redis_cli
def eval_as_in_redis_cli(release):
    script = workspace.new_folder("eval") / "my script.lua"
    text = "#!lua\n-- é\nreturn {#KEYS, KEYS, ARGV, [[é\n]]}\n"
    with standalone() as server:
        script.write_text(text)
        for words in ([], ["status"], ["{a}1", "{a}2", ",", "x", ",", "-1"], [",", "x"], ["a,", ","]):
            result = server.ringhold("--no-raw", "--eval", script, *words)
            assert (result.returncode, result.stdout) == (0, theirs(release, server, "--no-raw", "--eval", script, *words).stdout), result
        expected = "1\nk\nx\né\n\n"
        assert server.ringhold("--eval", "-", "k", ",", "x", input=text).stdout == expected
        assert server.ringhold("-x", "--eval", script, "k", input="x").stdout == expected
        assert server.ringhold("-r", "2", "--eval", script, "k", ",", "x").stdout == 2 * expected
        for encoding, line_end in (("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r")):
            script.write_bytes(text.replace("\n", line_end).encode(encoding))
            assert server.ringhold("--eval", script, "k", ",", "x").stdout == expected, encoding
        for content, told in (("\nreturn “a”", "line 2 has a typographic"), ("return 1\n\0", "line 2: there is a zero byte"), ("", "the script is empty")):
            script.write_text(content)
            result = server.ringhold("--eval", script, input=b"")  # Lua quotes a part of the character
            assert result.returncode == 1 and f"{script}: {told}".encode() in result.stderr, result
        assert "No such file" in server.ringhold("--eval", "none.lua").stderr


@against_redis_cli
def csv_as_in_redis_cli(release):
    commands = r"""SET k "a,\"b\"\n\xff\xc3\xa9"
        GET k
        GET none
        INCR k
        STRLEN k
        MGET k none k
        LRANGE none 0 -1
        HGETALL h
        ZSCORE z m
        SMEMBERS s
        EVAL "return {1,{},{'a',{2}},redis.error_reply('E x')}" 0
        EVAL "redis.setresp(3) return true" 0
        """
    with standalone() as server:
        server.ringhold(input="HSET h f v\nZADD z 1.5 m\nSADD s m\n")
        for version in ("2", "3"):
            expected = theirs(release, server, "--csv", f"-{version}", input=commands).stdout
            assert len(expected.splitlines()) == 12 and server.ringhold("--csv", "--resp", version, input=commands).stdout == expected, expected
        for words in (["MGET", "k", "none"], ["--scan", "--pattern", "h"], ["INFO", "keyspace"]):
            assert server.ringhold("--csv", *words).stdout == theirs(release, server, "--csv", *words).stdout, words
        assert re.fullmatch(r"([\d.]+,){3}2\n", server.ringhold("--csv", "--latency", "-r", "2").stdout)
        for words in (["--json", "PING"], ["status"], ["--stat"]):
            assert server.ringhold("--csv", *words).returncode == 2, words


@against_redis_cli
def memkeys_as_in_redis_cli(release):
    with Cluster(3) as cluster, cluster.proxy.redis() as client:
        cluster.fill(1200)
        client.set("big \x1b", "x" * 50_000)
        client.rpush("list", *range(2000))
        found = json.loads(cluster.proxy.ringhold("--memkeys", "--top", "2", "--json").stdout)
        assert found["keys"] == [{"key": key, "type": client.type(key), "bytes": client.memory_usage(key)} for key in ("big \x1b", "list")], found
        summary = theirs(release, cluster.proxy, "--memkeys").stdout
        for kind, sums in found["types"].items():
            assert f"\n{sums['keys']} {kind}s with {sums['bytes']} bytes" in summary, (found, summary)
        text = cluster.proxy.ringhold("--memkeys").stdout
        assert text.splitlines()[1].endswith(r'string  "big \x1b"') and "1,202 keys" in text, text
        rows = cluster.proxy.ringhold("--csv", "--memkeys-samples", "0", "--pattern", "l*").stdout
        assert rows == f'"list","list",{client.memory_usage("list")}\n', rows


@contextlib.contextmanager
def traffic(node):
    """Each round uses "hot key" three times, "warm" twice, and a new key once."""
    stop = threading.Event()

    def work():
        with node.redis() as client, node.redis(db=1) as other:
            for number in range(100_000):
                client.mget("hot key", "warm", f"cold:{number}")
                client.set("hot key", "v" * 2000)
                client.eval("return redis.call('get', KEYS[1])", 1, "hot key")
                client.incr("warm")
                other.get("elsewhere")
                if stop.wait(0.01):
                    return

    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


@case(slow=True)
def hotkeys_without_lfu():
    """On durable shards with the default policy and the default certificates, as cluster/up has them."""
    with ReplicatedCluster(1, 3) as cluster:
        proxy = cluster.proxy
        with traffic(proxy):
            text = ours(proxy, "-p", proxy.port, "--hotkeys").stdout
        assert "Method: MONITOR for " in text and "other databases" in text and "elsewhere" not in text, text
        (hot, first), (warm, second) = re.findall(r'^ *([\d,]+) .*% +"(.*)"$', text, re.MULTILINE)[:2]
        assert (first, second) == ("hot key", "warm") and abs(2 * int(hot.replace(",", "")) - 3 * int(warm.replace(",", ""))) <= 12, text
        # Without the role admin there is no MONITOR.
        proxy.ringhold("GET", "warm")
        text = proxy.ringhold("--hotkeys").stdout
        assert "role admin" in text and "Method: OBJECT IDLETIME" in text and '"warm"' in text, text
        refused = proxy.ringhold("--hotkeys", "--duration", "1")
        assert refused.returncode == 1 and "NOPERM" in refused.stderr, refused
        idle = json.loads(proxy.ringhold("--hotkeys", "--duration", "100ms", "--json", who="admin").stdout)
        assert (idle["method"], idle["keys"]) == ("monitor", []), idle


@against_redis_cli
def hotkeys_with_lfu_as_in_redis_cli(release):
    with Cluster(3, dataserver_flags=("--max-memory", "64mb", "--eviction", "allkeys-lfu")) as cluster:
        cluster.fill(700)
        cluster.proxy.ringhold(input="5000 GET key:7\n200 GET key:8\n")
        found = json.loads(cluster.proxy.ringhold("--hotkeys", "--json").stdout)
        expected = re.findall(r"counter: \d+\tkeyname: \W*(key:\d+)", theirs(release, cluster.proxy, "--hotkeys").stdout)
        assert found["method"] == "freq" and len(found["keys"]) == len(expected), (found, expected)
        assert [key["key"] for key in found["keys"][:2]] == expected[:2] == ["key:7", "key:8"], (found, expected)


@case()
def bgsave_at_a_proxy_points_to_backup():
    with Cluster(1) as cluster:
        for command in ("BGSAVE", "BGSAVE SCHEDULE", "SAVE", "LASTSAVE"):
            reply = users.ask(cluster.proxy, command)
            assert users.says(reply, f"ERR '{command.split()[0].lower()}' is not available here; `ringhold backup DIR`"), reply
