"""What `ringhold import` and `verify` say when the operator has made a mistake."""

import threading

from harness.case import case
from harness.cluster import standalone
from harness.keyspace import LIBRARY, send
from harness.redis_releases import RealRedis
from harness.transfer import expect_words, printed, refused


@case()
def a_mistyped_url_keeps_its_password():
    with standalone() as target:
        for url in ("redis+tls://:secret@127.0.0.1:1", "redis:/:secret@127.0.0.1:1", "user:secret@127.0.0.1:1", "127.0.0.1:1"):
            said = "".join(printed(target, "import", url, expected=1))
            assert "rediss://" in said and "secret" not in said, said


@case()
def a_database_in_the_url_leaves_out_the_rest():
    with RealRedis() as source, standalone() as target:
        send(source, ("SET", "key", 1), ("FUNCTION", "LOAD", LIBRARY))
        for words in (("import", "--scan"), ("verify",)):
            expect_words(printed(target, *words, source.url + "/0")[1], "other databases and all functions are left out")


@case()
def verify_finds_a_busy_key_that_nothing_imports():
    with RealRedis() as source, standalone() as target:
        send(source, ("INCR", "busy"))
        ended = threading.Event()

        def write():
            for _ in range(600):
                if ended.wait(0.1):
                    return
                send(source, ("INCR", "busy"))

        writer = threading.Thread(target=write)
        writer.start()
        try:
            report = refused(target, "verify", source.url)
        finally:
            ended.set()
            writer.join()
        assert [(entry["key"], entry["detail"]) for entry in report["differences"]] == [("busy", "is missing in the cluster")], report
