"""Databases as entries of a cluster file or a services file.  core/clusterfile/ reads them.

shop:
  postgresql:
    databases: [shop]
    settings: {work_mem: 64MB}
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..files.yaml import dump
from ..spec.database import DATABASE_OPTIONS, Database

# The key that makes an entry a database.
DATABASE = "postgresql"


def write(databases: Sequence[Database]) -> str:
    """The entries of these databases in a services file, which has no `backup`."""
    return "\n".join(dump({database.id: entry(replace(database, backup=""))}) for database in databases)


def entry(database: Database) -> dict[str, Any]:
    """The value of a database in a file, without defaults."""
    options = {}
    for option in DATABASE_OPTIONS:
        value = option.value_in(database)
        if not value or value == option.default:
            continue
        if option.is_mapping:
            value = dict(value)
        elif option.is_list:
            value = list(value)
        options[option.word] = value
    return {DATABASE: options}
