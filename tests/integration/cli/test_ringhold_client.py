"""The client `ringhold`: one-shot, piped, JSON, status, and what its exit status says."""

import base64
import json
import os
import pty
import select
import signal
import subprocess
import time

from harness import certs as certificates
from harness import workspace
from harness.case import case, expect_limit
from harness.cluster import Cluster, standalone
from harness.processes import run
from harness.wait import eventually


@case()
def one_shot():
    with Cluster(2) as cluster:
        def ringhold(*words, **options):
            return cluster.proxy.ringhold(*words, **options)

        result = ringhold("SET", "k", "a value")
        assert (result.returncode, result.stdout, result.stderr) == (0, "OK\n", ""), result
        # As redis-cli does when its output is no terminal: values as they are.
        for words in (("GET", "k"), ("GET", "none"), ("INCR", "n"), ("MGET", "k", "none", "n"), ("PING",), ("STRLEN", "k")):
            ours, theirs = ringhold(*words), cluster.proxy.redis_cli(*words)
            assert words[0] == "INCR" or ours.stdout == theirs.stdout, (words, ours.stdout, theirs.stdout)
            assert ours.returncode == 0
        result = ringhold("INCR", "k")
        assert result.returncode == 1 and "not an integer" in result.stdout + result.stderr, result
        result = ringhold("NOSUCH")
        assert result.returncode == 1 and "unknown command" in result.stdout + result.stderr, result
        # A word of its own and a command of the same name.
        assert ringhold("--", "GET", "k").stdout == "a value\n"
        assert ringhold("--", "status").returncode == 1


@case()
def in_a_database():
    """-n: for one command, for a script, and what a server says against it."""
    with standalone() as server:
        assert server.ringhold("-n", "3", "SET", "k", "three").stdout == "OK\n"
        assert server.ringhold("GET", "k").stdout == "\n"
        assert server.ringhold("--database", "3", input="GET k\nDBSIZE\n").stdout.splitlines() == ["three", "1"]
        assert server.redis_cli("-n", "3", "GET", "k").stdout == "three\n"
        refused = server.ringhold("-n", "99", "GET", "k")
        assert refused.returncode == 1 and "SELECT 99 was refused: ERR DB index is out of range" in refused.stderr, refused
        assert server.ringhold("-n", "x", "GET", "k").returncode == 2


@case()
def piped():
    with standalone() as server:
        result = server.ringhold(input='SET a "1 2"\nGET a\n\nINCR n\nGET "a"\n')
        assert result.returncode == 0 and result.stdout.splitlines() == ["OK", "1 2", "1", "1 2"], result
        result = server.ringhold(input="SET a x\nINCR a\nGET a\n")
        assert result.returncode == 1, "an error reply in the script must show in the exit status"
        assert result.stdout.splitlines()[0] == "OK" and result.stdout.splitlines()[-1] == "x", result
        many = "".join(f"SET k{number} {number}\nGET k{number}\n" for number in range(3000))
        lines = server.ringhold(input=many).stdout.splitlines()
        assert lines == [word for number in range(3000) for word in ("OK", str(number))]


@case()
def json_output():
    with standalone() as server:
        def ask(*words):
            result = server.ringhold("--json", *words)
            return result.returncode, json.loads(result.stdout)

        assert ask("SET", "k", "v\né") == (0, "OK")
        assert ask("GET", "k") == (0, "v\né")
        assert ask("GET", "none") == (0, None)
        assert ask("INCR", "n") == (0, 1)
        assert ask("MGET", "k", "none") == (0, ["v\né", None])
        with server.redis() as client:
            client.set("raw", b"\xff\x00\xfe")
        assert ask("GET", "raw") == (0, {"base64": base64.b64encode(b"\xff\x00\xfe").decode()})
        status, answer = ask("INCR", "k")
        assert status == 1 and "not an integer" in json.dumps(answer), answer
        # One document per reply, one per line or not: they parse one after the other.
        output = server.ringhold("--json", input="GET k\nGET none\nMGET k n\n").stdout
        decoder, documents = json.JSONDecoder(), []
        while output := output.lstrip():
            document, end = decoder.raw_decode(output)
            documents.append(document)
            output = output[end:]
        assert documents == ["v\né", None, ["v\né", "1"]], documents


@case()
def status():
    with Cluster(3) as cluster:
        with cluster.proxy.redis() as client:
            for number in range(300):
                client.set(f"k:{number}", "v")

        def counted():
            status = cluster.status()
            return sum(shard["keys"] or 0 for shard in status["shards"]) == 300 and status

        status = eventually(counted, "the status counts the keys", 15)
        assert {"cluster", "epoch", "shards", "migration", "pending"} <= status.keys(), status
        assert [shard["name"] for shard in status["shards"]] == ["a", "b", "c"]
        for shard in status["shards"]:
            assert {"name", "share", "slots", "keys", "bytes", "ops", "replicas"} <= shard.keys(), shard
            assert {"addr", "role", "state", "lag"} <= shard["replicas"][0].keys(), shard
            assert shard["replicas"][0]["addr"] == f"127.0.0.1:{cluster[shard['name']].port}"
        assert sum(shard["slots"] for shard in status["shards"]) == 16384
        text = cluster.proxy.ringhold("status")
        assert text.returncode == 0
        for name in "abc":
            assert f"127.0.0.1:{cluster[name].port}" in text.stdout, text.stdout
        # A shard that is gone is shown so, and soon.
        cluster["b"].kill()
        started = time.monotonic()
        result = cluster.proxy.ringhold("status", "--json")
        expect_limit(time.monotonic() - started < 5, "status waits for the dead")
        states = {shard["name"]: shard["replicas"][0]["state"] for shard in json.loads(result.stdout)["shards"]}
        assert states["b"] != states["a"] == states["c"], states


@case()
def exit_statuses():
    with standalone() as server:
        flags = certificates.good().client_flags()
        nobody = workspace.free_port()
        result = run([workspace.CLIENT, "--addr", f"127.0.0.1:{nobody}", *flags, "PING"])
        assert result.returncode == 1 and str(nobody) in result.stderr, result
        assert len(result.stderr.splitlines()) == 1, result.stderr
        foreign = certificates.foreign().client_flags()
        result = run([workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", *foreign, "PING"])
        assert result.returncode == 1 and "certificate" in result.stderr, result
        # A server whose authority it does not know.
        theirs = certificates.make_certs(workspace.new_folder("theirs"))
        result = run([workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", *theirs.client_flags(), "PING"])
        assert result.returncode == 1 and "certificate" in result.stderr, result
        for words in (["--nosuch", "PING"], ["--addr", "x", "PING"]):
            result = run([workspace.CLIENT, *flags, *words])
            assert result.returncode == 2 and result.stderr.strip(), (words, result)
        result = run([workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", *flags, "SHUTDOWN"])
        assert result.returncode == 1 and "NOPERM" in result.stdout + result.stderr, result


@case()
def shutdown_is_no_failure():
    """SHUTDOWN has no reply; that the server ended as it was asked to is success."""
    for words, lines, printed in (
        (["SHUTDOWN"], None, "OK\n"), (["SHUTDOWN", "NOSAVE"], None, "OK\n"), ([], "SET k v\nSHUTDOWN\n", "OK\nOK\n"),
    ):  # fmt: skip
        with standalone() as server:
            refused = server.ringhold("SHUTDOWN", "nonsense", who="admin")
            assert refused.returncode == 1 and "syntax error" in refused.stdout, refused
            command = [workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", *server.certs.client_flags("admin"), *words]
            result = run(command, input=lines)
            assert (result.returncode, result.stdout, result.stderr) == (0, printed, ""), (words, result)
            assert server.wait_end() == 0
    # One that ends otherwise has not ended as asked.
    with standalone() as server:
        command = [workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", *server.certs.client_flags("admin")]
        result = run(command, input="SHUTDOWN\nSET k v\n")
        assert result.returncode == 1 and "from line 2 on are missing" in result.stderr, result
        assert server.wait_end() == 0


@case()
def password_from_a_file():
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.write_text("ann:client:the secret\n")
    passwords.chmod(0o600)
    with standalone("--client-auth", "optional", "--password-file", passwords) as server:
        secret = passwords.with_name("secret")
        secret.write_text("the secret\n")
        secret.chmod(0o600)
        help_text = run([workspace.CLIENT, "--help"]).stdout
        assert "--user" in help_text and "--password-file" in help_text, help_text
        command = [workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", "--ca", certificates.good().ca, "--user", "ann"]
        assert run([*command, "--password-file", secret, "SET", "k", "v"], cwd=secret.parent).stdout == "OK\n"
        secret.write_text("not it\n")
        result = run([*command, "--password-file", secret, "SET", "k", "v"], cwd=secret.parent)
        assert result.returncode == 1 and "WRONGPASS" in result.stdout + result.stderr, result


class Listener:
    """A client whose output is read while it runs."""

    def __init__(self, node, *words, lines=None):
        command = [workspace.CLIENT, "--addr", f"127.0.0.1:{node.port}", *node.certs.client_flags(), *words]
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, stdin=pipe if lines else subprocess.DEVNULL, stdout=pipe, stderr=pipe, text=True)
        if lines:  # the pipe stays open, as that of a program which may write more
            self.process.stdin.write(lines)
            self.process.stdin.flush()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def reads(self, *lines):
        for line in lines:
            assert select.select([self.process.stdout], [], [], 10)[0], f"{line!r} did not come"
            # Unbuffered, so that select tells the truth.
            got = b""
            while not got.endswith(b"\n"):
                got += os.read(self.process.stdout.fileno(), 1)
            assert got.decode() == line + "\n", (got, line)

    def glimpses(self, text):
        """Reads lines until one has `text`."""
        limit = time.monotonic() + 10
        line = b""
        while text not in line.decode():
            expect_limit(time.monotonic() < limit, f"{text!r} did not come: {line}")
            line = b"" if line.endswith(b"\n") else line
            if select.select([self.process.stdout], [], [], 0.1)[0]:
                line += os.read(self.process.stdout.fileno(), 1)

    def interrupt(self):
        """Ctrl-C; returns the exit status, and what it has said on stderr."""
        self.process.send_signal(signal.SIGINT)
        code = self.process.wait(10)
        return code, self.process.stderr.read()


@case(variants={"resp2": "--resp=2", "resp3": "--resp=3"})
def messages(resp):
    """They come one after the other until Ctrl-C, and never as replies to later commands."""
    with Cluster(2) as cluster, cluster.proxy.redis() as redis:
        with Listener(cluster.proxy, resp, "--timeout", "300ms", "SUBSCRIBE", "news", "more") as listener:
            listener.reads("subscribe", "news", "1", "subscribe", "more", "2")
            time.sleep(0.5)  # silence for longer than --timeout is no failure
            for number in range(3):
                assert redis.publish("news", f"text {number}") == 1
                listener.reads("message", "news", f"text {number}")
            assert listener.interrupt() == (0, "")
        with Listener(cluster.proxy, resp, "PSUBSCRIBE", "n*") as listener:
            listener.reads("psubscribe", "n*", "1")
            redis.publish("news", "text")
            listener.reads("pmessage", "n*", "news", "text")
            assert listener.interrupt() == (0, "")
        # In a pipe, what stands behind is not run, and that is told at once.
        with Listener(cluster.proxy, resp, lines="SET k v\nUNSUBSCRIBE a b\nGET k\nSSUBSCRIBE news\n\nGET k\n") as listener:
            listener.reads("OK", "unsubscribe", "a", "0", "unsubscribe", "b", "0", "v", "ssubscribe", "news", "1")
            redis.execute_command("SPUBLISH", "news", "text")
            listener.reads("smessage", "news", "text")
            assert b"line 6: not run" in os.read(listener.process.stderr.fileno(), 1000)
            assert listener.interrupt()[0] == 1
        # A refusal is a reply like any other.
        refused = cluster.proxy.ringhold(resp, input="SUBSCRIBE\nGET k\n")
        assert refused.returncode == 1 and refused.stdout.splitlines()[-1] == "v", refused
        with Listener(cluster.proxy, resp, "SUBSCRIBE", "news") as listener:
            listener.reads("subscribe", "news", "1")
            cluster.proxy.kill()
            assert listener.process.wait(10) == 1
            assert str(cluster.proxy.port) in listener.process.stderr.read()


@case(slow=True)
def scan():
    """--scan prints every key once, whatever it is made of, through a proxy too."""
    with Cluster(3) as cluster, cluster.proxy.redis() as redis:
        ringhold = cluster.proxy.ringhold
        assert ringhold("--scan").stdout == ""
        names = {f"key:{number}" for number in range(5000)}
        redis.mset(dict.fromkeys(names, "v"))
        redis.rpush("list:1", "a")
        redis.set("世界 \x01", "v")
        result = ringhold("--scan")
        assert result.returncode == 0 and sorted(result.stdout.splitlines()) == sorted([*names, "list:1", "世界 \x01"])
        assert len(ringhold("--scan", "--count", "100000", "-i", "1ms").stdout.splitlines()) == len(names) + 2
        assert ringhold("--scan", "--type", "list").stdout == "list:1\n"
        assert sorted(ringhold("--scan", "--pattern", "key:49?9").stdout.splitlines()) == [f"key:49{n}9" for n in range(10)]
        assert ringhold("--no-raw", "--scan", "--pattern", "世*").stdout == '"\\xe4\\xb8\\x96\\xe7\\x95\\x8c \\x01"\n'
        redis.set(b"\xff", "v")
        assert json.loads(ringhold("--json", "--scan", "--pattern", "[^a-z世]").stdout) == {"base64": "/w=="}
        cluster["b"].kill()
        result = ringhold("--scan")
        assert result.returncode == 1 and "SCAN was refused" in result.stderr, result.stderr


@case()
def bigkeys():
    """--bigkeys: the longest and the largest of each type may be two keys."""
    with Cluster(2) as cluster, cluster.proxy.redis() as redis:
        assert cluster.proxy.ringhold("--bigkeys").stdout == "0 keys, 0 B of memory\n"
        redis.mset({f"key:{number}": "x" * (number % 7) for number in range(3000)})
        redis.set("the string", "x" * 5000)
        redis.rpush("many", *range(900))
        redis.rpush("heavy", "x" * 100_000, "y")
        redis.hset("hash", mapping={"a": 1, "b": 2})
        redis.sadd("set", 1, 2, 3)
        redis.zadd("zset", {"a": 1})
        types = json.loads(cluster.proxy.ringhold("--json", "--bigkeys").stdout)
        assert types["complete"] is True
        types = types["types"]
        assert {name: of["keys"] for name, of in types.items()} == {"string": 3001, "list": 2, "hash": 1, "set": 1, "zset": 1}
        assert types["list"]["longest"] == {"key": "many", "length": 900} and types["list"]["length"] == 902
        assert types["list"]["largest"] == {"key": "heavy", "bytes": redis.memory_usage("heavy")}
        assert types["string"]["longest"] == {"key": "the string", "length": 5000}
        assert (types["hash"]["length"], types["set"]["length"], types["zset"]["length"]) == (2, 3, 1)
        result = cluster.proxy.ringhold("--bigkeys")
        rows = [" ".join(line.split()) for line in result.stdout.splitlines()]
        assert 'list 2 902 451.0 900 "many"' in rows and rows[-1].startswith("3,006 keys, "), result.stdout
        assert any(row.startswith("list 2 ") and row.endswith('"heavy"') for row in rows), result.stdout
        assert result.returncode == 0 and result.stderr == "", result.stderr


@case()
def stat():
    """--stat: a line for each interval, over a restart of the server as well."""
    with standalone() as server, server.redis() as redis:
        redis.mset({"a": 1, "b": 2})
        redis.select(1)
        redis.set("a", 1)
        result = server.ringhold("--stat", "--count", "2", "-i", "50ms")
        titles, first, second = (line.split() for line in result.stdout.splitlines())
        assert titles == ["keys", "memory", "clients", "blocked", "requests", "connections"]
        assert first[0] == second[0] == "3" and "(+1)" in second, result.stdout
        figures = json.loads(server.ringhold("--json", "--stat", "--count", "1").stdout)
        assert figures["keys"] == 3 and figures["clients"] == 2 and figures["blocked_clients"] == 0, figures
        with Listener(server, "--json", "--stat", "-i", "20ms") as listener:
            listener.glimpses('"keys":3')
            server.kill()
            listener.process.stderr.readline()
            server.start()
            listener.glimpses('"keys":0')
            assert listener.interrupt()[0] == 0
        nobody = run([workspace.CLIENT, "--addr", "127.0.0.1:1", *server.certs.client_flags(), "--stat"])
        assert nobody.returncode == 1 and len(nobody.stderr.splitlines()) == 1, nobody


@case()
def last_argument_from_input():
    """-x: the bytes as they are, and as many as there are."""
    with standalone() as server:
        command = [workspace.CLIENT, "--addr", f"127.0.0.1:{server.port}", *server.certs.client_flags()]
        with server.redis(decode_responses=False) as redis:
            for value in (b"", b"line\n", b"\x00\xff\r\n\"", os.urandom(3_000_000)):
                result = subprocess.run([*command, "-x", "SET", "k"], input=value, capture_output=True, timeout=30)
                assert (result.returncode, result.stdout, result.stderr) == (0, b"OK\n", b""), result
                assert redis.get("k") == value
        assert server.ringhold("--stdin", "STRLEN", input="k").stdout == "3000000\n"


@case()
def regression_cluster_apply_says_why_it_cannot_read_its_file():
    folder = workspace.new_folder("apply")
    (folder / "empty.json").touch()
    for path, told in ((folder, "Is a directory"), (folder / "none.json", "No such file"), (folder / "empty.json", "is empty")):
        result = run([workspace.CLIENT, *certificates.good().client_flags(), "cluster", "apply", path], input="")
        assert result.returncode == 1 and str(path) in result.stderr and told in result.stderr, result


@case()
def options_that_do_not_go_together():
    for words, told in (
        (["-x"], "-x needs a COMMAND"), (["-x", "status"], "-x needs a COMMAND"), (["-x", "--scan"], "-x needs a COMMAND"),
        (["--scan", "--stat"], "exclude each other"), (["--bigkeys", "GET", "k"], "--bigkeys takes no command"),
        (["--type", "list"], "belong to --scan"), (["--pattern", "a", "--bigkeys"], "belong to --scan"),
        (["--bigkeys", "--count", "3"], "--count is of no use"), (["--stat", "-i", "0"], "longer than 0"),
    ):  # fmt: skip
        result = run([workspace.CLIENT, *words], input="")
        assert result.returncode == 2 and result.stdout == "", (words, result)
        assert told in result.stderr and len(result.stderr.splitlines()) == 1, (words, result.stderr)


@case()
def interactive():
    """On a terminal: a prompt, redis-cli's format, and the way out."""
    with standalone() as server:
        terminal = Terminal(server)
        terminal.expect(b"> ")
        terminal.type(b"SET k v\n")
        terminal.expect(b"OK")
        terminal.type(b"GET k\n")
        terminal.expect(b'"v"')
        terminal.type(b"GET none\n")
        terminal.expect(b"(nil)")
        terminal.type(b"INCR n\n")
        terminal.expect(b"(integer) 1")
        terminal.type(b"INCR k\n")
        terminal.expect(b"(error) ERR value is not an integer or out of range")
        terminal.type(b"MGET k none\n")
        terminal.expect(b'1) "v"')
        terminal.expect(b"2) (nil)")
        terminal.type(b"quit\n")
        assert terminal.wait() == 0


class Terminal:
    def __init__(self, node):
        words = [str(workspace.CLIENT), "--addr", f"127.0.0.1:{node.port}", *node.certs.client_flags()]
        home = workspace.new_folder("home")
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.environ.update(HOME=str(home), TERM="xterm", COLUMNS="120")
            os.execv(words[0], words)
        self.seen = b""

    def type(self, data):
        os.write(self.fd, data)

    def expect(self, text, timeout=10):
        """Waits until `text` has been written after all that was expected before."""
        limit = time.monotonic() + timeout
        while text not in self.seen:
            left = limit - time.monotonic()
            assert left > 0, f"{text!r} did not come: {self.seen!r}"
            if select.select([self.fd], [], [], left)[0]:
                try:
                    self.seen += os.read(self.fd, 4096)
                except OSError:
                    raise AssertionError(f"it has ended: {self.seen!r}") from None
        self.seen = self.seen.split(text, 1)[1]

    def wait(self):
        limit = time.monotonic() + 10
        while time.monotonic() < limit:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid:
                os.close(self.fd)
                return os.waitstatus_to_exitcode(status)
            if select.select([self.fd], [], [], 0.05)[0]:
                try:
                    os.read(self.fd, 4096)
                except OSError:
                    pass
        os.kill(self.pid, 9)
        os.waitpid(self.pid, 0)
        raise AssertionError("the client does not end")
