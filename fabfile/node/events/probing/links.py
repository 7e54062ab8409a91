"""The nodes that have left the cluster because of a broken link.  They cannot send an alert themselves."""

from contextlib import suppress

from ... import master
from ...depot import suppliers
from ...quorum import standing
from ...shared.messages import Danger, broken_link

_TIMEOUT = 3  # seconds


def dangers(node: str) -> list[Danger]:
    """Those that this node can still ask."""
    settings = master.agent_settings()
    confirmed = standing.confirmed()
    if settings is None or confirmed is None:
        return []

    def unreached(supplier: suppliers.Supplier) -> tuple[str, list[str]]:
        with supplier.connect(_TIMEOUT) as connection:
            return supplier.node, master.get(connection, standing.ISOLATED_DOCUMENT).decode().split()

    absent = [peer for peer in suppliers.everyone(settings) if peer.node not in ("", *confirmed.members)]
    answers = []
    with suppress(OSError):
        answers = suppliers.ask(absent, unreached) if absent else []
    return [Danger("link", name, node, broken_link(name, others)) for name, others in answers if others]
