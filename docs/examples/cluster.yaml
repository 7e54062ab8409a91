name: guestbook
size: 3

packages: [gunicorn, python3-flask, python3-psycopg2]

services:
  db:
    postgresql:
      address: ${DB_ADDRESS:-auto}
  web:
    source: ./guestbook
    command: /usr/bin/gunicorn --threads 8 --bind 127.0.0.1:PORT app:app
    database: db
    migrate: python3 migrate.py
    ready: /health
    copies: all
    domain: ${DOMAIN:-guestbook.example.org}
    port: auto
