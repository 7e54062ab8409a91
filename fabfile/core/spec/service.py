"""A service: a command line that the cluster keeps running on one node.  Each option is declared once."""

# ruff: noqa: RUF009  # option() is a field()

import posixpath
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, fields, replace
from functools import partial
from typing import TYPE_CHECKING, Any, Final, Literal

from ...node.shared import words
from ...node.shared.backups import USUAL_PAUSE
from ...node.shared.contract import DRAIN_COPY, DRAIN_SINGLE
from ...node.shared.placeholders import PORT, with_port
from ...node.shared.probes import may_be_url_path
from ...node.shared.releases import layout
from ..errors import Problem, named
from . import amounts, direct_ports, guards, images, mounts, privileges, published, references
from . import configs as config_files
from . import schedule as schedules
from . import service_checks as checks
from .agents import agent_of
from .options import Option, declared, described, option
from .types import Holders, place_problems, required_capability

if TYPE_CHECKING:
    # How a type checker sees a field that converts what it is given (dataclasses: descriptor-typed fields).
    class Ids:
        def __get__(self, service: object, owner: type) -> tuple[str, ...]: ...
        def __set__(self, service: object, ids: Sequence[str]) -> None: ...

    class Variables:
        def __get__(self, service: object, owner: type) -> tuple[tuple[str, str], ...]: ...
        def __set__(
            self, service: object, variables: Mapping[str, str] | Sequence[tuple[str, str]] | None
        ) -> None: ...

    class Port:
        def __get__(self, service: object, owner: type) -> int: ...
        def __set__(self, service: object, port: int | Literal["auto"]) -> None: ...

    class Copies:
        def __get__(self, service: object, owner: type) -> str: ...
        def __set__(self, service: object, copies: int | str) -> None: ...

else:
    Copies = str
    Port = int
    Ids = tuple[str, ...]
    Variables = tuple[tuple[str, str], ...]

# The variables in which a service gets its database and its Redis.
DATABASE_URL: Final = "DATABASE_URL"
REDIS_URL: Final = "REDIS_URL"

# The `port` of a service that says `auto`, until core/services/node_ports.py has chosen one.
UNCHOSEN: Final = -1

STOP_TIMEOUT: Final = 20  # seconds
# Sidekiq puts its jobs back after 25 s, and Celery's pool can wait for 30 s after its last job.
_WORKER_STOP_TIMEOUT: Final = 60

_IDS: Final = {"metavar": "ID", "parameter": False, "relation": True}
_META: Final = {"parameter": False, "meta": True}
_SECONDS: Final = {"metavar": "SECONDS", "check": checks.seconds, "convert": amounts.seconds}
_PATH: Final = {"metavar": "PATH", "check": checks.path}
_PROBE: Final = {"metavar": "PROBE", "check": checks.probe, "convert": checks.as_probe, "split": True}


@dataclass(frozen=True)
class Service:
    """A command line to run, and the options of its monitoring.

    A field is declared here and nowhere else: the options of `fab service.add`, the words of a file, the
    parameters of Cluster.add_service() and the documentation are views of it (service_options.py).
    `python -m docs.reference` derives the resource agent's defaults, checks and meta-data from it.
    Its command lines and paths may hold placeholders (placeholders.py).
    """

    id: str = field(
        metadata=described(
            "the service's id in the cluster", metavar="ID", check=checks.identifier, parameter=False
        )
    )
    command: str = field(
        metadata=described(
            "the command line, which starts with an absolute path, or with a path in its source",
            metavar="COMMAND",
            check=checks.what_runs,
            split=True,
        )
    )
    _: KW_ONLY
    on: int | str | None = option(
        None,
        "the preferred node's index, or 'capability:WORD' to allow only nodes with that capability",
        metavar="NODE",
        unset="any",
        parameter=False,
    )
    extends: str = option(
        "",
        "the service whose release, user, folder, variables, secrets and database it shares",
        metavar="ID",
        check=checks.identifier,
    )
    schedule: str = option(
        "",
        "run it at these times, in cron's syntax, instead of keeping it running",
        metavar="TIMES",
        check=schedules.problems,
    )
    timezone: str = option(
        "", "the time zone of its schedule", metavar="ZONE", unset="UTC", check=checks.timezone
    )
    time_limit: int = option(
        0,
        "seconds after which a scheduled run is stopped",
        metavar="SECONDS",
        unset="none",
        check=checks.limit,
        convert=amounts.seconds,
    )
    run_once: bool = option(
        False, "run its container to the end once for each release; it is ready once that has succeeded"
    )
    user: str = option(
        "",
        "the user to run as",
        metavar="USER",
        unset="an account of its own",
        check=checks.user,
        agent_default="root",
    )
    cwd: str = option("", "the working directory", unset="/, or its release", **_PATH)
    env: Variables = option((), "environment variables", metavar="KEY=VALUE", check=checks.environment)
    env_from: Variables = option(
        (),
        "environment variables that the cluster fills in, such as database.host, node.ip or ID.address",
        metavar="KEY=REFERENCE",
        check=checks.environment,
        **_META,
    )
    literal: bool = option(
        False, "leave words such as NODE and ADDRESS in its container's command lines as they are"
    )
    hostname: str = option(
        "", "the host name of its container", metavar="NAME", unset="ID-NODE", check=images.hostname_problems
    )
    monitor: int = option(10, "seconds between two checks", parameter=False, **_SECONDS)
    failover: bool = option(
        True,
        "run it on another node if its node fails",
        negated="never run it on other nodes, even if its node fails",
        parameter=False,
    )
    address: str = option(
        "",
        "an IP address that follows it: an unused address in the nodes' network, or 'auto'",
        metavar="ADDRESS",
        check=checks.address,
        convert=checks.as_address,
    )
    domains: Ids = option(
        (),
        "a domain at which every node serves it over HTTPS, optionally with a path or a wildcard:"
        " shop.example.org/api, *.example.org",
        metavar="NAME",
        word="domain",
        check=checks.domains,
        **_META,
    )
    redirect_from: Ids = option(
        (),
        "a domain that the proxy redirects to the service's first domain, such as www.example.org",
        metavar="NAME",
        check=checks.redirected_names,
        **_META,
    )
    sticky: bool = option(False, "use a cookie to send all requests of a client to the same copy", **_META)
    max_wait: int = option(
        60,
        "the most seconds for which the proxy holds a request while no copy can take it; 0 turns that off",
        metavar="SECONDS",
        check=checks.max_wait,
        convert=amounts.seconds,
        **_META,
    )
    works_without_database: bool = option(
        False, "let it get requests while its database has no primary", **_META
    )
    password: str = option(
        "",
        "the secret with the USER:PASSWORD that the proxy asks its visitors for",
        metavar="SECRET",
        check=guards.password_problems,
        **_META,
    )
    allow_from: Ids = option(
        (),
        "one address or network whose clients may use its domains; the proxy refuses all others",
        metavar="NETWORK",
        unset="all",
        check=guards.network_problems,
        **_META,
    )
    rate_limit: Ids = option(
        (),
        "the most requests of one client to one node, such as 10/s, or /login=5/m for some paths",
        metavar="[PATH=]RATE",
        check=guards.limit_problems,
        **_META,
    )
    error_page: str = option(
        "",
        "the HTML file on this computer that visitors see instead of the proxy's 502 and 503",
        metavar="FILE",
        check=guards.page_problems,
        **_META,
    )
    port: Port = option(
        0,
        "the HTTP port on 127.0.0.1 to which the proxy sends requests, or 'auto' for a free one in PORT",
        metavar="PORT",
        unset="none",
        check=checks.port,
    )
    tls: bool = option(False, "let the proxy speak HTTPS to the port of its container, with any certificate")
    publish: Ids = option(
        (),
        "one TCP port to open on every node, and the service's port to forward it to",
        metavar="PUBLIC:PORT",
        check=published.problems,
    )
    open_ports: Ids = option(
        (),
        "one port or range at which anybody reaches it on its node, for TCP and UDP unless one is named",
        metavar="PORT[/PROTOCOL]",
        check=direct_ports.problems,
        **_META,
    )
    expose: Ids = option(
        (),
        "one more TCP port at which containers reach it by its id",
        metavar="PORT",
        unset="none, or with an image all",
        check=published.port_problems,
    )
    links: Ids = option(
        (),
        "one more host name by which containers reach the service, database or Redis of that id",
        metavar="ID:NAME",
        check=published.link_problems,
        **_META,
    )
    reaches: Ids = option(
        (),
        "one service, database or Redis that its container may reach, or 'nothing'; all others refuse it",
        metavar="ID",
        unset="all",
    )
    internal: bool = option(False, "keep its container from connecting to any host, such as on the internet")
    drain_timeout: int = option(
        0,
        "seconds for its requests and WebSockets to end before it is stopped",
        unset=f"{DRAIN_COPY}, or {DRAIN_SINGLE} for a single instance",
        **_SECONDS,
    )
    copies: Copies = option(
        "",
        "how many copies run: a number, 'all' for one on each node, or 'promotable' for some agents",
        metavar="NUMBER",
        check=checks.copies,
        parameter=False,
    )
    data: str = option(
        "",
        "the folder of its data, which backups and `down` save; for a service bound to a node",
        metavar="PATH",
        check=checks.folder,
    )
    data_mount: str = option(
        "",
        "where its container has its data",
        metavar="PATH",
        unset="the same path",
        check=mounts.container_path_problems,
    )
    backup_pause: int = option(
        0,
        "the most seconds for which a backup of its data may pause it, to be consistent",
        unset=str(USUAL_PAUSE),
        **_SECONDS,
        **_META,
    )
    local_volumes: bool = option(
        False, "keep each VOLUME of its image that has no mount on the disk of the node, across restarts"
    )
    volumes: Ids = option(
        (),
        "one volume and its path, in the release or absolute; read-only with :ro",
        metavar="VOLUME:PATH",
        check=mounts.volume_problems,
    )
    scratch: Ids = option(
        (),
        "one writable folder in memory, private to one copy and empty at each start",
        metavar="PATH[:MODE]",
        check=mounts.scratch_problems,
    )
    scratch_size: str = option(
        "",
        "the size limit of each scratch folder, such as 512M",
        metavar="SIZE",
        unset="a tenth of the node's memory",
        check=checks.memory,
        convert=amounts.as_memory,
    )
    configs: Variables = option(
        (),
        "read-only files from this computer; template:FILE fills in secrets and the references of env-from",
        metavar="PATH=FILE",
        check=config_files.problems,
        **_META,
    )
    pidfile: str = option("", "the PID file of a command that runs in the background", **_PATH)
    ready: str = option(
        "",
        "the probe that succeeds once the service is ready: /PATH at its port, a URL, tcp:PORT or a command",
        **_PROBE,
    )
    health: str = option(
        "", "the probe that succeeds while the service works; if it fails, the service is restarted", **_PROBE
    )
    probe_host: str = option(
        "",
        "the Host header of its HTTP probes, for a service that answers only under its public name",
        metavar="HOST",
        unset="its first domain, or the host in the URL",
        check=checks.host_header,
    )
    log: str = option("", "the log file on the node", unset="the journal", **_PATH)
    after: Ids = option((), "a service that must run before this one starts", **_IDS)
    depends_on: Ids = option(
        (),
        "a service that must be ready before this one first starts; it restarts nothing",
        meta=True,
        **_IDS,
    )
    beside: Ids = option((), "a service to share a node with", word="with", **_IDS)
    apart_from: Ids = option((), "a service never to share a node with", **_IDS)
    start_timeout: int = option(60, "seconds to become ready", agent_check=checks.timeout, **_SECONDS)
    stop_timeout: int | None = option(
        None,
        "seconds to stop, before it is killed",
        type=int,
        unset=f"{STOP_TIMEOUT}, or {_WORKER_STOP_TIMEOUT} for a worker",
        agent_default=str(STOP_TIMEOUT),
        agent_check=checks.timeout,
        **_SECONDS,
    )
    stop_signal: str = option(
        "TERM", "the signal that stops it", metavar="SIGNAL", check=checks.signal, convert=checks.as_signal
    )
    kill_mode: str = option(
        "",
        "which processes get the stop signal: all at once (control-group), or only the main one (mixed)",
        metavar="MODE",
        unset="the main one first",
        check=checks.kill_mode,
        agent_check=checks.kill_mode,
    )
    memory: str = option(
        "", "the memory limit, such as 512M", metavar="SIZE", check=checks.memory, convert=amounts.as_memory
    )
    cpu: str = option(
        "",
        "the CPU limit, in cores (1.5) or percent of one core (150%)",
        metavar="CORES",
        check=checks.cpu,
        convert=amounts.as_cores,
    )
    open_files: int = option(
        0, "the limit of open files", metavar="NUMBER", unset="1024", check=checks.open_files
    )
    low_ports: bool = option(False, "let it listen on ports below 1024 without being root")
    read_only: bool = option(False, "let its container write only to its mounts and temporary folders")
    cap_drop: Ids = option(
        (),
        "one Linux capability that its container loses, or ALL",
        metavar="CAPABILITY",
        check=privileges.dropped_problems,
    )
    cap_add: Ids = option(
        (),
        "one Linux capability that its container keeps in spite of cap-drop",
        metavar="CAPABILITY",
        check=privileges.added_problems,
    )
    no_new_privileges: bool = option(False, "keep setuid programs in its container from gaining privileges")
    source: str = option(
        "",
        "its program: a folder, an archive, or the URL of an archive that ends in #sha256=CHECKSUM",
        metavar="SOURCE",
        check=checks.source,
        **_META,
    )
    image: str = option(
        "",
        "its container image: a name in a registry, the path of an archive, or a folder with a Dockerfile",
        metavar="IMAGE",
        check=images.problems,
        **_META,
    )
    dockerfile: str = option(
        "",
        "the Dockerfile in the folder of its image",
        metavar="PATH",
        unset="Dockerfile",
        check=images.dockerfile_problems,
        **_META,
    )
    build_target: str = option(
        "",
        "the stage of its Dockerfile that is built",
        metavar="STAGE",
        unset="the last one",
        check=images.stage_problems,
        **_META,
    )
    registry_login: Variables = option(
        (),
        "the secret with USER:PASSWORD for a registry",
        metavar="HOST=SECRET",
        check=images.login_problems,
        **_META,
    )
    require_current_image: bool = option(
        False, "fail instead of keeping the deployed image if its tag or its file cannot be checked", **_META
    )
    entrypoint: str = option(
        "",
        "the command line that replaces the entrypoint and the command of its image",
        metavar="COMMAND",
        check=images.command_problems,
        split=True,
    )
    build: str = option(
        "",
        "a shell command that prepares each release of its source on every node",
        metavar="SCRIPT",
        check=checks.shell_command,
        **_META,
    )
    build_env: Variables = option(
        (), "environment variables of its build", metavar="KEY=VALUE", check=checks.environment, **_META
    )
    migrate: str = option(
        "",
        "a shell command that runs on one node before each new release starts, and when you first set it",
        metavar="SCRIPT",
        check=checks.shell_command,
        **_META,
    )
    min_uptime: int = option(3, "seconds for which a new release must stay up", **_SECONDS, **_META)
    database: str = option(
        "",
        "the database in its DATABASE_URL, which starts first: ID, or ID/NAME",
        metavar="DATABASE",
        check=checks.database,
        **_META,
    )
    redis: str = option(
        "",
        "the Redis in its REDIS_URL; each additional Redis gets its own variable: queue,cache adds CACHE_URL",
        metavar="ID",
        check=checks.identifiers,
        **_META,
    )
    secrets: Ids = option(
        (),
        "a secret that it gets as an environment variable",
        metavar="NAME",
        word="secret",
        check=checks.secret_names,
        **_META,
    )
    release: str = option("", "the id of the release that it runs from", derived=True)
    secrets_version: str = option("", "the version of the file with its secrets", derived=True)
    prefix: str = option("", "the start of the ids of its application", derived=True)
    auto_port: bool = option(False, "whether its port was chosen for it, and is in PORT", derived=True)
    peers: Variables = option((), "the addresses that env_from names, by service", derived=True, **_META)
    config_versions: Variables = option((), "the version of each config, by its path", derived=True, **_META)
    error_page_version: str = option("", "the version of its error page", derived=True, **_META)

    def __post_init__(self) -> None:
        """Convert lists, single ids, None and mappings to tuples, and the port `auto` to a number."""
        if str(self.port) == checks.AUTO:
            object.__setattr__(self, "port", UNCHOSEN)
            object.__setattr__(self, "auto_port", True)
        if isinstance(self.copies, int):
            object.__setattr__(self, "copies", str(self.copies))
        for member in fields(self):
            if member.default == ():
                value = getattr(self, member.name)
                if isinstance(value, Mapping):
                    value = value.items()
                elif isinstance(value, str):
                    value = [value]
                object.__setattr__(self, member.name, tuple(value or ()))


SERVICE_OPTIONS: Final[Sequence[Option]] = declared(Service)


def ip_of(address: str) -> str:
    """An address without the length of its network's prefix."""
    return address.partition("/")[0]


def node_port(service: Service) -> int:
    """The `port` that a service takes from its node; 0 for a container, which has a network of its own."""
    return 0 if service.image or service.port == UNCHOSEN else service.port


def with_port_filled_in(service: Service) -> Service:
    """The service with the number of its automatic port in its probes.  Any number stands in until then."""
    if service.literal or not service.auto_port:
        return service
    number = str(node_port(service) or 1)
    return replace(service, ready=with_port(service.ready, number), health=with_port(service.health, number))


def may_ask_port(service: Service, probe: str) -> bool:
    """Whether a probe asks the service's `port` for that path, unless the node finds a program there."""
    return bool(service.port) and may_be_url_path(probe)


def own_name(service: Service, entry_id: str) -> str:
    """The name that an entry has in the file of a service."""
    return entry_id.removeprefix(service.prefix)


def secret_variables(service: Service) -> list[str]:
    """The variables in which a service gets its secrets."""
    return [checks.variable_of(name) for name in service.secrets]


def needed_secrets(service: Service) -> list[str]:
    """The names of its own secrets, and of those for its registries and its visitors."""
    names = [*service.secrets, *dict(service.registry_login).values(), service.password]
    return list(dict.fromkeys(filter(None, names)))


def relocated(service: Service, locate: Callable[[str], str]) -> Service:
    """The service with another form of each path of the operator's computer."""
    if service.source and not checks.is_url(service.source):
        service = replace(service, source=locate(service.source))
    if images.is_path(service.image) and not images.problems(service.image):
        path = locate(service.image)
        service = replace(service, image=path if images.is_path(path) else f"./{path}")
    if service.error_page:
        service = replace(service, error_page=locate(service.error_page))
    return replace(service, configs=config_files.relocated(service.configs, locate))


def is_proxied(service: Service) -> bool:
    """Whether its clients reach it through the proxy, which chooses a ready copy."""
    return bool(service.port or service.image or service.publish or service.expose)


def is_single(service: Service) -> bool:
    """Whether only one instance of a service runs in the cluster."""
    return service.copies in ("", "1")


def restarts_with(service: Service, first: Service) -> bool:
    """Whether a service restarts with one that it names in `after`."""
    return not outlasts_restart(
        has_copies=bool(service.copies),
        is_beside=first.id in service.beside,
        of_numbered=first.copies.isdecimal() and not is_single(first),
        of_proxied=first.copies == "all" and is_proxied(first),
    )


def outlasts_restart(*, has_copies: bool, is_beside: bool, of_numbered: bool, of_proxied: bool) -> bool:
    """Whether a service keeps running while one copy restarts of a service that it starts after.

    It does if other copies answer, unless it has a partner on its own node.

    of_numbered  that other service has a number of copies, two or more
    of_proxied   it has a copy on every node, which the proxy reaches
    """
    has_partner = is_beside or (has_copies and not of_numbered)
    return (of_numbered or of_proxied) and not has_partner


def drain_seconds(service: Service) -> int:
    """The longest time for which a stop waits for the requests that the proxy has sent to a service."""
    if not service.port:
        return 0
    return service.drain_timeout or (DRAIN_SINGLE if is_single(service) else DRAIN_COPY)


def is_worker(service: Service) -> bool:
    """Whether a service takes its work from a queue: it has a Redis or another's code, and no port."""
    is_server = service.port or service.publish or service.expose or service.open_ports
    return bool(service.redis or service.extends) and not (is_server or service.schedule or service.run_once)


def stop_seconds(service: Service) -> int:
    """The time between its stop signal and its kill.  A worker may be busy with a job."""
    return service.stop_timeout or (_WORKER_STOP_TIMEOUT if is_worker(service) else STOP_TIMEOUT)


def database_of(service: Service) -> str:
    """The id of the PostgreSQL server that a service uses; empty if it uses none."""
    return service.database.partition("/")[0]


def redis_ids(service: Service) -> list[str]:
    """The ids of the Redis servers that a service uses, in its order."""
    return service.redis.split(",") if service.redis else []


def redis_variables(service: Service) -> dict[str, str]:
    """The variable with the URL of each Redis of a service, by id: REDIS_URL, then such as CACHE_URL."""
    variables: dict[str, str] = {}
    for redis_id in redis_ids(service):
        variable = own_name(service, redis_id).upper().replace("-", "_") + "_URL"
        variables.setdefault(redis_id, variable if variables else REDIS_URL)
    return variables


def release_owner(service: Service) -> str:
    """The id of the service whose releases a service runs from."""
    return service.extends or service.id


def release_folder(service: Service) -> str:
    """The folder of a service's release on the nodes."""
    return layout.release_folder(release_owner(service), service.release)


def writable_paths(service: Service) -> list[tuple[str, str]]:
    """The field and the path of each valid volume and scratch folder of a service."""
    in_container = bool(service.image)
    valid = [
        text for text in service.volumes if not mounts.volume_problems((text,), in_container=in_container)
    ]
    paths = [("volumes", mounts.parse(text).path) for text in valid]
    for text in service.scratch:
        if not mounts.scratch_problems((text,), in_container=in_container):
            paths.append(("scratch", mounts.scratch_path(text)))
    return paths


def with_absolute_paths(service: Service) -> Service:
    """The service as a node runs it: relative programs and its working directory are in its release."""
    if not service.source:
        return service
    folder = release_folder(service)

    def resolve(command: str) -> str:
        if not checks.is_relative_program(command):
            return command
        program, *arguments = words.split(command)
        return words.join([posixpath.normpath(f"{folder}/{program}"), *arguments])

    cwd = service.cwd
    if not checks.is_absolute(cwd):
        cwd = posixpath.normpath(f"{folder}/{cwd}")
    return replace(
        service,
        command=resolve(service.command),
        ready=resolve(service.ready),
        health=resolve(service.health),
        cwd=cwd,
    )


# Parameters of our own agent, which runs command lines, that Pacemaker has for all agents.
GENERAL = ("command", "address", "start_timeout", "stop_timeout")

# The checks that differ for a service with an image.
_IN_CONTAINER: Final[Mapping[str, Callable[[Any], list[str]]]] = {
    "command": images.command_problems,
    "ready": images.probe_problems,
    "health": images.probe_problems,
    "user": images.user_problems,
    "env": partial(checks.environment, is_for_shell=False),
    "env_from": partial(checks.environment, is_for_shell=False),
    "port": lambda port: published.port_problems((str(port),)),
    "volumes": partial(mounts.volume_problems, in_container=True),
    "scratch": partial(mounts.scratch_problems, in_container=True),
}
_ONLY_IN_CONTAINER: Final = (
    *("entrypoint", "dockerfile", "build_target", "registry_login", "require_current_image", "links"),
    *("run_once", "literal", "hostname", "tls", "data_mount", "local_volumes"),
    *("reaches", "internal", "read_only", "cap_drop", "cap_add", "no_new_privileges"),
)
# The options that a service with an image cannot have, with the reason and the next step.
_NOT_IN_CONTAINER: Final = {
    "source": "the image already contains the program. Keep one of them",
    "build": "a Dockerfile builds an image. Write 'image: {build: FOLDER}'",
    "pidfile": "a container ends with its first process. Let the program stay in the foreground",
    "address": f"only the proxy reaches a container. Use {named('domains')} or {named('publish')}",
    "open_ports": f"only the proxy reaches a container. Use {named('domains')} or {named('publish')}",
}


def validate(service: Service, nodes: Collection[int], holders: Holders | None = None) -> list[Problem]:
    """Every problem of a single service on a cluster of the nodes of those indexes.

    `holders` are the nodes that have each capability; None: do not check whether any node has the required
    one.  For its relations see relations.set_problems().
    """
    changed = [
        declaration for declaration in SERVICE_OPTIONS if declaration.value_in(service) != declaration.default
    ]

    texts = []
    resolved = with_absolute_paths(with_port_filled_in(service))
    for declaration in changed:
        name = declaration.name
        if name == "port" and service.auto_port:
            continue
        check = _IN_CONTAINER.get(name, declaration.check) if service.image else declaration.check
        for predicate in check(getattr(resolved, name)):
            texts.append((name, f"{named(name)} {predicate}"))
    texts += [(problem.field, problem.text) for problem in place_problems(service.on, nodes, holders)]
    texts += _binding_problems(service)
    texts += _deployment_problems(service)
    texts += _image_problems(service)
    texts += _variable_problems(service)
    texts += _redis_problems(service)
    texts += _stop_problems(service)
    texts += _job_problems(service)
    texts += _folder_problems(service)
    has_http_probe = (
        service.port or service.ready.startswith("http://") or service.health.startswith("http://")
    )
    if service.probe_host and not has_http_probe:
        remedy = f"set {named('ready')} or {named('health')} to http://localhost:PORT/PATH"
        texts.append(("probe_host", f"{named('probe_host')} applies to HTTP probes: {remedy}"))
    # An agent has its own parameters in place of the options of a command line.
    if agent := agent_of(service.command):
        for declaration in changed:
            name = declaration.name
            if (declaration.parameter or declaration.meta) and name not in GENERAL:
                texts.append((name, f"{named(name)} applies to command lines, not to {agent}"))
    if service.copies:
        texts += _copies_problems(service)
    return [Problem(service.id, name, text) for name, text in texts]


def _binding_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The problems of a service that has to stay on one node: each field, and a sentence."""
    if not service.failover and not isinstance(service.on, int):
        rule = "without failover a service must be bound to a node"
        remedy = f"Set {named('on')} to the index of a node"
        if required_capability(service.on):
            yield "on", f"{rule}: any node with {service.on} may run it. {remedy}"
        else:
            yield "failover", f"{rule}. {remedy}"
    if service.data and service.failover:
        text = f"are on one node, so it must stay there: add {named('on')} and {named('failover')}"
        yield "data", f"{named('data')}: its data {text}"
    if service.backup_pause and not service.data:
        yield "backup_pause", f"{named('backup_pause')} needs {named('data')}"


def _deployment_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The conflicts of its source and its base: each field, and a sentence."""
    if service.extends:
        for name in (
            "build",
            "build_env",
            "migrate",
            "dockerfile",
            "build_target",
            "registry_login",
            "require_current_image",
        ):
            if getattr(service, name):
                yield name, f"{named(name)} runs once for all, so it belongs to {service.extends}"
    elif service.image:
        for name in ("build_env", "dockerfile", "build_target"):
            if getattr(service, name) and not images.is_path(service.image):
                yield name, f"{named(name)} is for an image that is built from a folder: leave it out"
    elif service.build and not service.source:
        yield "build", f"{named('build')} runs in a release: add {named('source')}"
    elif service.build_env and not service.build:
        yield "build_env", f"{named('build_env')} needs {named('build')}"


def _image_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The options that only containers have, and those that they lack: each field, and a sentence."""
    if not service.image:
        for name in _ONLY_IN_CONTAINER:
            if getattr(service, name):
                yield name, f"{named(name)} is for a container: add {named('image')}, or leave it out"
        return
    for name, reason in _NOT_IN_CONTAINER.items():
        if getattr(service, name):
            yield name, f"{named(name)} does not go with {named('image')}: {reason}"
    for name, needed in (("tls", "port"), ("data_mount", "data"), ("cap_add", "cap_drop")):
        if getattr(service, name) and not getattr(service, needed):
            yield name, f"{named(name)} needs {named(needed)}"
    for server in (database_of(service), *redis_ids(service)):
        if server and service.reaches and server not in service.reaches:
            yield "reaches", f"{named('reaches')} lacks {own_name(service, server)}, which it uses: add it"
    if not service.literal and re.search(r"(?<![\w${])PIDFILE\b", service.command):
        yield "command", f"PIDFILE does not go with {named('image')}: {_NOT_IN_CONTAINER['pidfile']}"
    if service.cwd.startswith("WORKDIR"):
        yield "cwd", f"{named('cwd')} is a folder of the image, so it cannot start with WORKDIR"


def _variable_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The conflicts of its variables, its secrets and its database: each field, and a sentence."""
    variables = dict(service.env)
    secrets = secret_variables(service)
    for name in secrets:
        if name in variables:
            yield "secrets", f"{name} is in both {named('secrets')} and {named('env')}: keep one of them"
    for name, _ in service.env_from:
        if name in variables or name in secrets:
            other = named("env" if name in variables else "secrets")
            yield "env_from", f"{name} is in both {named('env_from')} and {other}: keep one of them"
    if service.database and (DATABASE_URL in variables or DATABASE_URL in secrets):
        yield "database", f"{named('database')} sets {DATABASE_URL}, which it has already: keep one of them"
    if service.auto_port and PORT in (*variables, *secrets, *dict(service.env_from)):
        yield "port", f"{named('port')} auto sets {PORT}, which it has already: keep one of them"
    for predicate in references.problems(service.env_from, redis_ids(service), secrets):
        yield "env_from", f"{named('env_from')} {predicate}"
    if references.needs("database", service.env_from) and not service.database:
        yield "env_from", f"{named('env_from')} refers to its database: add {named('database')}"
    if references.needs("redis", service.env_from) and not service.redis:
        yield "env_from", f"{named('env_from')} refers to its Redis: add {named('redis')}"


def _redis_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The conflicts of the variables with the URLs of its Redis servers: each field, and a sentence."""
    # A container also names a Redis to be logged in to it, and may keep its own URL.
    stated = set() if service.image else {*dict(service.env), *secret_variables(service)}
    owners = {DATABASE_URL: database_of(service)} if service.database else {}
    for redis_id, variable in redis_variables(service).items():
        owner = owners.setdefault(variable, redis_id)
        if variable in stated:
            yield "redis", f"{named('redis')} sets {variable}, which it has already: keep one of them"
        elif owner != redis_id:
            yield "redis", f"both {owner} and {redis_id} would set {variable}: name {redis_id} first"


def _folder_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The conflicts of its volumes and scratch folders: each field, and a sentence."""
    if service.scratch_size and not service.scratch:
        yield "scratch_size", f"{named('scratch_size')} needs {named('scratch')}"
    total = len(service.volumes) + len(service.scratch)
    if total > mounts.MOST:
        text = f"it has {total:,} volumes and scratch folders, but the limit is {mounts.MOST:,}"
        yield "volumes" if service.volumes else "scratch", f"{text}. Mount a folder that contains several"
        return

    paths = writable_paths(service)
    otherwise = "" if service.image else f", or {named('source')}"
    for field_name, path in [*paths, *(("configs", path) for path, _ in service.configs)]:
        if not (path.startswith("/") or service.source):
            yield field_name, f"{named(field_name)} needs an absolute path for {path}{otherwise}"
    if not paths:
        return
    fields_by_path = {path: field_name for field_name, path in paths}
    others = [service.data] if service.data else []
    # Podman mounts the outer folder first.
    for one, other in mounts.overlaps([] if service.image else [*fields_by_path.keys(), *others]):
        field_name = fields_by_path.get(one) or fields_by_path[other]
        yield field_name, f"the folders {one} and {other} overlap: choose separate ones"
    for path, count in Counter(path for _, path in paths).items():
        if count > 1:
            yield fields_by_path[path], f"the folder {path} is named {count} times: keep one of them"
    # The resource agent reads these from outside.
    for name in ("pidfile", "log"):
        file = getattr(service, name)
        if file and any(mounts.contains(path, file) for path in fields_by_path):
            yield name, f"{named(name)} cannot be in a volume or a scratch folder: choose another path"


def _stop_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The options with which the command is not the main process of its unit: each field, and a sentence."""
    if service.kill_mode == "mixed" and (service.schedule or service.pidfile or "PIDFILE" in service.command):
        text = "is for a command that keeps running in the foreground, not for a job or one with a PID file"
        yield "kill_mode", f"{named('kill_mode')} mixed {text}: leave it out"


def _job_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The options that only jobs have, and those that they lack: each field, and a sentence."""
    if not service.schedule:
        for name in ("timezone", "time_limit"):
            if getattr(service, name):
                yield name, f"{named(name)} is for a job: add {named('schedule')}"
    elif service.run_once:
        yield "run_once", f"{named('run_once')} does not go with {named('schedule')}: keep one of them"
    if not (service.schedule or service.run_once):
        return

    kind = named("schedule" if service.schedule else "run_once")
    refused = ["copies", "address", "domains", "publish", "open_ports", "expose"]
    refused += ["pidfile", "ready", "health"]
    if service.run_once:
        refused.append("port")
    for name in refused:
        if getattr(service, name):
            yield name, f"{named(name)} is for a service that keeps running, not for one with {kind}"


def _copies_problems(service: Service) -> Iterator[tuple[str, str]]:
    """The options that conflict with copies on several nodes: each field, and a sentence."""
    is_promotable = service.copies == "promotable"
    if not service.failover:
        yield "failover", f"{named('failover')} binds it to one node, but its copies run on several"
    if service.apart_from:
        yield "apart_from", f"{named('apart_from')} cannot apply to a service with {named('copies')}"
    if is_promotable and not agent_of(service.command):
        text = (
            "cannot be promotable: a command line has no primary copy. Use a resource agent that supports"
            " promotion"
        )
        yield "copies", f"{named('copies')} {text}"


def shell_problems(service: Service, known: Service | None = None) -> list[Problem]:
    """Shell syntax in the command lines of a new service.

    `known`: the present service of the cluster, whose command lines are not checked again.
    """
    problems = []
    for member in SERVICE_OPTIONS:
        value = getattr(service, member.name)
        if not member.split or value == getattr(known, member.name, None):
            continue
        for predicate in checks.for_a_shell(value, has_path=bool(service.image)):
            problems.append(Problem(service.id, member.name, f"{named(member.name)} {predicate}"))
    return problems
