"""The problems of a running proxy."""

from collections.abc import Sequence

from ...core.proxy import bundle, state
from ...core.spec.node import Node
from ...core.spec.routes import routes_of
from ..session import Session
from . import acme


def problems(session: Session, nodes: Sequence[Node]) -> list[str]:
    """Sentences about those nodes' proxies and certificates.  Silent machines are left out."""
    spec = session.spec
    routes = routes_of(spec.services)
    if not (bundle.is_needed(spec, routes) and nodes):
        return []

    sentences = []
    repair = f"To repair it: fab up {spec.name}"
    for name, proxy in session.answers(nodes, state.STATE).items():
        missing = [route for route in bundle.described(routes) if route not in proxy.routes]
        if not proxy.responds:
            sentences.append(f"the proxy of {name} does not respond. {repair}")
        elif missing:
            sentences.append(f"the proxy of {name} does not know {missing[0].split()[0]}. {repair}")
        sentences += proxy.expiries
    if spec.acme:
        sentences += acme.problems(acme.client(session, nodes).problems)
    return list(dict.fromkeys(sentences))
