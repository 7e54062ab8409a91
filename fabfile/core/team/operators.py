"""The keys that a cluster's machines accept, and the script that makes them do so."""

from collections.abc import Sequence
from dataclasses import replace

from ..adhoc.membership import HOME
from ..spec.cluster import ClusterSpec
from ..spec.node import Node
from ..spec.operators import Operator
from ..templates import Script, script


def with_operators(spec: ClusterSpec, operators: Sequence[Operator]) -> ClusterSpec:
    """The specification with exactly those operators; the keys of all former ones are revoked."""
    wanted = {operator.key for operator in operators}
    known = {*spec.revoked, *(operator.key for operator in spec.operators)}
    return replace(spec, operators=tuple(sorted(operators)), revoked=tuple(sorted(known - wanted)))


def keys_script(spec: ClusterSpec, node: Node, mode: str) -> Script:
    """Prints how a machine's authorized_keys differ; with the `mode` apply, it also corrects them."""
    return script(
        "team/keys.sh",
        account=node.user,
        wanted=[operator.key.replace(" ", ":") for operator in spec.operators],
        revoked=[key.replace(" ", ":") for key in spec.revoked],
        mode=mode,
        notes=f"{HOME}/adopted",
    )


def actions(spec: ClusterSpec, output: str) -> list[str]:
    """The differences that keys_script() has printed, as imperatives."""
    names = {operator.key.replace(" ", ":"): operator.name for operator in spec.operators}
    texts = []
    for line in output.splitlines():
        sign, _, key = line.partition(" ")
        if sign == "+":
            texts.append(f"accept the key of {names[key]}")
        else:
            texts.append(f"remove the revoked key …{key[-12:]}")
    return texts
