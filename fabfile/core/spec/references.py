"""The values of `env-from`: `database.host`, or a text with references in braces: `redis://{cache.address}`."""

import re
from collections.abc import Mapping, Sequence
from typing import Final

from ...node.shared.contract import NODE_REFERENCES
from ..errors import named, shown

# What a service may refer to of its own database and its own Redis.
PARTS: Final = {
    "database": ("host", "port", "name", "user", "password", "url", "postgres_url"),
    "redis": ("host", "port", "user", "password", "url"),
}
_REFERENCE = r"[A-Za-z][\w-]*\.\w+"
IN_BRACES: Final = rf"\{{({_REFERENCE})\}}"
_ADDRESS = ".address"


def in_braces(value: str) -> str:
    """The value with braces around a reference that stands alone."""
    return f"{{{value}}}" if re.fullmatch(_REFERENCE, value) else value


def used(value: str) -> list[str]:
    """The references in a value."""
    return re.findall(IN_BRACES, in_braces(value))


def fill(value: str, known: Mapping[str, str]) -> str:
    """The value with what each of its references stands for."""
    return re.sub(IN_BRACES, lambda match: known[match[1]], in_braces(value))


def addressed(variables: tuple[tuple[str, str], ...]) -> list[str]:
    """The ids of the services whose addresses those variables have."""
    references = {reference for _, value in variables for reference in used(value)}
    return sorted(
        reference.removesuffix(_ADDRESS) for reference in references if reference.endswith(_ADDRESS)
    )


def of_node(variables: tuple[tuple[str, str], ...]) -> dict[str, str]:
    """The variables that the node fills in when it starts the service, with their references in braces."""
    return {name: in_braces(value) for name, value in variables if NODE_REFERENCES.keys() & used(value)}


def of_cluster(variables: tuple[tuple[str, str], ...]) -> dict[str, str]:
    """The other variables, which reach the nodes among the secrets of the service."""
    return {name: value for name, value in variables if name not in of_node(variables)}


def needs(owner: str, variables: tuple[tuple[str, str], ...]) -> bool:
    """Whether those variables have a part of the `database` or of the `redis`."""
    parts = {f"{owner}.{part}" for part in PARTS[owner]}
    return any(parts.intersection(used(value)) for _, value in variables)


def problems(
    variables: tuple[tuple[str, str], ...], redis_ids: Sequence[str], secrets: Sequence[str] = ()
) -> list[str]:
    """The problems of the values, as predicates.  `redis_ids`, `secrets`: those that the service names."""
    valid = [f"{owner}.{part}" for owner, parts in PARTS.items() for part in parts]
    valid += NODE_REFERENCES
    forms = (
        f"{', '.join(valid)}, ID.url and the like for an id in its {named('redis')}, secret.NAME for a name"
        f" in its {named('secrets')}, or ID.address; within a text, in braces"
    )
    valid += [f"{redis_id}.{part}" for redis_id in redis_ids for part in PARTS["redis"]]
    valid += [f"secret.{name}" for name in secrets]
    found = []
    for name, value in variables:
        unknown = [word for word in used(value) if word not in valid and not word.endswith(_ADDRESS)]
        if unknown:
            found.append(f"sets {name} to {shown(unknown[0])}, which is unknown: use {forms}")
        elif not used(value):
            found.append(f"sets {name} to a value that refers to nothing: use {forms}")
        elif name in of_node(variables) and not NODE_REFERENCES.keys() >= set(used(value)):
            found.append(f"sets {name} from its node and from other references: use a variable for each")
    return found
