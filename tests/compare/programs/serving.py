"""What the Python programs here share: their arguments, and the protocol of ../program_driver.py."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

ADDRESS, DATABASE, CA, CERT, KEY = sys.argv[-5:]
URL = f"rediss://{ADDRESS}/{DATABASE}"
TLS = {"ssl_ca_certs": CA, "ssl_certfile": CERT, "ssl_keyfile": KEY}
# redis-py would load all CAs of the system for each connection, and dozens at once would miss the time for a handshake.
os.environ["SSL_CERT_FILE"] = CA


def count_of(name, default):
    """The number in an argument NAME=NUMBER."""
    return next((int(word.partition("=")[2]) for word in sys.argv[1:-5] if word.startswith(f"{name}=")), default)


def serve(handle, is_done_by_worker=False):
    """Calls `handle(number, payload)` for each request."""

    def answer(number, size):
        try:
            handle(int(number), "x" * int(size))
            if is_done_by_worker:
                return
            outcome = "ok"
        except Exception as error:  # noqa: BLE001: the driver judges it
            outcome = f"error {error!r}"[:300]
        os.write(1, f"{number} {outcome}\n".encode())

    with ThreadPoolExecutor(count_of("threads", 8)) as pool:
        for line in sys.stdin:
            pool.submit(answer, *line.split())
