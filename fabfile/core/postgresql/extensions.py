"""The extensions of a database: those that it declares, and those whose packages some nodes lack."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ..files import answers
from ..look import Question
from ..report import listed
from ..result import Result
from ..spec.database import Database
from .status import script_about


@dataclass(frozen=True)
class Declared:
    """What a node says of the extensions in a database's option.

    unavailable  those whose package it lacks
    absent       those that are not created in all databases
    """

    unavailable: Sequence[str] = ()
    absent: Sequence[str] = ()


def declared_question(database: Database) -> Question[Declared]:
    files = ("postgresql/server.sh", "postgresql/extensions.sh")
    look = script_about(database, *files, extensions=database.extensions, databases=database.databases)
    return Question(look, _declared)


def _declared(done: Result) -> Declared:
    values = answers.parse(done.out)
    return Declared(values["unavailable"], sorted(set(values["absent"])))


def statements(database: Database) -> str:
    """The SQL for psql that creates the declared extensions in each database."""
    lines = []
    # New databases are copies of this one.
    template = ("template1",) if database.container_logins and database.extensions else ()
    for name in (*template, *database.databases):
        lines.append(f'\\connect "{name}"\n')
        lines += [
            f'create extension if not exists "{extension}" cascade;\n' for extension in database.extensions
        ]
    return "".join(lines)


def init_statements(database: Database) -> str:
    """The SQL for psql that runs the option `init`, after the extensions that it may need."""
    if not (database.init and database.databases):
        return ""
    name = database.databases[0]
    role = database.container_roles[0] if database.container_roles else name
    return f'{statements(database)}\\connect "{name}"\nset role "{role}";\n{database.init}\n'


def question(database: Database) -> Question[list[str]]:
    """The extensions that a node lacks; none if its server does not answer."""
    return Question(
        script_about(database, "postgresql/admin.sh", action="extensions"), _missing, checked=False
    )


def _missing(done: Result) -> list[str]:
    return list(json.loads(done.out)["result"]) if done.ok else []


def warnings(cluster: str, database_id: str, missing: Mapping[str, Sequence[str]]) -> list[str]:
    """A sentence for each extension; `missing` has their names by node."""
    sentences = []
    for extension in sorted(set().union(*missing.values())):
        nodes = [node for node, names in missing.items() if extension in names]
        sentences.append(
            f"{database_id} uses the extension {extension}, which is not installed on {listed(nodes)}. To"
            f" give every node its package: fab packages.add {cluster} PACKAGE"
        )
    return sentences
