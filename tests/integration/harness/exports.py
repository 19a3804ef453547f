"""An export into a running Redis that a case can act upon while it is sending."""

import contextlib
import types

from harness.relay import Relay
from harness.transfer import Transfer

MB = 1_000_000
MARKER = "ringhold:unfinished-export"


@contextlib.contextmanager
def held_export(node, target, *flags, after=2 * MB):
    """An export that has sent `after` bytes to the target, and can send no more until the relay is released."""
    with Relay(types.SimpleNamespace(port=target.port, certs=None), up=after) as relay:
        relay.url = f"redis://127.0.0.1:{relay.port}"
        export = Transfer(node, "export", relay.url, *flags).start()
        export.wait_until(relay.is_holding, "it is sending")
        yield export, relay
