"""How the options of an existing database change."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from ..errors import Problem, named
from ..spec.database import LOCALE, PORT, Database


def removable(database: Database) -> set[str]:
    """The names by which its options can be unset: settings in lower case, files, networks, and `port`."""
    return {*_settings(database), *dict(database.files), *database.clients, "port"}


def merged(known: Database, given: Database, unset: Collection[str] = ()) -> Database:
    """An existing database without the options in `unset`, and then with the given ones."""
    unset_settings = {name.lower() for name in unset}
    settings = {name: value for name, value in _settings(known).items() if name not in unset_settings}
    files = {name: text for name, text in known.files if name not in unset}
    clients = [client for client in known.clients if client not in unset]
    return replace(
        known,
        port=given.port if given.port != PORT or "port" in unset else known.port,
        databases=tuple(dict.fromkeys((*known.databases, *given.databases))),
        roles=tuple(dict.fromkeys((*known.roles, *given.roles))),
        clients=tuple(dict.fromkeys((*clients, *given.clients))),
        settings=tuple((settings | _settings(given)).items()),
        files=tuple((files | dict(given.files)).items()),
    )


def _settings(database: Database) -> dict[str, str]:
    return {name.lower(): value for name, value in database.settings}


def absent(known: Database, entry: Database) -> set[str]:
    """What an entry of a services file unsets by leaving it out.  It cannot name the files of `--conf`."""
    return removable(replace(known, files=())) - removable(entry) | {"port"}


def problems(known: Database, given: Database) -> Iterator[Problem]:
    """The given options that an existing database cannot get."""
    if given.address not in ("auto", "", known.address):
        text = f"it has the address {known.address}. To change it, remove the database first"
        yield Problem(known.id, "address", text)
    if given.locale not in ("", known.locale or LOCALE):
        text = f"{named('locale')} cannot be changed. Import a dump into a new database with {given.locale}"
        yield Problem(known.id, "locale", text)


def differences(before: Database, after: Database) -> list[str]:
    """A line for each option that is removed, added or changed."""
    old = _described(before)
    new = _described(after)
    lines = [f"- {option}" for option in old if option not in new]
    return lines + [f"+ {option}" for option in new if old.get(option) != new[option]]


def _described(database: Database) -> dict[str, str]:
    options = [f"port {database.port}"]
    options += [f"database {name}" for name in database.databases]
    options += [f"role {name}" for name in database.roles]
    options += [f"client {network}" for network in database.clients]
    options += [f"{name}={value}" for name, value in _settings(database).items()]
    return dict.fromkeys(options, "") | dict(database.files)
