"""What an import brings is exact, or it names the key."""

import time

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.documents import DocumentModel, text_of
from harness.keyspace import ask, expect_untouched
from harness.mock_json_source import MockJsonSource, module_value, with_footer
from harness.resp import encode
from harness.transfer import Transfer, done, expect_words, printed, refused

VALKEY, REDIS = "valkey_version:9.1.0", "redis_version:8.8.0"


def follow(node, source):
    importer = Transfer(node, "import", source.url, "--follow").start()
    importer.wait_until(lambda: "in step with" in importer.log(), "it is in step")
    return importer


@case(slow=True, variants={"valkey": VALKEY, "redis": REDIS})
def replayed_and_fetched_writes_count_once(version):
    model = DocumentModel(30)
    texts = lambda: {key: text_of(value).encode() for key, value in model.documents.items()}
    with MockJsonSource(version, old=b"2", **texts()) as source, Cluster(2) as target, target.proxy.connect() as client:
        importer = follow(target.proxy, source)
        for step in range(600):
            source.write(*model.edits(1, scripts=False), **texts())
            time.sleep(0.002)  # spreads the writes over many fetches
            if step == 200:
                importer.kill()
                importer = follow(target.proxy, source)
        source.deadlines["new"] = 2**42
        source.write(("JSON.NUMPOWBY", "old", "$", 3), ("RENAME", "old", "new"), ("PEXPIREAT", "new", 2**42), old=None, new=b"8")
        assert done(target.proxy, "verify", source.url)["undecided"] == 0
        assert done(target.proxy, "import", "--finish")["finished"] and "not exact" not in str(importer.report())
        model.check(client)
        assert client.command("JSON.MGET", "old", "new", ".") == [None, b"8"] and client.command("PEXPIRETIME", "new") == 2**42


@case(slow=True, timeout=120)
def a_document_that_cannot_be_fetched_is_named():
    with MockJsonSource(VALKEY, cart=b"[1,2,3]") as source, standalone() as target:
        source.refused.add("DUMP")
        importer = follow(target, source)
        source.write(("JSON.DEL", "cart", "$[?(@>2)]"), cart=b"[1,2]")
        expect_words(refused(target, "import", "--finish")["error"], "not exact", "'cart'", "refused DUMP")
        importer.kill()
        importer = follow(target, source)
        assert ask(target, "JSON.GET", "cart") == b"[1,2]"
        source.write(("JSON.DEL", "cart", "$[?(@>1)]"), cart=b"[1]")
        done(target, "import", "--finish", "--force")
        expect_words(" ".join(importer.report()["warnings"]), "key 'cart' of database 0 is not exact")


@case(slow=True, variants={way: way for way in ("copied", "written", "fetched")})
def a_counter_that_leaves_64_bits_is_fetched(way):
    highest, wrapped = b"%d" % (2**63 - 1), b"%d" % -(2**63)
    with MockJsonSource(REDIS, n=highest if way == "copied" else b"0") as source, standalone() as target:
        importer = follow(target, source)
        if way != "copied":
            source.write(("JSON.SET" if way == "written" else "JSON.NUMINCRBY", "n", "$", highest), n=highest)
        importer.wait_until(lambda: ask(target, "JSON.GET", "n") == highest, "the counter has arrived")
        importer.kill()
        follow(target, source)
        source.write(("JSON.NUMINCRBY", "n", "$", 1), n=wrapped)
        done(target, "import", "--finish")
        assert ask(target, "JSON.GET", "n") == wrapped


@case()
def a_file_of_an_unknown_server_names_the_keys_in_doubt():
    writes = {
        "plain": ["JSON.SET @ $ [1,2]", "JSON.ARRAPPEND @ $ 3", "JSON.DEL @ $[0]"],
        "timed": [f"PEXPIREAT @ {2**42}", "JSON.SET @ $ 1"],
        "emptied": ["JSON.DEL @ $[0]"],
        "cleared": ["JSON.CLEAR @ $[0]"],
        "trimmed": ["JSON.ARRTRIM @ $ 0 -1"],
        "long": ["JSON.ARRAPPEND @ $ 123456789012345678901234"],
    }
    lines = [line.replace("@", key) for key, own in writes.items() for line in ["JSON.SET @ $ [true]", *own]]
    file = workspace.new_folder("aof") / "appendonly.aof"
    file.write_bytes(b"".join(encode(*line.split()) for line in lines))
    with standalone() as target:
        warnings = done(target, "import", file)["warnings"]
        assert {key for key in writes if f"'{key}'" in str(warnings)} == set(writes) - {"plain"}, warnings
        assert ask(target, "DBSIZE") == len(writes)


@case(slow=True)
def long_numbers_and_latin1_are_named():
    documents = {"long": b'{"id":123456789012345678901234}', "latin": b'"caf\xe9"', "fine": b"[1.50,0.10000000000000001]"}
    with MockJsonSource(VALKEY, **documents) as source, standalone() as target:
        expect_words(refused(target, "import", source.url)["error"], "'latin' of database 0 does not fit", "UTF-8", "--skip not-exact")
        for way in ((), ("--scan", "--again", "--replace")):
            warnings = done(target, "import", source.url, "--skip", "not-exact", *way)["warnings"]
            assert [text.split("'")[1] for text in warnings if "not exact" in text] == ["long"], warnings
            (difference,) = refused(target, "verify", source.url, "--skip", "not-exact")["differences"]
            expect_words(difference["detail"], "not exact", "123456789012345678901234")
            source.refused.add("JSON.GET")


@case(slow=True)
def verify_believes_what_the_source_prints():
    with MockJsonSource(REDIS, right=b"[8192.0,299.3]", misread=b"[8200.0,299.3]") as source, standalone() as target:
        source.dumps = dict.fromkeys(source.documents, with_footer(b"\x07" + module_value(bytes.fromhex("d854440070ad5c"), 4)))
        done(target, "import", source.url, "--scan")
        assert ask(target, "JSON.GET", "right") == b"[8192.0,299.25]"
        assert [one["key"] for one in refused(target, "verify", source.url)["differences"]] == ["misread"]


@case()
def a_dry_run_names_the_backlog():
    with MockJsonSource(REDIS, a=b"1") as source, standalone() as target:
        expect_words(printed(target, "import", source.url, "--follow", "--dry-run")[0], "repl-backlog-size 16")


@case()
def hash_templates_are_refused_by_name():
    file = workspace.new_folder("rdb") / "dump.rdb"
    with MockJsonSource("redis_version:8.10.0", a=b"1") as source, standalone() as target:
        ask(target, "SET", "mine", 1)

        def expect_refusal(*words):
            expect_words(expect_untouched(target, lambda: refused(target, "import", *words, "--replace"))["error"], "hash templates of Redis 8.10")

        for byte in (30, 32, 242):
            file.write_bytes(b"REDIS0015\x00\x01k\x01v" + bytes([byte, 1, 1, 255]) + bytes(8))
            expect_refusal(file)
        for byte in (29, 31):
            source.dumps["a"] = with_footer(bytes([byte, 0]), 15)
            expect_refusal(source.url, "--scan")
