"""Celery's events: a monitor, as Flower is one, sees what a worker process does with each task."""

import collections
import json
import ssl
import subprocess
import sys
import threading

import celery
from common import ADDRESS, DATABASE, TLS, side_by_side

LIFE_OF_A_TASK = ["task-received", "task-started", "task-succeeded"]

app = celery.Celery("shop", broker=f"rediss://{ADDRESS}/{DATABASE}")
app.conf.update(broker_use_ssl={**TLS, "ssl_cert_reqs": ssl.CERT_REQUIRED}, worker_hijack_root_logger=False)


@app.task(name="price")
def price(worker, number):
    return worker * 100 + number


class Monitor(threading.Thread):
    def __init__(self):
        super().__init__(daemon=True)
        self.events = collections.defaultdict(list)  # by the ID of a task; None: those of the worker itself
        self.changed = threading.Condition()

    def run(self):
        with app.connection() as connection:
            app.events.Receiver(connection, handlers={"*": self.note}).capture(wakeup=False)

    def note(self, event):
        with self.changed:
            self.events[event.get("uuid")].append(event)
            self.changed.notify_all()

    def types(self, task_id):
        return [event["type"] for event in self.events[task_id]]

    def sees(self, task_id, types, seconds):
        with self.changed:
            return self.changed.wait_for(lambda: set(types) <= set(self.types(task_id)), seconds)


def work(worker, number):
    """The ID of a task whose events have all come. They are messages: those of a failover may be lost."""
    while True:
        task = price.delay(worker, number)
        if monitor.sees(task.id, LIFE_OF_A_TASK, 2):
            return task.id


if sys.argv[5:] == ["worker"]:
    app.worker_main(["worker", "--concurrency=2", "--task-events", "--without-gossip", "--without-mingle", "--loglevel=WARNING"])
else:
    monitor = Monitor()
    monitor.start()
    worker_process = subprocess.Popen([sys.executable, *sys.argv, "worker"], stdin=subprocess.DEVNULL, stdout=sys.stderr)
    alive = monitor.sees(None, ["worker-heartbeat"], 30)
    tasks = side_by_side(work, rounds=10)
    worker_process.terminate()
    results = [event["result"] for task in tasks for event in monitor.events[task] if event["type"] == "task-succeeded"]
    print(json.dumps({
        "alive": alive,
        "each_event_once": sum(sorted(monitor.types(task)) == LIFE_OF_A_TASK for task in tasks),
        "right": results == [str(worker * 100 + number) for worker in range(4) for number in range(10)],
        "ended_with": worker_process.wait(10),
    }))
