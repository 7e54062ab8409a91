"""Inserts rows through DATABASE_URL, and appends `ROW TIME` to the file in the argument for each commit."""

import os
import sys
import time
import uuid
from contextlib import closing, suppress

import psycopg2

with open(sys.argv[1], "a", buffering=1) as acknowledged:
    while True:
        with suppress(psycopg2.Error), closing(psycopg2.connect(os.environ["DATABASE_URL"])) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute("create table if not exists ledger (entry text primary key)")
            while True:
                entry = uuid.uuid4().hex
                cursor.execute("insert into ledger values (%s)", [entry])
                acknowledged.write(f"{entry} {time.time():.3f}\n")
                os.fsync(acknowledged.fileno())
                time.sleep(0.2)
        time.sleep(0.5)
