"""Boot the machines of a specification."""

from collections.abc import Collection, Sequence

from ...core import preinstall
from ...core.cloud_init import Login, user_data
from ...core.ec2.lifetime import lifetime_files
from ...core.errors import Preflight, UsageError
from ...core.preview import Step
from ...core.puppet.master import server_setup
from ...core.puppet.runs import agent_setup
from ...core.spec.absence import absent, absent_master, described
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import MASTER_INDEX, Node, Role, members
from ...effects import changes
from ...effects.providers import is_local, provider_for, room_problems
from ...effects.providers.base import ROLES, UserData
from ...effects.store.store import Store
from ..data import restore as data_restore
from ..fencing import stopped
from ..nodes import credentials, elsewhere
from ..puppet import master as puppet_master
from ..session import Session
from ..team import operators
from . import contact, hosts

_EC2_USER_DATA_LIMIT = 16384  # bytes, before encoding (EC2 User Guide, "Instance user data")


def check(session: Session, roles: Collection[Role] = ROLES) -> None:
    """Raise Preflight with every obstacle to launching machines of those roles."""
    if not (problems := session.provider.preflight(roles)):
        for text in session.provider.warnings():
            session.report.warn(text)
        return
    error = Preflight(problems)
    if session.unused and any(problem.field not in ("", "name") for problem in error.problems):
        name = session.spec.name
        error.add_note(
            f"{name!r} has no machines yet. To change its options: fab cluster.destroy {name}, then create it"
            " again"
        )
    raise error


def require_host(spec: ClusterSpec) -> None:
    """Raise Preflight if this host cannot run the machines of a cluster that is not saved yet."""
    if spec.provider != "local" or changes.active():  # a dry run shows the changes on any system
        return
    if problems := provider_for(spec, Store(spec.name)).preflight():
        raise Preflight(problems)


def require_room(spec: ClusterSpec, session: Session | None = None) -> None:
    """Raise UsageError if a cluster that has no nodes yet is larger than its host has resources for."""
    problems = room_problems(spec)
    if problems and (session is None or not session.members()):
        raise UsageError(problems)


def require_access(session: Session, existing: Sequence[Node]) -> None:
    """Raise ClusterError if this home lacks what it takes to access the living machines of the cluster."""
    if not existing:
        return
    if problem := session.size_problem(existing):
        raise UsageError(problem)
    session.require_key()
    credentials.require_authkey(session)
    elsewhere.refuse(session, existing)
    contact.learn_host_keys(session, existing)


def launch(
    session: Session, roles: Collection[Role] = ROLES, expected: ClusterSpec | None = None
) -> tuple[list[Node], list[str]]:
    """Launch or start every machine of those roles, without waiting until it responds.

    `expected`: the specification that the cluster is about to get, if it differs from the saved one.
    Returns all living machines, and the changes.  Raises Preflight with everything that is missing before
    anything is started, NodeFailures with each machine that died at once.
    """
    session.remote.check()
    check(session, roles)
    listed = session.machines()
    spec = session.spec
    existing = [node for node in listed if not node.gone]
    require_access(session, existing)
    if "node" in roles:
        data_restore.require_present(session)
    if steps := planned(session, existing, roles):
        changes.leave(spec.name, None)
        if spec.firewall:
            steps.append(Step(spec.name, "set up the firewall"))
        steps.append(Step(spec.name, "set up the booted machines; the changes depend on their state"))
    changes.begin(*steps)

    if existing:
        _report_lost(session, listed)
    stopped.settle(session, existing)
    make_user_data = _user_data(session)
    before = {node.id for node in existing if node.running}
    # The replacements of machines that disappeared have other keys.
    credentials.keep_machines(session, {node.id for node in existing})
    if "node" in roles and len(members(existing)) < spec.size:
        _preinstall(session, expected or spec)
    with session.report.step("boot the machines"):
        with session.changing_machines():
            machines = list(session.provider.boot(make_user_data, session.report, roles))
        elsewhere.refuse(session, machines)
    contact.require_living(session, machines)
    verb = "joined" if spec.provider == "adhoc" else "booted"
    started = [node for node in machines if node.id not in before and node.role in roles]
    return machines, [f"{verb} {node.name}" for node in started]


def _preinstall(session: Session, spec: ClusterSpec) -> None:
    if is_local(session.provider) and (script := preinstall.installation(spec)):
        session.provider.preinstall(script, session.report)


def _report_lost(session: Session, machines: Sequence[Node]) -> None:
    """Say why machines of a running cluster are gone: their replacements do not show it."""
    for node in (absent_master(session.spec, machines), *absent(session.spec, machines)):
        if node and node.gone and node.id:
            session.report.note(f"{node.name} {described(node)}: launching a new one")


def boot(
    session: Session,
    *,
    timeout: float | None = None,
    roles: Collection[Role] = ROLES,
    expected: ClusterSpec | None = None,
) -> tuple[list[Node], list[str]]:
    """Like launch(), then set up SSH keys, within `timeout` seconds; returns machines of those roles."""
    launched, changed = launch(session, roles, expected)
    wanted = {node.id for node in launched if node.role in roles}
    limit = session.provider.boot_timeout if timeout is None else timeout
    if session.spec.provider == "adhoc":
        return hosts.join(session, launched), changed
    with session.report.step("first contact"):
        machines = contact.wait_running(session, wanted, limit)
        contact.greet(session, machines, limit)
    return machines, changed


def planned(session: Session, existing: Sequence[Node], roles: Collection[Role] = ROLES) -> list[Step]:
    """The start and the setup of each machine of those roles that does not run, or was never set up."""
    slots: list[tuple[Role, int]] = [("master", MASTER_INDEX)] if session.spec.own_master else []
    slots += [("node", index) for index in session.spec.indexes]
    taken = {(node.role, node.index) for node in existing}
    missing = [(role, index) for role, index in slots if role in roles and (role, index) not in taken]
    steps = session.provider.launching(missing)

    keyed = session.store.state().keyed
    verbs = {"pending": "wait until it runs", "broken": "boot it again"}
    for node in existing:
        if node.role not in roles:
            continue
        if node.running and node.id not in keyed:
            steps.append(Step(node.name, "finish its setup, which was interrupted"))
        elif not node.running and session.spec.provider != "adhoc":  # users start their own hosts
            verb = verbs.get(node.state, "start")
            steps.append(Step(node.name, f"{verb} ({node.id}, {node.state})"))
    return steps


def _user_data(session: Session) -> UserData:
    secrets = credentials.make(session)
    if session.spec.provider == "adhoc":
        return lambda role, names=(): ""
    login = Login(
        user=session.spec.user,
        authorized_keys=[operator.key for operator in operators.overview(session)],
        host_key=secrets["bootstrap_key"],
        host_key_public=secrets["bootstrap_key.pub"],
    )
    setup: dict[Role, str] = {
        "node": agent_setup(session.spec, server=puppet_master.certname(session), token=secrets["token"]),
        "master": server_setup(session.spec),
    }

    def make(role: Role, names: Sequence[str] = ()) -> str:
        text = user_data(login, setup[role], names, lifetime_files(session.spec))
        if len(text.encode()) > _EC2_USER_DATA_LIMIT:
            raise Preflight(
                f"the user-data has {len(text.encode())} bytes, but EC2 allows only {_EC2_USER_DATA_LIMIT}"
            )
        return text

    return make
