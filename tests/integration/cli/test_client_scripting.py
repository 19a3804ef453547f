"""What scripts that were written for redis-cli need: values byte for byte, --pipe, and an answer to every option."""

import re

from harness import redis_releases
from harness.case import FULL, case
from harness.cluster import standalone
from harness.processes import run
from harness.resp import encode

BYTES = bytes(range(256)) + b"\r\nFLUSHALL\r\n\n"


@case()
def values_byte_for_byte():
    with standalone() as server:
        def printed(*words, input=b""):
            result = server.ringhold(*words, input=input)
            assert result.returncode == 0, result
            return result.stdout

        for value in (b"", BYTES):
            assert printed("-X", "it", "SET", "k", "it", "EX", "600", input=value) == b"OK\n"
            assert printed("-D", "", "GET", "k") == printed("-D", "", input=b'GET "\\x6b"') == value
        printed("-X", "dump", "restore", "copy", "0", "dump", "replace", input=printed("-D", "", "--raw", "dump", "k"))
        assert printed("-d", "-3", "-D", "--rdb", "MGET", "k", "copy") == BYTES + b"-3" + BYTES + b"--rdb"
        assert server.ringhold("-X", "it", "SET", "k", "v").returncode == 2


@case()
def options_as_in_redis_cli():
    with standalone() as server:
        server.ringhold("HSET", "h", "a", "1", "b", "2")
        for words in (["-3", "-d", ",", "-D", ";", "HGETALL", "h"], ["--json", "-2", "HGETALL", "h"], ["-e", "-r", "3", "INCR", "h"],
                      ["-c", "-e", "--no-auth-warning", "--sni", "localhost", "PING"]):
            ours, theirs = server.ringhold(*words), server.redis_cli(*words)
            assert (ours.returncode, ours.stdout, ours.stderr) == (theirs.returncode, theirs.stdout, theirs.stderr), (ours, theirs)
        assert "use --version" in server.ringhold("-v").stderr and "use -r 1000000000" in server.ringhold("-r", "-1", "PING").stderr
        result = server.ringhold("--sni", "other.invalid", "PING")
        assert result.returncode == 1 and "certificate" in result.stderr, result


@case(variants={name: name for name in redis_releases.RELEASES if name.startswith("redis")}, slow=FULL)
def no_option_of_redis_cli_is_unknown(release):
    usage = run(["redis-cli" if release == "redis7" else redis_releases.program(release).with_name("redis-cli"), "--help"])
    options = re.findall(r"^  (--?\w[\w-]*)", usage.stdout + usage.stderr, re.MULTILINE)
    assert len(options) > 50, usage
    with standalone() as server:
        ours = re.findall(r"(?<![\w-])--?\w[\w-]*", server.ringhold("--help").stdout)
        for option in set(options) - set(ours):
            result = server.ringhold(option, "1", "PING")
            assert result.returncode == 2 and re.search(f"{option} is an option of redis-cli only: .*use ", result.stderr), result


@case()
def a_protocol_file_is_loaded():
    with standalone() as server, server.redis(decode_responses=False) as client:
        data = encode("CLIENT", "REPLY", "OFF") + b"".join(encode("SET", f"k{n}", BYTES) for n in range(3000)) + encode("SET", "large", BYTES * 4000)
        result = server.ringhold("--pipe", input=data + b"\r\nMULTI\r\nINCR n\nEXEC\n" * 500 + b"INCR n")
        assert (result.returncode, result.stdout, result.stderr) == (0, b"errors: 0, replies: 4502\n", b""), result
        assert client.mget("k2999", "large", "n") == [BYTES, BYTES * 4000, b"501"]
        result = server.ringhold("--pipe", input="INCR k1\nSUBSCRIBE a b\nINCR n\n")
        assert (result.returncode, result.stdout) == (1, "errors: 2, replies: 3\n") and "command 1: ERR value" in result.stderr, result


@case()
def a_damaged_protocol_file_stops():
    good = encode("SET", "k", "ab  INCR ran")
    with standalone() as server, server.redis() as client:
        for damaged in (good[:-3], good.replace(b"$12", b"$2"), good.replace(b"*3", b"*2"), good.replace(b"\r", b""), b'SET k "a\nINCR ran\n"\n',
                        b"REDIS0011\nINCR ran\n", b"\xef\xbb\xbf" + good):
            result = server.ringhold("--pipe", input=b"PING\n" + damaged)
            assert (result.returncode, result.stdout) == (1, b"errors: 1, replies: 1\n") and b"command 2, at byte 5: " in result.stderr, result
        assert client.dbsize() == 0
