"""redis-py 5.1 or later with its cache. For each line of input it reads 50 keys, and prints their distinct values."""

import json
import sys

import redis
from redis.cache import CacheConfig

client = redis.Redis("localhost", protocol=3, cache_config=CacheConfig(), decode_responses=True, **json.loads(sys.argv[1]))
for _ in sys.stdin:
    print(*{client.get(f"key:{number}") for number in range(50)}, flush=True)
