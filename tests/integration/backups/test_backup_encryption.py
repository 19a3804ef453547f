"""`--encryption-key`: an archive shows no keys, opens only with its key, and cannot be changed unnoticed."""

import os
import shutil

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import ask, expect_untouched, send
from harness.transfer import done, expect_words, printed, refused


def key_flags(content):
    path = workspace.new_folder("key") / "archive.key"
    path.write_bytes(content)
    return "--encryption-key", path


@case()
def only_its_key_opens_it():
    archive, plain = workspace.new_folder("archive"), workspace.new_folder("archive")
    text, value = os.urandom(32).hex().encode(), os.urandom(40)
    with standalone("--data-dir", "data") as server:
        send(server, ("SET", "key", value))
        send(server, ("FLUSHALL",))
        done(server, "backup", archive, "--no-snapshot", *key_flags(text + b"\n"))
        done(server, "backup", plain, "--no-snapshot")
        assert [any(value in path.read_bytes() for path in place.glob("data/*/*")) for place in (archive, plain)] == [False, True]
        for words in (("backup",), ("backup", "list"), ("restore", "--partial")):
            expect_words(refused(server, *words, archive)["error"], "is encrypted", "--encryption-key")
            expect_words(refused(server, *words, archive, *key_flags(os.urandom(32)))["error"], "another key")
            expect_words(refused(server, *words, plain, *key_flags(text))["error"], "is not encrypted")
        expect_words(refused(server, "backup", archive, *key_flags(b"hunter2"))["error"], "too short")
        printed(server, "backup", archive, "--encryption-key", "", expected=2)
        done(server, "restore", archive, "--to", "before-flush", *key_flags(text + b"\r\n"))
        assert ask(server, "GET", "key") == value


@case()
def the_key_may_be_saved_in_any_form():
    archive, text = workspace.new_folder("archive"), os.urandom(48).hex("\n", 24) + "\n"
    with standalone() as server:
        send(server, ("SET", "key", 1))
        done(server, "backup", archive, *key_flags(text.encode("utf-8-sig")))
        for encoding, line_end in (("utf-8", "\n"), ("utf-8", "\r\n"), ("utf-16", "\r\n")):
            assert done(server, "backup", "check", archive, *key_flags(text.replace("\n", line_end).encode(encoding)))["keys"] == 1


@case()
def a_changed_or_renamed_object_is_refused():
    archive, flags = workspace.new_folder("archive"), key_flags(os.urandom(32))
    with standalone() as server:
        for value in ("old", "new"):
            send(server, ("SET", "key", value))
            done(server, "backup", archive, *flags)
        older, newer = sorted(archive.glob("data/*/*"))
        intact = newer.read_bytes()
        changes = [intact[:at] + bytes([intact[at] ^ 1]) + intact[at + 1 :] for at in (20, 50, len(intact) - 1)]
        for content in (*changes, intact[:-1], intact[:30], older.read_bytes()):
            newer.write_bytes(content)
            expect_words(expect_untouched(server, lambda: refused(server, "restore", archive, "--replace", *flags))["error"], newer.name, "not authentic")
        newer.write_bytes(intact)
        # A plain backup that somebody has put there would be the newest.
        done(server, "backup", forged := workspace.new_folder("archive"))
        shutil.copytree(forged, archive, dirs_exist_ok=True)
        expect_words(refused(server, "restore", archive, "--replace", *flags)["error"], "is not encrypted")
