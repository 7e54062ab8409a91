"""The extensions that a database uses, and whose package this node lacks."""

import json
from contextlib import suppress

from .server import Failure, Server

_DATABASES = "select json_agg(datname order by datname) from pg_database where datallowconn"
_MISSING = """select extname from pg_extension
where extname not in (select name from pg_available_extensions) order by extname"""


def missing(server: Server) -> list[str]:
    """Their names.  A standby knows them, too.  Raises Failure if the server does not answer."""
    names: set[str] = set()
    for database in json.loads(server.query(_DATABASES)):
        # It may have been dropped meanwhile.
        with suppress(Failure):
            names.update(server.query(_MISSING, database).splitlines())
    return sorted(names)
