"""Finds the logins to replaced servers in an application's settings, and puts references in their place.

The passwords in published Compose files are known to everybody, so the servers get new ones.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from .names import mentions
from .servers import Server

_PASSWORD = re.compile("pass|pwd", re.IGNORECASE)
_USER = re.compile("user", re.IGNORECASE)
_NAME = re.compile("(name|db|database)$", re.IGNORECASE)
_OF_SERVER = {
    "postgresql": re.compile("db|pg|sql|postgres|database|datasource", re.IGNORECASE),
    "redis": re.compile("redis|valkey|cache|queue|broker", re.IGNORECASE),
}
_SETTING = re.compile(
    r"""(?P<start>(?P<key>\b\w[\w.-]{0,80})['"]?[ \t]*[=:][ \t]*['"]?)(?P<value>[^\s'",;&]+)"""
)


@dataclass
class Login:
    """How one service logs in to one server.  `found` gets the parts that were replaced."""

    server: Server
    database: str = ""
    found: set[str] = field(default_factory=set)

    def in_variables(self, variables: Mapping[str, str]) -> dict[str, str]:
        """The values of `env-from` for those variables that have a part of the login."""
        changed = {}
        for name, value in variables.items():
            if _OF_SERVER[self.server.kind].search(name) and (reference := self._reference(name, value)):
                changed[name] = reference
            elif self._is_named_in(value) and (text := self.in_text(value)) != value:
                changed[name] = text
        return changed

    def in_text(self, text: str) -> str:
        """A URL, a connection string or a file of settings, with references in braces."""

        def setting(match: re.Match[str]) -> str:
            reference = self._reference(match["key"], match["value"])
            return f"{match['start']}{{{reference}}}" if reference else match[0]

        if text.strip() and text.strip() in self.server.passwords:  # the file of a secret
            return f"{{{self._reference('password', text.strip())}}}"
        if not self._is_named_in(text):
            return text
        hosts = "|".join(map(re.escape, self.server.hosts))
        url = rf"://(?P<login>[^\s/]*@)?(?P<host>{hosts})(?P<port>:[0-9]+)?(?![\w.:-])(?P<path>/[\w-]+)?"
        return _SETTING.sub(setting, re.sub(url, self._url, text))

    def _is_named_in(self, text: str) -> bool:
        return any(mentions(text, host) for host in self.server.hosts)

    def _url(self, match: re.Match[str]) -> str:
        path = match["path"] or ""
        if self.server.kind == "redis":
            # Without a password, since the proxy logs the container in.
            return f"://{match['host']}:{{{self.server.id}.port}}{path}"

        if path[1:] in self.server.options["databases"]:
            self.database = path[1:]
        elif path:
            path = "/{database.name}"
        login = "{database.user}:{database.password}@" if match["login"] else ""
        if login:
            self.found |= {"user", "password"}
        return f"://{login}{match['host']}{match['port'] or ''}{path}"

    def _reference(self, key: str, value: str) -> str:
        """Empty if that setting stays as it is."""
        server = self.server
        if _PASSWORD.search(key) and value in server.passwords:
            part = "password"
        elif server.kind == "redis":
            return ""
        elif _USER.search(key) and value in server.users:
            part = "user"
        elif _NAME.search(key) and "host" not in key.lower() and value == server.database != server.owner:
            part = "name"
        else:
            if _NAME.search(key) and value in server.options["databases"][1:]:
                self.database = value
            return ""
        self.found.add(part)
        return f"{server.id if server.kind == 'redis' else 'database'}.{part}"

    @property
    def missing(self) -> list[str]:
        """The references that the application needs, but has no setting for."""
        if self.server.kind == "redis":
            return []
        needed = ["password"] if self.server.owner in self.server.users else ["user", "password"]
        return [f"database.{part}" for part in needed if part not in self.found]
