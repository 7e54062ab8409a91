"""commits.py NODE DATABASE LOGS: commits rows to SQLite, where they stay in the WAL, and logs them.

LOGS/rows  NAME TIME, after the commit
"""

import os
import sqlite3
import sys
import time

node, path, logs = sys.argv[1:]
database = sqlite3.connect(path, isolation_level=None, timeout=30)
database.execute("pragma journal_mode=wal")
database.execute("pragma wal_autocheckpoint=0")
database.execute("create table if not exists rows (name text)")
with open(f"{logs}/rows", "a") as log:
    while True:
        name = f"{node}-{time.time_ns()}"
        database.execute("insert into rows values (?)", [name])
        print(name, time.time(), file=log, flush=True)
        os.fsync(log.fileno())
        time.sleep(0.5)
