"""What `up` is asked for, and the specification that follows from it for an existing cluster."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..errors import Problem, UsageError, named
from .cluster import CLUSTER_OPTIONS, RELEASES, ClusterSpec, Specification, is_stated, new_spec
from .host import AdhocOptions, Host
from .options import Option

_MACHINES = {"local": "local machines", "ec2": "machines on EC2", "adhoc": "your own hosts"}


@dataclass(frozen=True)
class Request:
    """The options of one `up`.

    wanted  the specification of the cluster if it is new
    stated  the keys of the options that the user set; an existing cluster keeps its other options
    """

    wanted: ClusterSpec
    stated: frozenset[str] = frozenset()

    @property
    def options(self) -> list[Option]:
        """The options that the user set."""
        return [option for key, option in CLUSTER_OPTIONS.items() if key in self.stated]

    def apply_to(self, existing: ClusterSpec) -> ClusterSpec:
        """The existing specification with the stated options; its state stays as it is.

        Raises UsageError with each option that cannot change in place, and the way to change it.
        """
        problems = []
        values = {}
        for option in self.options:
            value = option.value_in(self.wanted)
            if value == option.value_in(existing):
                continue
            if not option.applies_to(existing.provider):
                text = f"{named(option.name)} applies to {_MACHINES[option.provider]}: leave it out"
                problems.append(Problem("", option.name, text))
            elif option.in_place:
                values[option.key] = value
            else:
                problems.append(fixed_problem(option, existing, value))
        if problems:
            raise UsageError(problems)
        return with_options(existing, values)


def new_request(name: str, values: Mapping[str, Any]) -> Request:
    """The request for these options, by key; None and empty text mean that an option is not set."""
    stated = {key: value for key, value in values.items() if is_stated(value)}
    defaults = new_spec(name, stated.get("provider", "local"))
    return Request(with_options(defaults, stated), frozenset(stated))


def request_of(wanted: ClusterSpec, stated: Collection[str]) -> Request:
    """The request for a specification, with the keys of its stated options or their texts by name.

    The text of an option that changes in place counts even if the specification lacks it.
    """
    if not isinstance(stated, Mapping):
        return Request(wanted, frozenset(_option(key).key for key in stated))
    options = [option for option in CLUSTER_OPTIONS.values() if stated.get(option.name)]
    texts = {option.key: stated[option.name] for option in options if option.in_place and option.type is str}
    return Request(with_options(wanted, texts), frozenset(option.key for option in options))


def with_options(spec: ClusterSpec, values: Mapping[str, Any]) -> ClusterSpec:
    """The specification with other values of options, by key.  Raises TypeError for an unknown key."""
    for key, value in values.items():
        option = _option(key)
        if option.off and value == option.off:
            value = option.default
        change = {option.name: value}
        if option.section:
            change = {option.section: replace(getattr(spec, option.section), **change)}
        spec = replace(spec, **change)
    return spec


def provider_problems(spec: Specification, options: Iterable[Option]) -> list[Problem]:
    """A problem for each of these options that a new cluster sets, although its provider does not have it."""
    problems = []
    for option in options:
        if option.applies_to(spec.provider) or option.value_in(spec) == option.default:
            continue
        remedy = "leave it out"
        if option.provider != "adhoc":  # which follows from the hosts
            remedy += f", or add {named('provider')}={option.provider}"
        text = f"{named(option.name)} applies to {_MACHINES[option.provider]}: {remedy}"
        problems.append(Problem("", option.name, text))
    return problems


def _option(key: str) -> Option:
    if key not in CLUSTER_OPTIONS:
        raise TypeError(f"a cluster has no option {key!r}")
    return CLUSTER_OPTIONS[key]


def fixed_problem(option: Option, existing: Specification, value: Any) -> Problem:
    """The problem of a new value that `up` cannot apply."""
    name = existing.name
    if option.command:
        way = f"run: {option.command.format(name=name)}"
    elif option.key == "suite" and int(RELEASES[value]) > int(RELEASES[existing.suite]):
        way = f"run: fab cluster.roll {name} --release={value}"
    else:
        keep = f"keep its services (fab service.export {name} >services.yaml)"
        way = f"{keep}, then: fab down {name} cluster.destroy {name}, and create it again"
    present = f"{option.name.replace('_', '-')} {option.value_in(existing)!r}"
    text = f"the cluster {name!r} exists with {present}, not {value!r}. To change it, {way}"
    return Problem("", option.name, text)


def with_hosts(wanted: ClusterSpec, hosts: Sequence[Host], master: str = "") -> ClusterSpec:
    """The specification of a cluster of these hosts; `master` is the Puppet master if none is requested."""
    chosen = wanted.puppet_master or master
    if hosts and not chosen:
        chosen = hosts[0].host
    # Spelled like the host itself, by which the master is recognized as one of the nodes.
    chosen = next((host.host for host in hosts if host.host.lower() == chosen.lower()), chosen)
    return replace(wanted, puppet_master=chosen, size=len(hosts), adhoc=AdhocOptions(hosts=tuple(hosts)))
