"""The extensions that a database uses, and whose packages some nodes lack."""

import json
from collections.abc import Mapping, Sequence

from ..look import Question
from ..report import listed
from ..result import Result
from ..spec.database import Database
from .status import script_about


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
