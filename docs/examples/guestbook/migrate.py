"""Applies the steps that the database lacks.  The previous release keeps running, so steps only add."""

import os

import psycopg2

STEPS = [
    "create table entries (id serial primary key, text text not null)",
    "alter table entries add column written timestamptz not null default now()",
]

with psycopg2.connect(os.environ["DATABASE_URL"]) as connection, connection.cursor() as cursor:
    cursor.execute("create table if not exists migrations (step integer primary key)")
    cursor.execute("select count(*) from migrations")
    [done] = cursor.fetchone()
    for number, step in enumerate(STEPS[done:], done + 1):
        cursor.execute(step)
        cursor.execute("insert into migrations values (%s)", [number])
        print(f"applied step {number}")
