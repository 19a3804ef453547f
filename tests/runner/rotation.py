"""tests/run all --minutes N: a share of the suites on each run, beginning with the parts that were run longest ago.

A part is a pattern of cases that run together: a file of integration cases, a range of seeds, a fuzz target."""

import json
import time

from process import CORES


def run_oldest_first(suites, report, history_path, seconds):
    """`suites`: name -> (its parts, a function that runs what the report wants). A part that has begun is finished."""
    end = time.monotonic() + seconds
    last_run = json.loads(history_path.read_text()) if history_path.exists() else {}
    waiting = [(name, part) for name, (parts, _) in suites.items() for part in parts]
    waiting.sort(key=lambda item: last_run.get(item[1], 0))
    count = len(waiting)
    while waiting:
        suite = waiting[0][0]
        report.only = []
        while waiting and waiting[0][0] == suite and len(report.only) < CORES:
            report.only.append(waiting.pop(0)[1])
        suites[suite][1]()
        last_run |= dict.fromkeys(report.only, time.time())
        aside = history_path.with_suffix(".new")
        aside.write_text(json.dumps(last_run, indent=0))
        aside.replace(history_path)
        if time.monotonic() >= end:
            break
    print(f"\n{count - len(waiting)} of {count} parts were run" + (f"; the next run begins with {waiting[0][1]}" if waiting else ""))
