"""rows.py DATABASE LOGS: commits rows to SQLite, and logs each as ENTRY TIME in LOGS/rows."""

import os
import sqlite3
import sys
import time
from pathlib import Path

database = sqlite3.connect(sys.argv[1])
database.execute("create table if not exists ledger (entry text primary key, filler blob)")
with (Path(sys.argv[2]) / "rows").open("a", buffering=1) as log:
    while True:
        entry = os.urandom(8).hex()
        with database:
            database.execute("insert into ledger values (?, randomblob(3000))", (entry,))
        log.write(f"{entry} {time.time()}\n")
        os.fsync(log.fileno())
        time.sleep(0.02)
