"""Celery: a request gives a task to the worker, and is done when it has the result."""

import ssl
import sys

import celery
from serving import TLS, URL, count_of, serve

app = celery.Celery("jobs", broker=URL, backend=URL)
verified = {**TLS, "ssl_cert_reqs": ssl.CERT_REQUIRED}
app.conf.update(broker_use_ssl=verified, redis_backend_use_ssl=verified, result_expires=120)


@app.task(name="measure")
def measure(number, payload):
    app.backend.client.incr(f"done:celery:{number}")
    return len(payload)


def result_of(task):
    """The message that it is ready may be lost when a leader changes; the result is not."""
    while True:
        try:
            return task.get(timeout=0.5)
        except celery.exceptions.TimeoutError:
            continue


def handle(number, payload):
    task = measure.delay(number, payload)
    try:
        assert result_of(task) == len(payload), "the payload has changed"
    finally:
        # The destructor would unsubscribe on this thread's TLS connection from whichever thread collects garbage.
        task.backend.remove_pending_result(task)
        task.backend = None


if sys.argv[1] == "worker":
    app.worker_main(["--quiet", "worker", f"--concurrency={count_of('workers', 2)}", "--without-gossip", "--without-mingle", "--loglevel=WARNING"])
else:
    serve(handle)
