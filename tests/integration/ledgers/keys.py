"""keys.py LOGS: adds entries to a set in Redis, and logs each as ENTRY SENT ACKNOWLEDGED in LOGS/keys."""

import os
import sys
import time
from pathlib import Path

import redis

client = redis.Redis.from_url(os.environ["REDIS_URL"])
with (Path(sys.argv[1]) / "keys").open("a", buffering=1) as log:
    while True:
        entry = os.urandom(8).hex()
        sent = time.time()
        try:
            client.sadd("ledger", entry)
        except redis.RedisError:
            client.connection_pool.disconnect()
        else:
            log.write(f"{entry} {sent} {time.time()}\n")
            os.fsync(log.fileno())
        time.sleep(0.05)
