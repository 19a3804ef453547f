"""While bytes flow between a proxy and its shard, commands wait instead of failing."""

import json
import time
from types import SimpleNamespace

from harness import certs, workspace
from harness.case import case
from harness.cluster import dataserver, entry, proxy
from harness.relay import Relay
from harness.wait import eventually

BYTES_PER_SECOND = 200_000
COMMANDS = 100


@case(slow=True, variants={"on_a_cache": False, "on_a_durable_shard": True})
def a_deep_pipeline_on_one_key_outlasts_its_deadline(is_durable):
    """The first INCRs queue behind a value that needs more than a deadline. They reach the shard too late, and later ones in time."""
    folder, port = workspace.new_folder("slow"), workspace.free_port()
    with Relay(SimpleNamespace(port=port, certs=certs.good())) as relay:
        flags = ["--advertise", f"127.0.0.1:{relay.port}", *(["--data-dir", folder / "data"] if is_durable else [])]
        server = dataserver("a", *flags, folder=folder, port=port).start()
        (folder / "servers.json").write_text(json.dumps({"servers": [entry("a", relay.port)]}))
        front = proxy(folder / "servers.json", "--threads", "1", folder=folder).start()
        with front.connect(timeout=30) as client, front.connect(timeout=30) as writer:
            eventually(lambda: client.command("SET", "n", 0) == "OK", "the shard answers")
            # A new connection may have only a few commands in flight.
            for _ in range(60):
                client.command("GET", "n")
            relay.up_bytes_per_second = BYTES_PER_SECOND
            writer.send_command("SET", "large", bytes(BYTES_PER_SECOND * 5 // 2))
            for _ in range(COMMANDS):
                time.sleep(0.02)  # each command is to have a later deadline than the one before
                client.send_command("INCR", "n")
            replies = [client.reply() for _ in range(COMMANDS)]
            assert replies == list(range(1, COMMANDS + 1)), [reply for reply in replies if not isinstance(reply, int)][:3] or replies
            assert writer.reply() == "OK"
        front.stop()
        server.stop()
