"""Celery: some give tasks to a worker process and wait for the results; some tasks have to be tried again, some are for many at once."""

import json
import ssl
import subprocess
import sys

import celery
from common import ADDRESS, DATABASE, TLS, side_by_side

app = celery.Celery("shop", broker=f"rediss://{ADDRESS}/{DATABASE}", backend=f"rediss://{ADDRESS}/{DATABASE}")
app.conf.update(
    broker_use_ssl={**TLS, "ssl_cert_reqs": ssl.CERT_REQUIRED},
    redis_backend_use_ssl={**TLS, "ssl_cert_reqs": ssl.CERT_REQUIRED},
    worker_hijack_root_logger=False,
)


@app.task(name="price", bind=True, default_retry_delay=0)
def price(self, worker, number):
    if number % 10 == 9 and not self.request.retries:
        raise self.retry()
    return worker * 100 + number


@app.task(name="total")
def total(prices):
    return sum(prices)


def result_of(task):
    """The news that it is ready may be lost in a failover; the result is not."""
    while True:
        try:
            return task.get(timeout=2)
        except celery.exceptions.TimeoutError:
            continue


def work(worker, number):
    if number % 5 == 4:
        return result_of(celery.chord([price.s(worker, number), price.s(worker, 0)])(total.s())) - worker * 100
    return result_of(price.delay(worker, number))


if sys.argv[5:] == ["worker"]:
    app.worker_main(["worker", "--concurrency=2", "--without-gossip", "--without-mingle", "--loglevel=WARNING"])
else:
    worker_process = subprocess.Popen([sys.executable, *sys.argv, "worker"], stdin=subprocess.DEVNULL, stdout=sys.stderr)
    prices = side_by_side(work, rounds=20)
    answers = app.control.ping(timeout=1)
    worker_process.terminate()
    print(json.dumps({
        "right": prices == [worker * 100 + number for worker in range(4) for number in range(20)],
        "workers": len(answers),
        "ended_with": worker_process.wait(10),
    }))
