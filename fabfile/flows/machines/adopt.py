"""Adopt a cluster on EC2 whose local files are lost or old, by its tags, with the keys on its machines."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ...core.corosync.config import config_version, quorum_device
from ...core.ec2.tags import UNTAGGED
from ...core.errors import ClusterError, NodeFailures, NotFound, Problem, StoreError, UsageError, named
from ...core.pacemaker.attributes import parse_capabilities, types_in
from ...core.pacemaker.cib import parse_services
from ...core.preview import Step
from ...core.report import Report
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, master
from ...core.spec.quorum_device import OWN
from ...core.spec.service import database_of
from ...core.team.record import Record
from ...core.templates import script
from ...effects import changes, keys
from ...effects.files.text import whole
from ...effects.providers import provider_for
from ...effects.providers.ec2 import FoundCluster, found_clusters
from ...effects.ssh.options import Pem, SshOptions
from ...effects.ssh.private_keys import check_pem
from ...effects.store.home import HOME_VARIABLE, names
from ...effects.store.store import Store
from ..facts import corosync, pacemaker
from ..nodes import credentials
from ..pacemaker import member
from ..session import Session, reading
from ..software import recovery
from ..team import discovery
from . import contact


def adopt(
    store: Store,
    report: Report,
    *,
    region: str = "",
    cluster_id: str = "",
    pem: str = "",
    options: SshOptions | None = None,
) -> list[str]:
    """Recover the files of a cluster on EC2 that are missing or outdated on this machine.

    Returns what was recovered.  Its specification comes from the tags.  With a key that its machines accept
    (`pem`, the agent's, ~/.ssh), its secrets, corosync.conf and services are fetched from the machines;
    without such a key the cluster can only be shown, terminated and destroyed.  Raises NotFound, which lists
    the clusters on EC2, and UsageError if another cluster of that name is known here.
    """
    spec = find(store, region=region, cluster_id=cluster_id, pem=pem, options=options)
    changes.announce(Step(spec.name, f"save the specification of {spec.id}"))
    return recover(store, spec, report, options)


def find(store: Store, *, region: str, cluster_id: str, pem: str, options: SshOptions | None) -> ClusterSpec:
    """The specification that adopt() saves.  Raises its errors."""
    if pem:
        check_pem(Pem(Path(whole(pem)), named("pem")), passphrase=options.passphrase if options else "")
    if store.exists:
        spec = _updated_spec(store, region, cluster_id)
    else:
        spec = _tagged_spec(store.name, region, cluster_id)
        # Later launches must not reuse a client token of the lost state.
        store.update_state(attempts=keys.number())
        # The path of a key on the launching machine means nothing here.
        spec = replace(spec, ec2=replace(spec.ec2, pem=""))
    ec2 = replace(spec.ec2, region=region or spec.ec2.region, pem=whole(pem) or spec.ec2.pem)
    return replace(spec, ec2=ec2)


def recover(store: Store, spec: ClusterSpec, report: Report, options: SshOptions | None) -> list[str]:
    """Save a specification that was found, and fetch the rest.  Returns what was recovered."""
    store.save_spec(provider_for(spec, store).pinned())
    session = reading(store.name, report, options)
    return [f"the specification of {spec.id}", *_fetch_files(session)]


def _updated_spec(store: Store, region: str, cluster_id: str) -> ClusterSpec:
    """The specification of a cluster that is known here, perhaps updated from another home."""
    known = store.spec()
    provider = provider_for(known, store)
    if known.provider != "ec2" or cluster_id not in ("", known.id):
        raise UsageError(
            f"{store.name!r} exists here as {known.id}: fab cluster.show {store.name}. To adopt a different"
            f" cluster of that name, set {HOME_VARIABLE} to another folder"
        )
    tagged = _tagged_spec(store.name, region or known.ec2.region, known.id)
    keyed = store.state().keyed
    if not any(node.foreign and node.id not in keyed for node in provider.nodes()):
        return known  # which may have options that the tags, written at the launch, lack
    ec2 = replace(tagged.ec2, pem=known.ec2.pem)
    untagged = {name: getattr(known, name) for name in (*UNTAGGED, "databases")}
    return replace(tagged, ec2=ec2, **untagged)


def lost(region: str = "") -> list[FoundCluster]:
    """The clusters on EC2 that have machines but no specification here."""
    known = set()
    for name in names():
        with suppress(StoreError):  # a damaged file is reported elsewhere
            known.add(Store(name).spec().id)
    return [cluster for cluster in found_clusters(region) if cluster.id not in known]


def _tagged_spec(name: str, region: str, cluster_id: str) -> ClusterSpec:
    clusters = found_clusters(region)
    matching = [cluster for cluster in clusters if cluster.name == name and cluster_id in ("", cluster.id)]
    if not matching:
        known = ", ".join(f"{cluster.name} ({cluster.id})" for cluster in clusters) or "none"
        text = f"no machines of a cluster {name!r} on EC2 in that region (clusters there: {known})"
        raise NotFound(Problem("", "name", text))
    if len(matching) > 1:
        ids = ", ".join(cluster.id for cluster in matching)
        text = f"{len(matching)} clusters are named {name!r}: choose one with {named('id')} ({ids})"
        raise UsageError(Problem("", "id", text))
    if matching[0].spec is None:
        raise ClusterError(f"{matching[0].id}: {matching[0].problem}")
    return matching[0].spec


def _fetch_files(session: Session) -> list[str]:
    """Fetch the files that only the machines have; if that fails, the cluster stays adopted without them."""
    complete = session.store.secret("authkey") is not None
    machines = [node for node in session.machines() if node.running]
    try:
        if not machines:
            raise ClusterError("none of its machines is running")
        with session.report.step("host keys"):
            contact.save_shown_keys(session, machines)
            session.store.update_state(keyed={node.id: node.host_pattern for node in machines})
        with session.report.step("keys and configuration"):
            if record := discovery.on_machines(session, machines):
                return _install(session, record, machines)
            return _fetch(session, machines)
    except ClusterError as error:
        name = session.spec.name
        remedy = f"fab cluster.adopt {name} --pem=FILE, with a key that they accept"
        limits = f"Until then it can only be shown and terminated: fab down {name} cluster.destroy {name}"
        incomplete = ClusterError(
            f"the specification of {session.spec.id} is recovered. To fetch the rest from its machines:"
            f" {remedy}. {'Nothing else has changed' if complete else limits}. The attempt failed: {error}"
        )
        incomplete.exit_code = NodeFailures.exit_code_partly
        raise incomplete from error


def _install(session: Session, record: Record, machines: Sequence[Node]) -> list[str]:
    """Take the record, and the machines that an interrupted command has launched without recording them."""
    session = discovery.install(session, record)
    keyed = session.store.state().keyed
    if unknown := [node for node in machines if node.id not in keyed]:
        contact.save_shown_keys(session, unknown)
        session.store.update_state(keyed=keyed | {node.id: node.host_pattern for node in unknown})
    return discovery.recovered(session.spec)


def with_device(session: Session, machines: Sequence[Node], address: str) -> ClusterSpec:
    """The specification with the quorum device of corosync.conf, which is then known to be active."""
    session.store.update_state(quorum_device=address)
    if not address:
        return session.spec
    server = master(machines)
    if server and server.address == address:
        return replace(session.spec, quorum_device=OWN)
    return replace(session.spec, quorum_device=session.spec.quorum_device or address)


def _fetch(session: Session, machines: Sequence[Node]) -> list[str]:
    """Rebuild the home of a cluster whose machines have no record, since an earlier version made it."""
    session.remote.check()
    changes.begin(
        *(Step(node.name, f"add a new key to those that {node.user} accepts") for node in machines),
        Step(
            session.spec.name, "fetch the keys, corosync.conf and the services from the nodes and save them"
        ),
    )

    store = session.store
    credentials.make_login_key(store)
    line = (store.secret("ssh_key.pub") or b"").strip() + b"\n"
    remote = session.remote
    authorize = script("ec2/authorize.sh")
    remote.fan_out(machines, "install the new key", lambda node: remote.run(node, authorize, stdin=line))

    nodes = [node for node in machines if node.role == "node"]
    if not (conf := corosync.in_force(session, nodes)):
        raise ClusterError(f"no node of {session.spec.name!r} has a corosync.conf that can be read")
    xml = pacemaker.cib(session, nodes)
    services = parse_services(xml, nodes)
    types = types_in(parse_capabilities(xml), session.spec)

    store.save_text("corosync.conf", conf)
    store.update_state(
        config_version=config_version(conf), certified=tuple(sorted(node.id for node in machines))
    )
    spec = with_device(session, machines, quorum_device(conf))
    for service in list(services.values()):
        if service.database and database_of(service) not in spec.database_ids:
            session.report.warn(f"{service.id} is not adopted, since its database is not known here")
            del services[service.id]
    spec = replace(spec, types=types, services=tuple(services.values()))
    if master(machines) or not spec.own_master:
        store.save_spec(recovery.recover(session, spec))
    else:
        store.save_spec(spec)
    # Saved last, since its presence means that everything was fetched.
    key = member.run(session, nodes, "od -An -v -tx1 /etc/corosync/authkey")
    store.save_secret("authkey", bytes.fromhex("".join(key.split())))
    return ["its keys and corosync.conf", *(f"the service {service}" for service in services)]
