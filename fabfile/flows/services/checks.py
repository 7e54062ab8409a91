"""The checks of services that come before those of what their nodes offer."""

from collections.abc import Sequence
from dataclasses import replace

from ...core import firewall
from ...core.errors import UsageError
from ...core.services import node_ports, reach
from ...core.services.capacity import wish_problems
from ...core.spec import family, redis
from ...core.spec.application import CLUSTER
from ...core.spec.capabilities import holders
from ...core.spec.cluster import storage_problems
from ...core.spec.service import Service, shell_problems, validate
from ...core.spec.volume import disk_problems, owner_problems
from ...effects.store import log
from ..data import restore as data_restore
from ..session import Session


def with_bases(session: Session, wanted: Sequence[Service]) -> list[Service]:
    """The services with what they take from their bases, and with ports for `auto`.  Raises UsageError."""
    if problems := family.source_problems(wanted, session.spec.services):
        raise UsageError(problems)
    return _resolved(session, wanted)


def _resolved(session: Session, wanted: Sequence[Service]) -> list[Service]:
    services = family.resolved(node_ports.chosen(session.spec, wanted), session.spec.services)
    return redis.without_orders(services, session.spec.redis)


def check(session: Session, *wanted: Service, keep_others: bool = True) -> list[Service]:
    """Raise UsageError with every problem that is visible without a node; returns the services to keep."""
    wanted = tuple(_resolved(session, wanted))
    log.conceal(value for service in wanted for _, value in service.env)
    ids = {service.id for service in wanted}
    others = [known for known in session.spec.services if known.id not in ids]
    if not keep_others:
        others = [known for known in others if session.spec.owner(known.id) != CLUSTER]
    capable_nodes = holders(session.spec)
    indexes = session.spec.indexes

    problems = []
    for service in wanted:
        problems += validate(service, indexes, capable_nodes)
    for service in wanted:
        problems += shell_problems(service, session.spec.service(service.id))
    problems += wish_problems(
        [*others, *wanted], indexes, capable_nodes, session.spec.database_ids, session.spec.redis_ids
    )
    problems += storage_problems(replace(session.spec, services=wanted))
    problems += owner_problems([*others, *wanted])
    problems += disk_problems([*others, *wanted], session.spec.volumes)
    problems += reach.problems(replace(session.spec, services=(*others, *wanted)), session.spec)
    problems += firewall.problems(replace(session.spec, services=(*others, *wanted)))
    problems += data_restore.change_problems(session, wanted)
    if problems:
        raise UsageError(problems)
    return others
