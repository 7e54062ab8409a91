"""Adopt a cluster of any provider: fill this home from the cluster's machines."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from ..core.errors import NodeFailures, NotFound, Problem, UsageError, named
from ..core.preview import Step
from ..core.report import Report
from ..core.spec.cluster import ClusterSpec, new_spec, require_valid
from ..core.spec.host import Host
from ..core.spec.request import with_hosts
from ..core.team.record import Record
from ..effects import changes
from ..effects.files.text import whole
from ..effects.providers.local import provider as local
from ..effects.ssh.options import SshOptions
from ..effects.store.home import HOME_VARIABLE
from ..effects.store.replica import spec_of
from ..effects.store.store import Store
from . import adhoc
from .machines import adopt as on_ec2
from .session import Session, unsaved
from .team import discovery


def description(store: Store, *, region: str, pem: str, hosts: Sequence[Host | str]) -> ClusterSpec:
    """A specification that says where to look for a cluster.  Raises UsageError for conflicting options."""
    if hosts and region:
        text = f"{named('region')} is for EC2, and {named('host')} for your own hosts: leave one of them out"
        raise UsageError(Problem("", "region", text))
    if hosts:
        reached = [replace(host, key=whole(pem) or host.key) for host in adhoc.hosts_of(hosts)]
        spec = with_hosts(new_spec(store.name, "adhoc"), reached)
        require_valid(spec)
        return spec

    if store.exists:
        spec = store.spec()
    else:
        is_local = not (region or pem) and bool(local.cluster_ids(store.name))
        spec = new_spec(store.name, "local" if is_local else "ec2")
    if spec.provider == "ec2":
        return replace(spec, ec2=replace(spec.ec2, region=region, pem=pem))
    if region or (pem and spec.provider == "local"):
        option = "region" if region else "pem"
        text = f"{store.name!r} exists here as {spec.id}, which is not on EC2: leave {named(option)} out"
        raise UsageError(Problem("", option, f"{text}; or set {HOME_VARIABLE} to another folder"))
    if not pem:
        return spec
    return with_hosts(spec, [replace(host, key=whole(pem)) for host in spec.adhoc.hosts])


def adopt(
    store: Store, described: ClusterSpec, report: Report, options: SshOptions, cluster_id: str
) -> list[str]:
    """Fill the home from the machines that `described` leads to.  Returns the recovered parts.

    Raises NotFound, and UsageError if this home has another cluster of that name.
    """
    if described.provider == "ec2":
        ec2 = described.ec2
        return on_ec2.adopt(
            store, report, region=ec2.region, cluster_id=cluster_id, pem=ec2.pem, options=options
        )

    session = unsaved(described, report, options)
    known_id = store.spec().id if store.exists else ""
    record = _record(session, cluster_id or known_id)
    if record is None:
        place = "on this host" if described.provider == "local" else "on those hosts"
        raise NotFound(
            f"no machine {place} has the specification of {cluster_id or known_id or repr(store.name)}. If an"
            f" earlier version has created it, first run on that computer: fab up {store.name}"
        )
    found_id = spec_of(record).id
    other_ids = [given for given in (known_id, cluster_id) if given and given != found_id]
    if other_ids:
        text = (
            f"the machines belong to {found_id}, not to {other_ids[0]}. To adopt that cluster, leave"
            f" {named('id')} out, and set {HOME_VARIABLE} to an empty folder"
        )
        raise UsageError(Problem("", "id", text))
    changes.announce(Step(store.name, f"fetch the specification, the state and the keys of {found_id}"))
    session = discovery.install(session, record)
    return [f"the specification of {found_id}", *discovery.recovered(session.spec)]


def adopt_if_present(store: Store, described: ClusterSpec, report: Report, options: SshOptions) -> None:
    """Like adopt(), for a home that lacks the cluster; if it has no machines, this does nothing."""
    if described.provider == "ec2":
        ec2 = described.ec2
        with suppress(NotFound):
            found = on_ec2.find(store, region=ec2.region, cluster_id="", pem=ec2.pem, options=options)
            report.note(f"adopted {', '.join(on_ec2.recover(store, found, report, options))}")
        return

    session = unsaved(described, report, options)
    # The checks of new hosts report why they do not respond.
    with suppress(NodeFailures):
        if record := _record(session, ""):
            session = discovery.install(session, record)
            report.note(f"adopted {session.spec.id}, last changed by {record.author}")


def _record(session: Session, cluster_id: str) -> Record | None:
    if session.spec.provider == "local":
        return discovery.on_this_host(session.spec.name, cluster_id)
    return discovery.on_hosts(session)
