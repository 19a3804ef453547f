"""RQ: some give jobs to two worker processes and wait for the results; some jobs are for later, some fail and are tried again, and
some have to wait for others."""

import datetime
import json
import subprocess
import sys
import time

import redis
import rq
from common import DATABASE, HOST, PORT, TLS, side_by_side

connection = redis.Redis(HOST, int(PORT), DATABASE, ssl=True, **TLS)
queue = rq.Queue(connection=connection)


# The worker processes import this file for its functions.
def price(worker, number):
    if number % 4 == 3 and rq.get_current_job().retries_left:
        raise ValueError("nobody knows yet")
    return worker * 100 + number


def total():
    return sum(job.return_value() for job in rq.get_current_job().fetch_dependencies())


def result_of(job):
    while (result := job.return_value(refresh=True)) is None:
        time.sleep(0.01)
    return result


def work(worker, number):
    retry = rq.Retry(max=1)
    if number % 4 == 1:
        return result_of(queue.enqueue_in(datetime.timedelta(seconds=0.2), "rq_jobs.price", worker, number, retry=retry))
    if number % 4 == 2:
        prices = [queue.enqueue("rq_jobs.price", worker, number), queue.enqueue("rq_jobs.price", worker, 0)]
        return result_of(queue.enqueue("rq_jobs.total", depends_on=prices)) - worker * 100
    return result_of(queue.enqueue("rq_jobs.price", worker, number, retry=retry))


if __name__ == "__main__" and sys.argv[5:] == ["worker"]:
    rq.Worker([queue], connection=connection).work(with_scheduler=True, logging_level="WARNING")
elif __name__ == "__main__":
    processes = [subprocess.Popen([sys.executable, *sys.argv, "worker"], stdin=subprocess.DEVNULL, stdout=sys.stderr) for _ in range(2)]
    prices = side_by_side(work, rounds=8)
    workers = len(rq.Worker.all(connection))
    for process in processes:
        process.terminate()
    print(json.dumps({
        "right": prices == [worker * 100 + number for worker in range(4) for number in range(8)],
        "workers": workers,
        "ended_with": [process.wait(10) for process in processes],
        "finished": queue.finished_job_registry.count,
        "left": queue.count + queue.failed_job_registry.count + queue.scheduled_job_registry.count + queue.deferred_job_registry.count,
    }))
