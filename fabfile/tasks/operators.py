"""Operators: the people and CI jobs whose SSH keys the machines accept."""

from typing import Any

from ..core.ssh.hostkeys import fingerprint
from . import cluster_named, task
from .show.output import document, line, present, table

_OPERATOR = "a name for the key's owner, such as alice"


@task(changes=True, help={"operator": _OPERATOR, "key": "a public key file, or the line in it"})
def add(c: Any, name: str, operator: str, key: str) -> None:
    """Let all machines accept an operator's SSH key, including future machines."""
    cluster_named(c, name).add_operator(operator, key)
    line(f"{operator} is an operator of {name}")


@task(name="list")
def list_operators(c: Any, name: str, json: bool = False) -> None:
    """List the operators, with the fingerprints of their keys."""
    operators = cluster_named(c, name).operators()
    if json:
        document(operators)
    elif operators:
        present(
            table(("operator", "key"), [(operator.name, fingerprint(operator.key)) for operator in operators])
        )
    else:
        line(f"no operators yet. To add one: fab operators.add {name} OPERATOR KEY.pub")


@task(changes=True, help={"operator": _OPERATOR})
def remove(c: Any, name: str, operator: str) -> None:
    """Revoke an operator's SSH key on all machines."""
    cluster_named(c, name).remove_operator(operator)
    line(f"the key of {operator} is revoked")
