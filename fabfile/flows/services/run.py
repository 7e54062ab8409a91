"""Run a command as a service would run, on one node, with this host's terminal."""

import json
from contextlib import suppress

from ...core.errors import ClusterError, NodeError, Problem, UsageError, named
from ...core.pacemaker.cib import agent_parameters
from ...core.preview import Step
from ...core.services import requirements
from ...core.spec.agents import agent_of
from ...core.spec.capabilities import may_run
from ...core.spec.node import Node
from ...core.spec.redis import Redis
from ...core.spec.service import Service, database_of
from ...core.templates import script
from ...effects import changes, host, keys
from ...effects.ssh import openssh
from ...node.shared.contract import LAUNCH
from ..alerts import history
from ..facts import pacemaker, volumes
from ..facts import redis as redis_facts
from ..session import Session
from . import views

_LAUNCH = f"{LAUNCH} service.run"
# The exit code of ssh(1) after a failure of its own.  A command may have it, too.
_SSH_FAILED = 255


def run(
    session: Session, service_id: str, command: str, on: int | None = None, *, enters: bool = False
) -> int:
    """Run a shell command; without one a shell, a job's own command, or redis-cli.  Returns the exit code.

    `on`: the index of the node; None: one on which the service runs, if there is one.
    `enters`: in the service's running container instead of a new one.
    It takes no lock, so that deployments go on meanwhile.  Raises NotFound, UsageError, and ClusterError if
    no node has what the service needs.
    """
    if redis := session.spec.redis_server(service_id):
        service = _client_of(session, redis)
        # An alias takes effect in the next line.
        command = f"alias redis-cli='redis-cli -p {redis.endpoint[1]}'\n{command or 'redis-cli'}"
    else:
        service = views.definition(session, service_id)
    if agent := agent_of(service.command):
        text = f"{agent} has no user and no variables here. For a shell: fab cluster.nodes.ssh"
        raise UsageError(Problem(service_id, "", f"{text} {session.spec.name} INDEX"))
    if command and not command.strip():
        raise UsageError(Problem("", "command", f"{named('command')} is empty"))
    if on is not None and service.schedule and not command:
        text = f"a job runs on the node of its timer, so that no runs overlap: leave {named('on')} out"
        raise UsageError(Problem(service_id, "on", text))
    if enters and (not service.image or service.schedule or service.run_once):
        text = f"{named('exec')} needs a container that keeps running: leave it out"
        raise UsageError(Problem(service_id, "exec", text))
    node = _choose_node(session, service, on)
    client = openssh.client(node, session.remote.access)

    token = keys.mark()[:12]
    request = {
        "service": service.id,
        "parameters": {**agent_parameters(service), "CRM_meta_on_node": node.name},
        "command": command,
        "enters": enters,
        "defaults": _default_variables(session, service),
    }
    action = "run a command" if command else "run it now" if service.schedule else "open a shell"
    with history.recording(session, "service.run"):
        changes.begin(Step(service.id, f"{action} on {node.name}"))
        # Not in the command line, which every account of the node can read.
        saving = script("services/save-request.sh", token=token)
        session.remote.sudo(node, saving, stdin=json.dumps(request).encode())

    def interrupt() -> None:
        with suppress(ClusterError):
            session.remote.sudo(node, f"{_LAUNCH} interrupt {token}")

    terminal = "-t" if host.has_terminal() else "-T"
    remote = f'if [ "$(id -u)" = 0 ]; then {_LAUNCH} start {token}; else sudo -n {_LAUNCH} start {token}; fi'
    code = host.attend([client[0], terminal, "-o", "LogLevel=ERROR", *client[1:], remote], interrupt)
    if code == _SSH_FAILED:
        _warn_if_lost(session, node)
    return code


def _default_variables(session: Session, service: Service) -> dict[str, str]:
    """Debian's wrapper of psql warns unless it knows the server, so the real programs come before it."""
    for database in session.spec.databases:
        if database.id == database_of(service) and not service.image:
            programs = f"/usr/lib/postgresql/{database.version}/bin"
            return {"PATH": f"/usr/local/sbin:/usr/local/bin:{programs}:/usr/sbin:/usr/bin"}
    return {}


def _warn_if_lost(session: Session, node: Node) -> None:
    """At its log level, ssh(1) does not say that it has given up on a silent server."""
    session.remote.forget(node)
    try:
        session.remote.connect(node)
    except NodeError:
        session.report.warn(
            f"the connection to {node.name} is lost, so the command may not have finished. To check the node:"
            f" fab cluster.status {session.spec.name}"
        )


def _client_of(session: Session, redis: Redis) -> Service:
    """A service in whose environment redis-cli finds the password."""
    password = redis_facts.passwords(session, redis)["services"]
    variables = {"REDISCLI_AUTH": password, "REDISCLI_HISTFILE": "/dev/null"}
    return Service(redis.id, "/usr/bin/redis-cli", user="nobody", env=variables)


def _allowed_nodes(session: Session, service: Service, on: int | None) -> list[Node]:
    """The running nodes that may run a service; with `on`, only that one."""
    allowed = [node for node in session.running() if may_run(session.spec, service, node.index)]
    if on is None:
        return allowed
    node = session.node(on)
    if not node.running:
        raise ClusterError(f"{node.name} {session.absence(node)}")
    if node not in allowed:
        text = f"it may not run on {node.name}: choose one of its nodes, or leave {named('on')} out"
        raise UsageError(Problem(service.id, "on", text))
    return [node]


def _choose_node(session: Session, service: Service, on: int | None) -> Node:
    """A node that has its release and its secrets; first one on which it runs, where its files are."""
    name = session.spec.name
    allowed = _allowed_nodes(session, service, on)
    lacking = requirements.lacking(requirements.staged(service))
    answers = session.ask(allowed, lacking, pacemaker.STATUS)
    able = [node for node in allowed if answers[node.name] == frozenset()]
    if not able:
        lack = "no running node has" if on is None else f"{allowed[0].name} is silent, or does not have"
        raise ClusterError(f"{lack} all that {service.id} needs. To repair it: fab up {name}")

    statuses = session.answers(able, pacemaker.STATUS)
    able.sort(
        key=lambda node: node.name not in statuses or service.id not in statuses[node.name].on(node.name)
    )
    holders = volumes.disk_nodes(session, service)
    return max(able, key=lambda node: node.name in holders)
