"""The first screen of help, and the placeholders for the values of options."""

import textwrap
from collections.abc import Collection

from ..core.spec.service_options import OPTIONS, flag

# Each command, and its effect.  A mistyped task is looked up here first.
COMMON = {
    "up NAME [--size=N]": "create a cluster, or repair it",
    "up --file=FILE": "make it match a cluster file; 'init' writes one",
    "cluster.status NAME": "show its nodes, services and problems",
    "service.add NAME ID COMMAND": "keep a command running on one of the nodes",
    "service.deploy NAME ID SOURCE": "switch it to a new release of your program",
    "service.apply NAME FILE": "run the services of a YAML file",
    "service.logs NAME ID": "show the output of a service",
    "postgresql.add NAME ID": "run a replicated PostgreSQL database",
    "cluster.nodes.ssh NAME INDEX": "open a shell on a node",
    "cluster.list": "list your clusters",
    "down NAME": "terminate the machines of a cluster",
}
COMMON_TASKS = list(dict.fromkeys(command.split()[0] for command in COMMON))

_MORE = {
    "help TASK": "the arguments and options of a task",
    "help GROUP": "the tasks of a group; --list shows all tasks",
    "help options": "the options before a task, such as --dry",
}

# The options that take each kind of value.  Any other option is its own placeholder: --region=REGION.
_KINDS = {
    "N": "size count lines number hosts spaces",
    "INDEX": "node",
    "SECONDS": "every wait wait-timeout",
    "DURATION": "ttl",
    "GIB": "disk",
    "PORT": "commander external internal open",
    "HOST": "puppet-master jump",
    "HOST:PORT": "pinto redis",
    "NETWORK": "client link ssh-from",
    "FILE": "file key pem output",
    "FOLDER": "conf workdir",
    "LOCATION": "source to",
    "COMMAND": "command run",
    "URL": "sirikata-url",
    "SHA256": "sirikata-sha256",
    "KEY=VALUE": "setting tag",
    "NAME": "nodes instance-profile",
    "TYPE": "instance-type",
    "PRICE": "max-price",
    "ID": "service",
}


def placeholder(option: str) -> str:
    """The word that stands for the value of an option: `N` for `--size`."""
    name = option.removeprefix("--")
    for kind, names in _KINDS.items():
        if name in names.split():
            return kind
    for field in OPTIONS.values():
        if flag(field) == option:
            return field.metavar
    return name.upper()


def overview(program: str, groups: Collection[str]) -> str:
    """The common commands and the way to all others, for a terminal of 80 by 24 characters."""
    lines = [f"Usage: {program} TASK [ARGUMENTS] [OPTIONS] [other tasks …]"]
    for title, rows in {"Common tasks": COMMON, "More help": _MORE}.items():
        lines += ["", f"{title}:"]
        lines += [f"  {command:<30}{effect}" for command, effect in rows.items()]
    lines += ["", *textwrap.wrap(f"Groups: {', '.join(sorted(groups))}", 79, subsequent_indent="  ")]
    return "\n".join(lines) + "\n"
