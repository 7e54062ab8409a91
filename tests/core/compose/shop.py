"""A Compose project with the habits of published ones."""

from collections.abc import Mapping
from pathlib import Path

FILES = {
    "compose.yaml": """\
x-app: &app
  image: example/shop:${TAG:-1}
  restart: always
  env_file: [app.env, {path: absent.env, required: false}]
  volumes:
    - ./uploads/:/data
    - ./shop.ini:/etc/shop.ini:ro,z
services:
  web:
    <<: *app
    ports: ["80:8000", "22:22", "127.0.0.1:9000:9000", "53:53/udp"]
    environment:
      DB_USER: postgres
      DB_PASSWORD: $DB_PASSWORD
      PRICE: 5$$ ${UNSET}
      FROM_DOTENV:
      NOWHERE:
      EMPTY: ""
      CACHE: redis://:cache-password@cache:6379/1
    healthcheck: {test: "grep -q 'ok' /tmp/state || exit 1"}
    depends_on: [db]
    read_only: true
  Worker.1:
    <<: *app
    command: work --queue "a b"
    environment:
      - DSN=postgresql://reports:report-password@shop-db/reports?sslmode=disable
      - TAG
    depends_on: {web: {condition: service_healthy}}
    deploy: {replicas: 2, resources: {limits: {memory: 1g}}}
  db:
    image: pgvector/pgvector:pg16
    container_name: shop-db
    environment: [POSTGRES_DB=shop, "POSTGRES_PASSWORD=${DB_PASSWORD:?}"]
    volumes: [./init:/docker-entrypoint-initdb.d]
  cache:
    image: valkey/valkey:8
    command: [valkey-server, --requirepass, cache-password, --maxmemory, 64mb]
  legacy:
    image: mariadb
    restart: always
    volumes: [{type: volume, source: legacy, target: /var/lib/mysql}]
  debug: {image: example/debug, profiles: [tools], privileged: true}
volumes: {legacy: {}}
""",
    "compose.override.yaml": """\
services:
  web:
    environment: [LEVEL=override]
    ports: [{target: 7000, published: "7001"}]
    volumes: [./media:/data]
  Worker.1: {command: [work, --all]}
""",
    ".env": "TAG=2 # a comment\nDB_PASSWORD='db-password'\nexport FROM_DOTENV=\"v${TAG}\"\n",
    "app.env": "LEVEL=file\nSECRET_KEY='own \"$password\\n'\nUSE_KEY=true\n",
    "shop.ini": "host = shop-db\npassword = db-password\ntitle = db-password {page.title}\n",
    "init/1.sh": "psql <<-END\n\tCREATE USER reports PASSWORD 'report-password'; CREATE DATABASE reports;\n"
    "\tGRANT ALL ON DATABASE ${POSTGRES_DB} TO reports;\nEND\n",
    "init/2.sql": "CREATE EXTENSION IF NOT EXISTS pg_trgm;\nCREATE TABLE items (name text);\n",
}


def lay_out(folder: Path, files: Mapping[str, str] = FILES) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
