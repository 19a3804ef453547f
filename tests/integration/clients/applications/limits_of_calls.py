"""limits, which Flask-Limiter uses: several clients call as often as they can; only so many calls are let through."""

import json

from common import ADDRESS, TLS, side_by_side
from limits import RateLimitItemPerHour
from limits.storage import storage_from_string
from limits.strategies import FixedWindowRateLimiter, MovingWindowRateLimiter

storage = storage_from_string(f"rediss://{ADDRESS}", **TLS)
fixed, moving = FixedWindowRateLimiter(storage), MovingWindowRateLimiter(storage)
hundred = RateLimitItemPerHour(100)


def work(worker, _number):
    return fixed.hit(hundred, "fixed"), moving.hit(hundred, "moving"), moving.hit(hundred, worker)


let_through = [sum(allowed) for allowed in zip(*side_by_side(work))]
print(json.dumps({
    "fixed": let_through[0],
    "moving": let_through[1],
    "each_alone": let_through[2],
    "left": [fixed.get_window_stats(hundred, "fixed")[1], moving.get_window_stats(hundred, "moving")[1]],
    "left_alone": [moving.get_window_stats(hundred, worker)[1] for worker in range(4)],
}))
