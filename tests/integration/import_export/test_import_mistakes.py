"""What `ringhold import` and `verify` say when the operator has made a mistake."""

import contextlib
import threading

from harness.case import case
from harness.cluster import standalone
from harness.keyspace import LIBRARY, plain_keys, send
from harness.redis_releases import RealRedis
from harness.transfer import Transfer, done, expect_words, printed, refused

TURNS_MAX = 600


@contextlib.contextmanager
def sending(source, command_of_turn):
    """Ten commands a second."""
    ended = threading.Event()

    def write():
        for turn in range(TURNS_MAX):
            if ended.wait(0.1):
                return
            send(source, command_of_turn(turn))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        ended.set()
        writer.join()


@case()
def a_mistyped_url_keeps_its_password():
    with standalone() as target:
        for url in ("redis+tls://:secret@127.0.0.1:1", "redis:/:secret@127.0.0.1:1", "user:secret@127.0.0.1:1", "127.0.0.1:1"):
            said = "".join(printed(target, "import", url, expected=1))
            assert "rediss://" in said and "secret" not in said, said


@case()
def a_database_in_the_url_leaves_nothing_behind():
    with RealRedis("redis7", "--repl-diskless-sync-delay", 0) as source, standalone() as target:
        url = source.url + "/0"
        send(source, ("SET", "key", 1), ("FUNCTION", "LOAD", LIBRARY))
        expect_words(refused(target, "import", url)["error"], "functions", "--database 0")
        send(source, ("FUNCTION", "FLUSH"))
        send(source, ("SET", "other", 1), database=3)
        for flags in ((), ("--scan",), ("--follow",), ("--follow", "--dry-run")):
            expect_words(refused(target, "import", url, *flags)["error"], "1 key in database 3", "--database 0")
        assert done(target, "import", url, "--database", 0)["keys"] == 1
        expect_words(printed(target, "verify", url)[1], "other databases and all functions are left out")
        send(source, ("FLUSHDB",), database=3)
        assert done(target, "import", url, "--replace")["keys"] == 1


@case(slow=True)
def verify_finds_a_busy_key_that_nothing_imports():
    with RealRedis() as source, standalone() as target:
        send(source, ("INCR", "busy"))
        with sending(source, lambda turn: ("INCR", "busy")):
            report = refused(target, "verify", source.url)
        assert [(entry["key"], entry["detail"]) for entry in report["differences"]] == [("busy", "is missing in the cluster")], report


@case(slow=True)
def finish_tells_the_deletes_of_clients_from_expiry():
    with RealRedis("redis7", "--repl-diskless-sync-delay", 0) as source, standalone() as target:
        send(source, *plain_keys(TURNS_MAX))
        importer = Transfer(target, "import", source.url, "--follow").start()
        importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
        with sending(source, lambda turn: ("DEL", f"key:{turn}")):
            expect_words(refused(target, "import", "--finish")["error"], "still being written to")
        send(source, *(("SET", f"brief:{i}", 1, "PX", 50 * i + 50) for i in range(200)))
        assert done(target, "import", "--finish")["finished"] and importer.report()["finished"]
        done(target, "verify", source.url)
