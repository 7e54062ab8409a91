"""What a start or a stop has to wait for, since Pacemaker takes those in the background for finished.

No side effects.  Pacemaker Explained, "Resource Constraints".
"""

from xml.etree.ElementTree import Element

from ..shared.contract import ADDRESS_PREFIX, COPIES_SUFFIX
from ..shared.crm_mon import ClusterStatus
from .cluster import runs

_PROVIDER = "sirikata"


class Relations:
    """The constraints of a CIB, by the ids of services."""

    def __init__(self, cib: Element) -> None:
        self._cib = cib
        # A single copy waits for its predecessor on any node, as a single instance does.
        clones = [clone for clone in cib.iter("clone") if not has_one_copy(clone)]
        self._copies = {
            primitive.get("id", "") for clone in clones for primitive in clone.iterfind("primitive")
        }
        # Our constraints have a dot in their id, after that of one of their resources.
        self._orders = []
        self._other_orders = []
        for order in cib.iter("rsc_order"):
            is_ours = order.get("id", "").startswith((f"{_first(order)}.", f"{_then(order)}."))
            if is_ours:
                self._orders.append(order)
            else:
                self._other_orders.append(order)

        self._services = set()
        # Resources that need not wait for a service: addresses, and databases, which Patroni controls.
        self._independent = set()
        for primitive in cib.iterfind("configuration/resources//primitive"):
            name = primitive.get("id", "")
            agent = (primitive.get("provider"), primitive.get("type"))
            if agent == (_PROVIDER, "service"):
                self._services.add(name)
            elif agent == (_PROVIDER, "patroni") or name.startswith(ADDRESS_PREFIX):
                self._independent.add(name)

    def may_detach(self, service: str) -> bool:
        """Whether only services are ordered with it, directly or not.  Other agents rely on Pacemaker."""
        links = [{_first(order), _then(order)} for order in self._orders]
        links += self._apart()
        related = {service}
        while joined := [link for link in links if link & related and link - related - self._independent]:
            related |= set().union(*joined) - self._independent
        return related <= self._services - self._in_other_structures()

    def is_shutting_down(self) -> bool:
        """Whether a node is leaving.  Its Pacemaker ends as soon as all stops have returned."""
        requests = self._cib.iterfind("status/node_state/transient_attributes//nvpair[@name='shutdown']")
        return any(request.get("value", "0") != "0" for request in requests)

    def before_start(self, service: str, node: str, status: ClusterStatus) -> list[str]:
        """The services, itself included, whose stop or start must end before it starts on a node."""
        awaited = []
        if _is_stopping(status, service, node if service in self._copies else ""):
            awaited.append(service)
        for pair in self._apart():
            if service in pair:
                awaited += [other for other in pair - {service} if _is_stopping(status, other, node)]

        for order in self._orders:
            first = _first(order)
            if _then(order) != service or first not in self._services:
                continue
            if order.get("first-action") == "stop":
                is_awaited = _is_stopping(status, first, "")
            else:
                is_local = {first, service} <= self._copies and first in status.on(node)
                is_awaited = not runs(status, first, node if is_local else "")
            if is_awaited:
                awaited.append(first)
        return awaited

    def before_stop(self, service: str, node: str, status: ClusterStatus) -> list[str]:
        """The services that start after it, and are still stopping."""
        awaited = []
        for order in self._orders:
            then = _then(order)
            if _first(order) != service or order.get("symmetrical") == "false":
                continue
            if _is_stopping(status, then, node if {service, then} <= self._copies else ""):
                awaited.append(then)
        return awaited

    def _apart(self) -> list[set[str]]:
        pairs = []
        for colocation in self._cib.iterfind(".//rsc_colocation[@score='-INFINITY']"):
            pairs.append({_service(colocation, "rsc"), _service(colocation, "with-rsc")})
        return pairs

    def _in_other_structures(self) -> set[str]:
        """The resources in orders, groups, sets and clones of other tools, which are not read here."""
        names = {_service(reference, "id") for reference in self._cib.iter("resource_ref")}
        for order in self._other_orders:
            names |= {_first(order), _then(order)}
        for parent in (*self._cib.iter("group"), *self._cib.iter("clone"), *self._cib.iter("bundle")):
            if not parent.get("id", "").endswith(COPIES_SUFFIX):
                names |= {primitive.get("id", "") for primitive in parent.iter("primitive")}
        return names


def has_one_copy(clone: Element) -> bool:
    return clone.find("meta_attributes/nvpair[@name='clone-max'][@value='1']") is not None


def is_fenced(status: ClusterStatus, members: set[str]) -> bool:
    """Whether no lost node can still run anything.  Its attributes go before its power does."""
    if not status.fencing:
        return True
    return not status.unclean and members.issuperset(status.online)


def _service(element: Element, name: str) -> str:
    return element.get(name, "").removesuffix(COPIES_SUFFIX)


def _first(order: Element) -> str:
    return _service(order, "first")


def _then(order: Element) -> str:
    return _service(order, "then")


def _is_stopping(status: ClusterStatus, service: str, node: str) -> bool:
    """Whether it stops in the background, on that node or else on any."""
    for instance in status.resources:
        is_there = node in instance.nodes if node else True
        if instance.id == service and is_there and instance.role == "Stopping" and instance.is_detached:
            return True
    return False
