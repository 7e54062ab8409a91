"""Import existing instances as nodes, and release them again, in the state before their import."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from ...core.adhoc.membership import HOME, join_script, parse_release, release_script
from ...core.adhoc.requirements import host_requirements, release_problems
from ...core.adhoc.survey import Survey
from ...core.cloud_init import adopt_script
from ...core.errors import ClusterError, Problem, UsageError, named, shown
from ...core.preview import Step
from ...core.puppet.master import forget_script
from ...core.spec.cluster import RELEASES
from ...core.spec.names import is_login_user
from ...core.spec.node import Node
from ...effects import changes
from ...effects.providers import on_ec2
from ...effects.providers.adhoc.survey import Surveyed, survey
from ...effects.ssh.runner import Remote
from .. import storage
from ..data import restore as data_restore
from ..data import save as data_save
from ..nodes import credentials
from ..pacemaker import quorum
from ..puppet import host
from ..puppet import master as puppet_master
from ..session import Session
from . import contact, hosts

RELEASE_TIMEOUT = 1800.0  # seconds without output while packages are removed


def import_nodes(session: Session, ids: Sequence[str], *, user: str = "", pem: str = "") -> list[Node]:
    """Make these instances the cluster's next nodes, in their order; `terminate` then applies to them, too.

    `user`: the account to log in to now, which may use sudo; empty: the cluster's administrator.  Raises
    UsageError with every problem before anything is changed.  An interrupted run can be repeated.
    """
    ec2 = on_ec2(session.provider, ": only EC2 instances can be imported")
    indexes = _indexes(session, ids, user)
    data_restore.require_present(session)
    remote = session.with_key(pem).remote
    nodes = _check_instances(session, remote, indexes, user)
    action = "set up the account, the host name and the Puppet agent, then tag it as the cluster's"
    changes.begin(*(Step(node.name, f"{action} ({node.id})") for node in nodes))
    spec = session.spec
    key = credentials.make(session)["ssh_key.pub"].strip()

    def set_up(node: Node) -> None:
        """Do the setup of user-data, once the machine's earlier state is recorded for its release."""
        session.report.node(node.name, "account and name")
        remote.sudo(node, join_script(spec.id, node.name))
        remote.sudo(node, adopt_script(spec.user, node.name, HOME), stdin=f"{key}\n".encode())
        hosts.set_up_agent(session, remote, node)

    with session.report.step("set up"):
        remote.fan_out(nodes, "set up", set_up)
    # Before the tags: a cluster that never had machines is destroyed without a query to EC2.
    keyed = session.store.state().keyed
    session.store.update_state(keyed=keyed | {node.id: node.host_pattern for node in nodes})
    with session.changing_machines():
        ec2.import_nodes(indexes)
    return [replace(node, user=spec.user) for node in nodes]


def _argument_problems(ids: Sequence[str], user: str) -> list[Problem]:
    texts = []
    for instance in ids:
        if not re.fullmatch(r"i-[0-9a-f]{8,17}", instance):
            texts.append(f"invalid instance id {instance!r}, for example i-0123456789abcdef0")
    for instance in sorted(set(ids)):
        if ids.count(instance) > 1:
            texts.append(f"{instance} is listed {ids.count(instance)} times")
    if not ids:
        texts.append("no instance ids given: list them like 'i-0123456789abcdef0 i-0fedcba9876543210'")

    problems = [Problem("", "ids", text) for text in texts]
    if user and not is_login_user(user):
        text = f"{named('user')} must be the name of a Linux account, got {shown(user)}"
        problems.append(Problem("", "user", text))
    return problems


def _indexes(session: Session, ids: Sequence[str], user: str) -> dict[str, int]:
    """The index of each instance: its present one, or the next free one.  Raises UsageError."""
    if problems := _argument_problems(ids, user):
        raise UsageError(problems)

    present = {node.id: node.index for node in session.members()}
    free = [index for index in session.spec.indexes if index not in present.values()]
    new = [instance for instance in ids if instance not in present]
    if len(new) > len(free):
        text = (
            f"{session.spec.name!r} lacks {len(free)} of its {session.spec.size} nodes, so {len(new)}"
            " instances are too many"
        )
        raise UsageError(Problem("", "ids", text))
    indexes = present | dict(zip(new, free, strict=False))
    return {instance: indexes[instance] for instance in ids}


def _check_instances(session: Session, remote: Remote, indexes: Mapping[str, int], user: str) -> list[Node]:
    """The instances as nodes.  Raises UsageError with every obstacle."""
    ec2 = on_ec2(session.provider)
    problems = list(ec2.import_problems(indexes))
    wrong = {problem.subject for problem in problems}
    sound = {name: index for name, index in indexes.items() if name not in wrong}
    nodes = ec2.import_candidates(sound, user or session.spec.user)
    unknown = contact.save_shown_keys(session, nodes)
    for node in unknown:
        text = (
            f"the host key of {node.id} is unknown: it is neither on its console on EC2 nor, for "
            f"{node.ssh_host}, in ~/.ssh/known_hosts. Compare the key that 'ssh {node.ssh_host}' shows with"
            " the machine's own, and accept it there"
        )
        problems.append(Problem("", "ids", text))

    with session.report.step("check the instances"):
        known = [node for node in nodes if node not in unknown]
        results = remote.fan_out(known, "check", lambda node: survey(remote, node, ""))
        surveys: dict[str, Survey] = {}
        for node in known:
            surveyed = results[node.name]
            name = f"{node.id} ({node.ssh_host})"
            if isinstance(surveyed, Problem):
                other = f". Many images use another account: {named('user')}=debian"
                problems.append(Problem(name, "ids", surveyed.text + ("" if user else other)))
                continue
            surveys[name] = surveyed.survey
            lacking = host_requirements(
                name,
                surveyed.survey,
                session.spec,
                server=puppet_master.certname(session),
                address=node.address,
                roles=["node"],
            )
            problems += [replace(problem, field="ids") for problem in lacking]
        # The running nodes must have the same release; if none runs, the machines to be launched.
        if surveys:
            running = [node for node in session.members() if node.running]
            others = session.remote.fan_out(running, "compare", lambda node: survey(session.remote, node, ""))
            present = {name: result.survey for name, result in others.items() if isinstance(result, Surveyed)}
            if not present and not session.spec.ec2.ami:
                launched = Survey(os="debian", release=RELEASES[session.spec.suite])
                present = {"nodes to be launched": launched}
            problems += release_problems(surveys | present)
    if problems:
        raise UsageError(problems)
    return nodes


def release(session: Session, index: int, *, user: str = "", pem: str = "") -> Node:
    """Remove the imported instance of that index from the cluster, in the state before its import.

    `user`: the account to log in to, by default the cluster's, which the release deletes.  Returns the node.
    Raises UsageError for a node that was not imported, and if the cluster would lose its quorum.
    """
    ec2 = on_ec2(session.provider, ": only EC2 instances can be imported")
    node = session.node(index)
    name = session.spec.name
    about = f"{node.name} ({node.id})"
    if not node.imported:
        raise UsageError(
            f"{about} was launched by this tool, not imported, so it has no state to restore. To remove it:"
            f" fab cluster.nodes.terminate {name} --index={node.index}"
        )
    if not node.running:
        raise UsageError(
            f"{about} is {node.state}, but its release needs SSH. Switch it on first: fab"
            f" cluster.nodes.power-on {name} {node.index}"
        )
    if problem := quorum.loss(session, node) or storage.loss(session, node, for_good=True):
        raise UsageError(problem)

    # Whether it can be logged in to, and has a record of its earlier state.
    remote = session.with_key(pem).remote
    login = replace(node, user=user or node.user)
    surveyed = survey(remote, login, "")
    if isinstance(surveyed, Problem):
        raise UsageError(
            f"{about}: {surveyed.text}. If a release was interrupted, log in as you did before the import:"
            " --user=NAME --pem=FILE"
        )
    if not surveyed.survey.member and surveyed.survey.corosync_active:
        raise UsageError(
            f"{about} was imported by an earlier version of sirikata-cluster, which did not record its"
            " original state. It cannot be released, only terminated"
        )

    saving = data_save.check(session, [node])

    changes.begin(*saving, Step(node.name, "restore the state before its import, and remove its tags"))
    data_save.save(session, [node])
    with session.report.step(f"release {node.name}"):
        result = remote.sudo(login, release_script(), timeout=RELEASE_TIMEOUT)
        for leftover in parse_release(result.out):
            session.report.warn(f"{about}: {leftover}")
        try:
            host.find(session).sudo(forget_script([node.certname(name)]))
        except ClusterError as error:
            session.fall_short(f"the Puppet master may still have the certificate of {node.name}: {error}")
        with session.changing_machines():
            ec2.release_node(node)
    session.remote.forget(node)
    credentials.forget_machine(session, node)
    return node
