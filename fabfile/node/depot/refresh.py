"""Brings this node's depot up to date.  The highest serial wins, so an outdated supplier changes nothing."""

from collections.abc import Callable, Sequence

from .. import master
from . import store, suppliers
from .suppliers import Supplier

# The argument by which the tool tells a program that it has just filled the depot.
DELIVERED = "--delivered"
TIMEOUT = 20  # seconds without a byte; the master first finishes the catalog that it is compiling


def refresh(
    settings: dict[str, str],
    documents: Sequence[str],
    timeout: float = TIMEOUT,
    others: Callable[[], Sequence[str]] = tuple,
) -> list[dict[str, bytes]]:
    """Store the newest version of each document.  Raises OSError if no supplier responds.

    `others` names the files without a serial that the stored documents call for.  Returns each supplier's
    version of these, by name.
    """

    def fetch(supplier: Supplier) -> dict[str, bytes]:
        with supplier.connect(timeout) as connection:
            for document in documents:
                serial = store.parse_serial(master.get(connection, store.serial_name(document)))
                if not _may_be_newer(supplier, serial, store.serial(document)):
                    continue
                if content := master.get(connection, document):
                    store.update(document, content, serial)
            return {name: master.get(connection, name) for name in others()}

    return suppliers.ask(suppliers.everyone(settings), fetch)


def _may_be_newer(supplier: Supplier, offered: int, present: int) -> bool:
    # A colleague's earlier version of the tool replaces the master's document, but not its serial.
    return offered > present if supplier.node else offered >= present
