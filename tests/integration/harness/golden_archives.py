"""The files of tests/golden/archives, for the script that makes them and the cases that read them."""

import hashlib
import json
import shlex

from harness import workspace
from harness.keyspace import ask, contents
from harness.users import AsUser

FOLDER = workspace.ROOT / "tests" / "golden" / "archives"
SCRIPT = FOLDER / "commands.txt"
TEXT_MAX = 600
TENANT, TENANT_DATABASES = "shop", (0, 3)
# `make` causes these by HTTP requests and an import.
INDIRECT = ("rest|", "load|")
# Each of these keys went into the encrypted archive with a backup of its own.
ENCRYPTED_KEYS = {"in the snapshot": b"first volume", "in the log": b"second volume"}


def script():
    """Yields each line's mark (see the head of the file) and its words."""
    for line in SCRIPT.read_text().splitlines():
        if line and not line.startswith("#"):
            words = [word.replace("\\n", "\n") for word in shlex.split(line)]
            yield (words[0], words[1:]) if words[0] in ("!", "&") else (None, words)


def scripted_commands():
    return {"|".join(words[:count]).lower() for mark, words in script() if not mark for count in (1, 2)}


def writing_commands(server):
    rows = ask(server, "COMMAND")
    rows += [subcommand for row in rows for subcommand in row[9]]
    return {name for name in (row[0].decode() for row in rows if "write" in row[2]) if not name.startswith(INDIRECT)}


def contents_as_text(server, has_tenant):
    found = contents(server)
    if has_tenant:
        own = contents(AsUser(server, TENANT), TENANT_DATABASES, functions=False)
        found.update({(f"{TENANT} {number}", key): value for (number, key), value in own.items()})
    texts = {f"{place} {key.decode()}": repr(value) for (place, key), value in found.items()}
    return {key: text if len(text) <= TEXT_MAX else f"{text[:60]}... {hashlib.sha256(text.encode()).hexdigest()}" for key, text in texts.items()}


def encryption_flags():
    """The key is no secret. It has a byte-order mark, which level 14 took for a part of it."""
    path = workspace.new_folder("key") / "archive.key"
    path.write_text("the golden archives are open to everyone\n", encoding="utf-8-sig")
    return "--encryption-key", path


def record_of(packed):
    return packed.with_name(packed.name.replace(".tar.xz", ".json"))


def recorded(packed):
    return json.loads(record_of(packed).read_text())
