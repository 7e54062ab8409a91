"""A cluster with every kind of server: a website with a secret, a database, a volume and a Redis."""

import shutil
from contextlib import suppress
from http.client import HTTPException
from pathlib import Path

from .lab import Home, eventually
from .mirrored import DOMAIN
from .stores import Stores, described
from .web import Site, node_addresses, own_authority

_WEB = {
    "source": "./mirror",
    "build": "cp app.py built.py && sleep 3",
    "command": "/usr/bin/python3 built.py 8000 web",
    "user": "shop",
    "database": "db",
    "secret": "API_KEY",
    "ready": "http://127.0.0.1:8000/ready",
    "min-uptime": 1,
    "copies": "all",
    "domain": DOMAIN,
    "port": 8000,
}


def describe_shop(home: Home, folder: Path, suite: str) -> Stores:
    """Its cluster file and its sources, without machines."""
    shutil.copytree(Path(__file__).with_name("mirror"), folder / "mirror")
    operator = Home(home.path, home.environment | {"API_KEY": "first"})
    shop = described(operator, folder, volume=True, redis=True, suite=suite)
    shop.document["services"] |= {"db": {"postgresql": {"address": "none"}}, "web": dict(_WEB)}
    return shop


def sites(shop: Stores, authority: str = "") -> list[Site]:
    """The website at each node."""
    authority = authority or own_authority(shop.cluster)
    return [Site(DOMAIN, address, authority) for address in node_addresses(shop.cluster)]


def sql(shop: Stores, statement: str) -> str:
    """The result of a statement, as the website gets it; empty if it fails."""
    return shop.run("web", f"""sh -c 'psql "$DATABASE_URL" -XAtc "{statement}"'""").out.strip()


def await_service(shop: Stores, authority: str = "") -> None:
    """Wait until every node is a member, and runs all of its servers.  No command repairs anything."""
    shop.cluster.await_online()
    websites = sites(shop, authority)

    def all_copies_answer() -> bool:
        with suppress(OSError, HTTPException):
            is_served = all(site.request()[0] == 200 for site in websites)
            return is_served and shop.cluster.runs_on("web") == shop.nodes
        return False

    eventually(all_copies_answer, within=60, what="every node serves the website")
    standbys = "select count(*) from pg_stat_replication"
    eventually(lambda: sql(shop, standbys) == "2", within=60, what="the database has two standbys")
    shop.await_whole()
