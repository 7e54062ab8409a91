"""The README's guestbook with every kind of state: rows, files, keys of Redis, and a secret."""

import os
import shlex
import shutil
from copy import deepcopy
from pathlib import Path
from typing import Any

import yaml

from tests.pages import DOCS

from .lab import Cluster, Home, eventually
from .stores import Stores

_SQL = 'psql -XAt "$DATABASE_URL" -c'
_REDIS = 'redis-cli --no-auth-warning -u "$REDIS_URL"'
_READ = (
    f"{_SQL} 'select text from entries order by id'; cat media/notes; {_REDIS} lrange notes 0 -1; echo $TOKEN"
)


class Shop(Stores):
    def write(self, word: str) -> None:
        """Add a row, a line of a file, and an item of a list."""
        insert = shlex.quote(f"insert into entries (text) values ('{word}')")
        self.said(f"{_SQL} {insert} && echo {word} >>media/notes && {_REDIS} rpush notes {word}")

    def read(self) -> list[str]:
        """The rows, the lines, the items and the secret, as the application sees them."""
        return self.said(_READ).split()

    def said(self, command: str) -> str:
        return self.cluster.ok("service.run", "web", command).out

    def sql(self, statement: str) -> str:
        """As the superuser, on the primary."""
        [primary] = [node for node in self.nodes if self._query(node, "select pg_is_in_recovery()") == "f"]
        return self._query(primary, statement)

    def _query(self, node: str, statement: str) -> str:
        return self.machine(node).said(
            f"cd /; runuser -u postgres -- psql -XAt db -c {shlex.quote(statement)}"
        )

    def archive_wal(self) -> str:
        """Do now what PostgreSQL does within a minute.  Returns the name of the segment."""
        segment = self.sql("select pg_walfile_name(pg_switch_wal() - 1)")
        query = f"select last_archived_wal >= '{segment}' from pg_stat_archiver"
        eventually(lambda: self.sql(query) == "t", within=30, what=f"{segment} is archived")
        return segment

    def back_up(self) -> None:
        """Do now what the timers do."""
        self.cluster.ok("volume.backup", "media")
        for node in self.nodes:
            self.machine(node).said("systemctl start sirikata-backups.service")
        self.archive_wal()

    def clone(self, home: Home, **keys: Any) -> "Shop":
        """The same repository for another state directory, with other keys in its file."""
        document = deepcopy(self.document) | keys
        return Shop(Cluster(home, document["name"]), self.folder, document)


def shop(home: Home, folder: Path, **keys: Any) -> Shop:
    home.ok("local.prepare", "--outbound")
    shutil.copytree(DOCS / "examples/guestbook", folder / "guestbook")
    document = yaml.safe_load((DOCS / "examples/cluster.yaml").read_text())
    document |= {"name": f"shop-{os.getpid()}", "volumes": {"media": {}}, "outbound": True, **keys}
    document["services"]["queue"] = {"redis": {}}
    web = document["services"]["web"]
    web |= {"volumes": ["media:./media"], "redis": "queue", "secret": "TOKEN"}
    web["migrate"] += f" && touch media/notes && ({_READ}) >media/at-migration".replace("$", "$$")
    return Shop(Cluster(home, document["name"]), folder, document)
