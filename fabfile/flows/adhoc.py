"""Ad-hoc clusters: their specification, their fence devices, and the replacement of lost hosts."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ..core.adhoc import file as adhoc_file
from ..core.adhoc.fields import as_host
from ..core.adhoc.membership import RELEASE
from ..core.errors import NotFound, Problem, UsageError, named
from ..core.preview import Step
from ..core.spec.cluster import ClusterSpec, own_master_problems, require_valid, validate
from ..core.spec.host import AdhocOptions, Host, host_problems, parse_host
from ..core.spec.node import node_name
from ..core.spec.request import with_hosts
from ..core.spec.types import spanned
from ..effects import changes
from ..effects.files import text as files
from ..effects.providers import own_hosts
from .session import Session


def define(wanted: ClusterSpec, given: Sequence[str], file: str, usual: Mapping[str, str]) -> ClusterSpec:
    """The specification of a cluster of these hosts, each `[user@]host[:port]`, and those of a file.

    `usual` are fields of Host, the defaults for all hosts.  Raises UsageError with every problem.
    """
    usual_host = Host(host="any")
    defaults, problems = as_host({field: text for field, text in usual.items() if text}, usual_host)
    for problem in host_problems(defaults):
        problems.append(replace(problem, subject=""))
        # Otherwise each host would repeat it.
        defaults = replace(defaults, **{problem.field: getattr(usual_host, problem.field)})

    hosts = [parse_host(text, defaults) for text in given]
    master = ""
    for text, host in zip(given, hosts, strict=True):
        # A field of this host is in the one option that gives it.
        for problem in host_problems(host):
            sentence = replace(problem, subject="").spelled("the {}".format)
            problems.append(Problem("", "host", f"{named('host')}={text}: {sentence}"))
    if file:
        try:
            definition = _read(file, defaults)
            hosts += definition.hosts
            master = definition.puppet_master
        except UsageError as error:
            problems += error.problems
    elif not given:
        text = (
            f"a cluster of your own hosts needs all their names: {named('host')}=A {named('host')}=B …, or"
            f" {named('file')}=FILE, which describes them"
        )
        problems.append(Problem("", "host", text))
    spec = with_hosts(wanted, [replace(host, key=files.whole(host.key)) for host in hosts], master)
    if problems:
        # The hosts' own problems are listed already, some with their line: problems that follow from them are
        # left out.
        named_master = wanted.puppet_master or master
        rest = replace(spec, size=3, provider="local", puppet_master=named_master)
        raise UsageError([*problems, *own_master_problems(spec), *validate(rest)])
    return spec


def set_fence_devices(session: Session, file: str) -> list[str]:
    """Set the fence devices of the hosts in a definition file, or remove them if the file names none.

    Returns the nodes that then have a device; `up` applies the change.  Raises UsageError with every problem.
    """
    own_hosts(session.provider)
    spec = session.spec
    described = {host.endpoint: host for host in _read(file, Host(host="any")).hosts}
    hosts = {}
    for index, host in spec.hosts.items():
        description = described.pop(host.endpoint, host)
        hosts[index] = replace(host, fence=description.fence)
    if described:
        known = ", ".join(map(str, spec.adhoc.hosts))
        raise UsageError(
            Problem(str(host), "", f"{file} describes it, but it is not a host of {spec.name}: {known}")
            for host in described.values()
        )
    for index, host in hosts.items():
        if host.fence != spec.hosts[index].fence:
            agent = host.fence.agent if host.fence else "nothing"
            changes.announce(Step(node_name(index), f"use {agent} as fence device from the next 'up' on"))
    session.save_spec(replace(spec, adhoc=AdhocOptions(hosts=tuple(hosts.values()))))
    return [node_name(index) for index, host in hosts.items() if host.fence]


def hosts_of(given: Sequence[Host | str]) -> tuple[Host, ...]:
    """Hosts as a program gave them, each as a Host or as [user@]host[:port].  Raises UsageError."""
    hosts = []
    problems = []
    for index, value in enumerate(given):
        if isinstance(value, str):
            hosts.append(parse_host(value, Host(host="")))
            continue
        host, type_problems = as_host(vars(value), Host(host=""), f"hosts[{index}]")
        problems += type_problems
        hosts.append(_secrets_in("", replace(host, key=files.whole(host.key))))
    if problems:
        raise UsageError(problems)
    return tuple(hosts)


def _read(file: str, defaults: Host) -> adhoc_file.Definition:
    """The contents of a definition file.  Raises UsageError with every problem."""
    definition = adhoc_file.read(file, files.read_text(file), defaults)
    folder = str(files.expanded(file).parent)
    return replace(definition, hosts=tuple(_secrets_in(folder, host) for host in definition.hosts))


def _secrets_in(folder: str, host: Host) -> Host:
    """The host with absolute paths of its device's secrets, which are relative to that folder."""
    if not host.fence:
        return host
    paths = {key: files.whole(path, folder) for key, path in host.fence.files.items()}
    return replace(host, fence=replace(host.fence, files=paths))


def forget(session: Session, index: int) -> str:
    """Skip the unreachable host of that index in `terminate`; returns the host.

    The node remains in the cluster: `substitute` gives it another host.  Raises UsageError for a reachable
    host.
    """
    provider = own_hosts(session.provider)
    name = session.spec.name
    if not session.members():
        raise UsageError(
            f"no host has joined {name!r} yet, so you can still change its list of hosts: fab"
            f" cluster.destroy {name}, then fab adhoc.create {name} with the complete new list"
        )
    node = session.node(index)
    if node.running:
        raise UsageError(
            f"{node.name} ({node.ssh_host}) is reachable. To release it: fab cluster.nodes.terminate {name}"
        )
    changes.announce(Step(node.name, f"skip {node.ssh_host} in 'terminate'"))
    with session.changing_machines():
        provider.forget(index)
    return f"{node.name} ({node.ssh_host})"


def substitute(session: Session, index: int, text: str) -> Host:
    """Replace the host of that node from the next boot on.  Returns the new host.

    It is reached like the old one, unless `[user@]host[:port]` says otherwise.  Raises NotFound for an
    unknown node, and UsageError for an invalid host, or if the node's present host is still reachable.
    """
    own_hosts(session.provider)
    spec = session.spec
    if index not in spec.indexes:
        raise NotFound(f"no node {index} in {spec.name!r}: it has {spanned(spec.indexes)}")
    before = spec.hosts[index]
    # The old host's device would power off the old host.
    host = parse_host(text, replace(before, host="any", address="", host_key="", fence=None))
    hosts = tuple(host if place == index else old for place, old in spec.hosts.items())
    master = host.host if spec.puppet_master == before.host else spec.puppet_master
    wanted = replace(spec, adhoc=AdhocOptions(hosts=hosts), puppet_master=master)
    require_valid(wanted)
    for node in session.members():
        if node.index == index and node.running:
            raise UsageError(
                f"{node.name} ({node.ssh_host}) responds. To replace it: fab cluster.nodes.replace"
                f" {spec.name} {index} --host=HOST; or switch it off first, and to release it later, run"
                f" 'sudo sh {RELEASE}' on it"
            )
        if node.index == index:
            forget(session, index)
    changes.announce(Step(node_name(index), f"use {host} from the next boot on, in place of {before}"))
    session.save_spec(wanted)
    return host
