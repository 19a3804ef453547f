"""RQ: a request gives a job to one of the workers, which says when it has done the job. They do not fork for each job."""

import os
import sys

import redis
import rq
from serving import TLS, URL, serve

connection = redis.Redis.from_url(URL, **TLS)
queue = rq.Queue(connection=connection)


def measure(number, payload):
    connection.incr(f"done:rq:{number}")
    os.write(1, b"%d ok\n" % number)
    return len(payload)


if __name__ == "__main__" and sys.argv[1] == "worker":
    rq.SimpleWorker([queue], connection=connection).work(logging_level="WARNING")
elif __name__ == "__main__":
    serve(lambda number, payload: queue.enqueue("rq_jobs.measure", number, payload), is_done_by_worker=True)
