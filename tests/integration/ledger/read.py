"""Counts the rows through DATABASE_URL, and appends `TIME ROWS` to the file in the argument for each answer.

The time is that of the question.
"""

import os
import sys
import time
from contextlib import closing, suppress

import psycopg2

with open(sys.argv[1], "a", buffering=1) as reads:
    while True:
        with suppress(psycopg2.Error), closing(psycopg2.connect(os.environ["DATABASE_URL"])) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            while True:
                asked = time.time()
                cursor.execute("select count(*) from ledger")
                reads.write(f"{asked:.3f} {cursor.fetchone()[0]}\n")
                time.sleep(0.1)
        time.sleep(0.5)
