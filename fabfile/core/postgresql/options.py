"""The defaults of a new database, and how the options of an existing one change."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from ..errors import Problem, named
from ..spec.cluster import ClusterSpec
from ..spec.database import DATABASE_OPTIONS, LOCALE, NO_ADDRESS, PORT, Database
from ..spec.service_checks import AUTO


def with_default_address(spec: ClusterSpec, database: Database) -> Database:
    """A new database, with no address for `auto` if the cluster cannot choose one, or move it safely."""
    if database.address == AUTO and (spec.provider == "adhoc" or not spec.fencing):
        return replace(database, address=NO_ADDRESS)
    return database


def removable(database: Database) -> set[str]:
    """The names by which its options can be unset: those of their items, `init` and `port`."""
    database = _normalized(database)
    names = {*dict(database.settings), *dict(database.files), *database.clients, *database.extensions, "port"}
    names.update(dict(database.container_logins))
    return names | {"init"} if database.init else names


def merged(known: Database, given: Database, unset: Collection[str] = ()) -> Database:
    """An existing database without the options in `unset`, and then with the given ones."""
    known = _without(_normalized(known), unset)
    given = _normalized(given)
    values = {}
    for option in DATABASE_OPTIONS:
        old = option.value_in(known)
        new = option.value_in(given)
        if not option.in_place or new == option.default:
            continue
        if option.is_mapping:
            new = tuple((dict(old) | dict(new)).items())
        elif option.is_list:
            new = tuple(dict.fromkeys((*old, *new)))
        values[option.name] = new
    # Only a restored database can be without databases, also in a specification without that field.
    is_restored = known.restored or bool(given.logins and not known.databases)
    return replace(known, restored=is_restored, **values)


def _without(database: Database, unset: Collection[str]) -> Database:
    unset_settings = {name.lower() for name in unset}
    return replace(
        database,
        port=PORT if "port" in unset else database.port,
        init="" if "init" in unset else database.init,
        clients=tuple(client for client in database.clients if client not in unset),
        extensions=tuple(name for name in database.extensions if name not in unset),
        settings=tuple((name, value) for name, value in database.settings if name not in unset_settings),
        files=tuple((name, text) for name, text in database.files if name not in unset),
        container_logins=tuple(login for login in database.container_logins if login[0] not in unset),
    )


def _normalized(database: Database) -> Database:
    """With each setting once and in lower case, since PostgreSQL ignores the case of their names."""
    settings = {name.lower(): value for name, value in database.settings}
    return replace(database, settings=tuple(settings.items()))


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
    """A line for each value that can change, with the text of a file, which is not shown."""
    database = _normalized(database)
    lines = []
    for option in DATABASE_OPTIONS:
        value = option.value_in(database)
        if not option.in_place or option.name in ("files", "init"):
            continue
        if option.name == "container_logins":
            lines += [f"container login {user}={secret}" for user, secret in value]
        elif option.is_mapping:
            lines += [f"{name}={text}" for name, text in value]
        else:
            items = value if option.is_list else [value]
            lines += [f"{option.flag or option.name} {item}" for item in items]
    script = {"init, which runs only when the server is created": database.init} if database.init else {}
    return dict.fromkeys(lines, "") | dict(database.files) | script
