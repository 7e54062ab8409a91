"""Create and destroy clusters."""

from dataclasses import replace
from functools import partial
from pathlib import Path

from ..core.errors import ClusterError, Problem, UsageError, named
from ..core.preview import Step
from ..core.printable import plural
from ..core.report import Report
from ..core.spec.cluster import CLUSTER_OPTIONS, ClusterSpec, validate
from ..core.spec.difference import differences
from ..core.spec.link import OWN
from ..core.spec.request import provider_problems
from ..effects import changes, keys
from ..effects.providers import provider_for
from ..effects.ssh.options import Pem
from ..effects.ssh.private_keys import check_pem
from ..effects.store import backup_keys
from ..effects.store.store import Store
from . import account
from .data import save as data_save
from .dns import removal as dns_removal
from .facts import places
from .membership import device
from .puppet import cleanup
from .session import Session


def check_new(wanted: ClusterSpec) -> None:
    """Raise UsageError with every problem of a new specification, including a name that is already in use."""
    problems = validate(wanted) + _unusable_options(wanted)
    if wanted.provider == "ec2" and wanted.ec2.pem:
        # The private key file must exist before the machines do.
        try:
            check_pem(Pem(Path(wanted.ec2.pem), named("pem")), prompts=True)
        except UsageError as error:
            problems += error.problems
    if problems:
        raise UsageError(problems)

    store = Store(wanted.name)
    if store.exists:
        problems += _name_conflicts(wanted, store.spec())
    elif store.orphaned:
        text = (
            f"{store.folder} contains the keys of a cluster whose specification is missing, and its machines"
            " may be running. To list them: fab local.list. Restore spec.json; or remove the machines with"
            " fab local.purge, then delete that folder"
        )
        problems.append(Problem("", "name", text))
    if problems:
        raise UsageError(problems)


def _unusable_options(wanted: ClusterSpec) -> list[Problem]:
    """The problems of options that a new cluster would never use."""
    problems = []
    if wanted.sirikata_sha256 and not wanted.sirikata_url:
        text = f"{named('sirikata_sha256')} is the checksum of an archive: add {named('sirikata_url')}"
        problems.append(Problem("", "sirikata_sha256", text))
    if wanted.link == OWN and wanted.provider != "local":
        text = (
            f"{wanted.name!r} cannot create a second network: give a second network that its nodes already"
            f" share, for example {named('link')}=10.1.0.0/24"
        )
        problems.append(Problem("", "link", text))
    # cluster.create requires a key pair, whatever the provider.
    options = [option for option in CLUSTER_OPTIONS.values() if option.key != "ec2.keypair"]
    return problems + provider_problems(wanted, options)


def _name_conflicts(wanted: ClusterSpec, existing: ClusterSpec) -> list[Problem]:
    """Why no cluster can be created under the name of an existing one; empty if the clusters are the same."""
    name = existing.name
    differing = differences(existing, wanted)
    if not differing:
        return []
    text = (
        f"the cluster {name!r} exists, with {'; '.join(differing)}. To use it as it is: fab up {name}; to"
        f" show it: fab cluster.show {name}. To create a new cluster, choose another name; or remove this"
        f" cluster first: fab down {name} cluster.destroy {name}"
    )
    return [Problem("", "name", text)]


def create(wanted: ClusterSpec, store: Store, report: Report) -> ClusterSpec:
    """Save a new specification with a new `uid`, without booting machines.  Returns it.

    An existing cluster with the same options is kept, with a note, so that an interrupted command can be
    repeated.
    """
    if store.exists:
        existing = store.spec()
        if problems := _name_conflicts(wanted, existing):
            raise UsageError(problems)
        report.note(f"{existing.name} ({existing.id}) exists already: nothing to do")
        return existing
    spec = provider_for(replace(wanted, uid=keys.uid()), store).pinned()
    nodes = f"{plural(spec.size, 'node')} on {spec.provider}"
    changes.announce(Step(spec.name, f"save the specification: {nodes}"))
    changes.leave(spec.name, ())
    store.save_spec(spec)
    return spec


def destroy(session: Session) -> None:
    """Delete the cluster's files, except for the keys of its backups.

    Raises ClusterError, which lists the machines, if any exist.
    """
    name = session.spec.name
    machines = [] if session.unused else session.machines()
    if living := [f"{node.name} ({node.state})" for node in machines if node.state != "terminated"]:
        raise ClusterError(
            f"the cluster {name!r} still has machines: {', '.join(living)}. "
            f"Terminate them first: fab cluster.nodes.terminate {name}"
        )
    data_save.require_no_archives(session)
    _keep_backup_keys(session)
    domains = dns_removal.all_names(session)

    def clean() -> None:
        dns_removal.delete(session, domains, "Check them at your provider")
        cleanup.forget_cluster(session)
        device.forget(session)
        data_save.withdraw_note(session)
        session.provider.release(session.report)
        account.remove(session)

    forget = Step(name, "delete the specification and the keys")
    changes.do(
        clean,
        *dns_removal.steps(domains),
        *cleanup.cluster_steps(session),
        *device.steps(session),
        *account.removal_steps(session),
        forget,
    )
    session.store.destroy(session.spec.id)


def _keep_backup_keys(session: Session) -> None:
    """The backups outlive the cluster, and this may be the last copy of their key."""
    spec = session.spec
    for place, passphrase in places.passphrases(session).items():
        path = backup_keys.path(spec.id, place)
        step = Step(spec.name, f"keep the key of the backups in {place}: {path}")
        changes.do(partial(backup_keys.keep, path, passphrase), step)
        if not changes.active():
            session.report.note(f"the backups in {place} stay, and their key is in {path}")
