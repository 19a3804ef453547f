"""What the Python programs here share: where Redis is, and workers of which one waits in the middle.

usage: PROGRAM HOST:PORT CA CERT KEY
"""

import os
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor

ADDRESS, CA, CERT, KEY = sys.argv[1:5]
HOST, PORT = ADDRESS.rsplit(":", 1)
DATABASE = int(os.environ.get("REDIS_DB", 0))
TLS = {"ssl_ca_certs": CA, "ssl_certfile": CERT, "ssl_keyfile": KEY}


def middle():
    """Says that half is done, and goes on after a line on the standard input."""
    print("middle", flush=True)
    sys.stdin.readline()


def side_by_side(work, workers=4, rounds=40):
    """work(worker, round), each worker in a thread of its own; the results of all."""

    def run(worker):
        results = []
        for number in range(rounds):
            if (worker, number) == (0, rounds // 2):
                middle()
            try:
                results.append(work(worker, number))
            except Exception:  # noqa: BLE001: the others may wait for its lock
                traceback.print_exc()
                os._exit(1)
        return results

    with ThreadPoolExecutor(workers) as pool:
        return [result for results in pool.map(run, range(workers)) for result in results]
