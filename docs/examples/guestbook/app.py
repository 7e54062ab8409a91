"""A guestbook: GET / lists its entries, and POST / adds the body of the request as an entry."""

import os
from contextlib import closing

import psycopg2
from flask import Flask, request

GREETING = "Welcome"

app = Flask(__name__)


def query(sql, *values):
    # A connection for each request, so that the next request finds a new primary.
    connection = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=10)
    with closing(connection), connection, connection.cursor() as cursor:
        cursor.execute(sql, values)
        return cursor.fetchall()


@app.get("/")
def entries():
    rows = query("select text from entries order by id desc limit 10")
    return {"greeting": GREETING, "entries": [text for (text,) in rows]}


@app.post("/")
def add_entry():
    [(number,)] = query("insert into entries (text) values (%s) returning id", request.get_data(as_text=True))
    return {"id": number}, 201


@app.get("/health")
def health():
    # Without a query: a restart of this service would not bring the database back.
    return {"release": os.environ["SIRIKATA_RELEASE"]}
