"""A service as the parameters of its resource describe it on this node."""

import os
import pwd
import re
from functools import cached_property

from .. import accounts, corosync, ocf
from ..commands import run
from ..files import read_text
from ..shared import words
from ..shared.contract import INSTANCE_SEPARATOR, NODE_REFERENCES, SERVICE_UNIT_PREFIX
from ..shared.placeholders import PLACEHOLDER, PORT, pid_folder, with_port
from ..shared.releases import layout
from .declared import DEFAULTS

STATE_FOLDER = "/run/resource-agents"
UNIT_FOLDERS = "/run/sirikata-units"
SHORTEST_SECRET = 4  # a shorter one would be found in any text
_REFERENCE = re.compile(r"\{(" + "|".join(map(re.escape, NODE_REFERENCES)) + r")\}")


class Invalid(ocf.Failed):
    """A parameter is wrong on every node."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason, ocf.ERR_CONFIGURED)


class Missing(ocf.Failed):
    """This node lacks something, which another node may have."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason, ocf.ERR_INSTALLED)


def parameter(name: str) -> str:
    """A parameter, or its default."""
    return ocf.parameter(name) or DEFAULTS.get(name, "")


def unit_folder(unit: str) -> str:
    """The folder of a unit that has configs or runs a container."""
    # A colon would separate the two sides of a mount.
    return f"{UNIT_FOLDERS}/{unit}".replace("\\", "+").replace(INSTANCE_SEPARATOR, "+")


class Service:
    """The parameters with their placeholders replaced, and the names that follow from the resource's.

    Wrong parameters raise Invalid only when they are used: a stop must succeed in spite of them.

    instance  Pacemaker's id of it: that of the service, which is its `name`, or such as worker:2
    """

    def __init__(self, instance: str) -> None:
        self.instance = instance
        self.name = name = instance.partition(INSTANCE_SEPARATOR)[0]
        escaped_name = _escape(instance)
        self.unit = f"{SERVICE_UNIT_PREFIX}{escaped_name}.service"

        self.state_folder = os.environ.get("HA_RSCTMP") or STATE_FOLDER
        # systemd takes the name of an environment file for a pattern.
        prefix = f"{self.state_folder}/{self.unit}".replace("\\", "+")
        self.file_prefix = prefix
        self.environment_file = f"{prefix}.env"
        self.listens_file = f"{prefix}.listens"
        self.failing_file = f"{prefix}.failing"
        self.running_file = f"{prefix}.runs"
        self.ready_file = f"{prefix}.runs.ready"
        self.unready_file = f"{prefix}.unready"
        self.doubt_file = f"{prefix}.doubt"
        self.shortcut_file = f"{prefix}.shortcut"
        self.pause_file = f"{prefix}.pause"
        self.host_file = f"{prefix}.host"
        self.starts_file = f"{self.state_folder}/sirikata-starts/{escaped_name}"

        release = parameter("release")
        self.release_owner = parameter("extends") or name
        self.release_folder = layout.release_folder(self.release_owner, release) if release else ""
        version = parameter("secrets_version")
        self.secrets_file = layout.secrets_file(name, version) if version else ""

        self.default_variables: dict[str, str] = {}

        self.is_container = parameter("container") == "true"
        self.user = "root" if self.is_container else parameter("user")  # on the node
        self.port = parameter("port").lstrip("0")
        self.is_proxied = bool(self.port or self.is_container or parameter("publish") or parameter("expose"))
        self.stop_signal = "SIG" + parameter("stop_signal").removeprefix("SIG")
        self.pidfile = ""  # PIDFILE has no value in paths
        self.cwd = "" if self.is_container else self._in_release(self._path("cwd"))
        self.log = self._path("log")
        self.pidfile = self._path("pidfile")
        self.pid_folder = ""  # only if the agent chooses the PID file
        if not (self.pidfile or self.is_container) and "PIDFILE" in PLACEHOLDER.findall(parameter("command")):
            self.pid_folder = pid_folder(escaped_name)
            self.pidfile = f"{self.pid_folder}/pid"

    @cached_property
    def command(self) -> list[str]:
        return self.command_line("command")

    @property
    def is_single(self) -> bool:
        """Whether no other copy is to run.  A surplus copy has a number beyond the limit."""
        number = parameter("CRM_meta_clone")
        return not number or (number, parameter("CRM_meta_clone_max")) == ("0", "1")

    @property
    def program(self) -> str:
        return self.command[0] if self.command else ""

    @property
    def probe_host(self) -> str:
        """The header Host of its HTTP probes; empty for the host of their URL."""
        return self._fill("probe_host", parameter("probe_host")) or read_text(self.host_file)

    @cached_property
    def account(self) -> pwd.struct_passwd | None:
        """The account of its user, which is a name or a number; None if this node has none."""
        return accounts.find(self.user)

    def provide_account(self) -> None:
        """Create its account if that is its own, and let it have its data folder.  Raises Missing."""
        try:
            self.account = accounts.provide(self.user)
            if data := parameter("data"):
                accounts.give_folder(data, self.account)
        except (accounts.Unavailable, OSError) as error:
            raise Missing(f"user: {error}") from error

    @property
    def unprivileged_account(self) -> pwd.struct_passwd | None:
        """The account, unless it is root's."""
        return None if self.user == "root" else self.account

    def container_value(self, name: str) -> str:
        """A file that the runner of its container has written; empty if it has no running container."""
        return read_text(f"{unit_folder(self.unit)}/{name}").strip()

    def command_line(self, name: str) -> list[str]:
        """The words of a parameter, which is split as sh(1) does."""
        command = [self._fill(name, word) for word in _split(name)]
        if parameter("auto_port") == "true" and parameter("literal") != "true":
            command = [with_port(word, self.port) for word in command]
        if command and "/" in command[0] and not command[0].startswith(("/", "tcp:", "http:")):
            command[0] = self._in_release(command[0])
        return command

    def variables(self) -> dict[str, str]:
        """Its environment variables, with its secrets."""
        variables = self.default_variables | self._secrets()
        if self.release_folder:
            variables["SIRIKATA_RELEASE"] = parameter("release")
        if parameter("auto_port") == "true":
            variables[PORT] = self.port
        for name, value in self._assignments("env").items():
            variables[name] = self._fill("env", value)
        for name, value in self._assignments("node_env").items():
            variables[name] = _REFERENCE.sub(
                lambda match: self._value("env-from", NODE_REFERENCES[match[1]]), value
            )
        return variables | self._assignments("text_env")

    def _assignments(self, key: str) -> dict[str, str]:
        """The variables in one parameter."""
        variables = {}
        for number, word in enumerate(_split(key), 1):
            name, equals, value = word.partition("=")
            is_name = bool(name) if self.is_container else name.isascii() and name.isidentifier()
            if not (equals and is_name):
                raise Invalid(f"{key}: word {number} is not NAME=VALUE")
            variables[name] = value
        return variables

    def masked(self, text: str) -> str:
        """A text without its secrets.  Pacemaker stores the reason of a failure, and shows it to anybody."""
        try:
            secrets = self._secrets()
        except Missing:
            return text
        hidden = [line for value in secrets.values() for line in value.splitlines()]
        for value in secrets.values():
            hidden += re.findall(r"://[^:/]*:([^@]+)@", value)
        for secret in sorted(hidden, key=len, reverse=True):
            if len(secret) >= SHORTEST_SECRET:
                text = text.replace(secret, "...")
        return text

    def configs(self) -> dict[str, str]:
        """The text of each of its configs, by its path."""
        return {name: text for name, text in self._private_values().items() if "/" in name}

    def _secrets(self) -> dict[str, str]:
        return {name: value for name, value in self._private_values().items() if "/" not in name}

    def _private_values(self) -> dict[str, str]:
        if not self.secrets_file:
            return {}
        import json  # slow to load

        try:
            return dict(json.loads(read_text(self.secrets_file)))
        except ValueError as error:
            raise Missing("secrets_version: this node has not fetched these secrets yet") from error

    def _in_release(self, path: str) -> str:
        if not self.release_folder or self.is_container:
            return path
        return os.path.normpath(os.path.join(self.release_folder, path))

    def _path(self, name: str) -> str:
        try:
            return self._fill(name, parameter(name))
        except Invalid as error:
            # This is no absolute path: a start reports it, and a stop does not need it.
            return str(error).removeprefix(f"{name}: ")

    def _fill(self, name: str, text: str) -> str:
        if parameter("literal") == "true":
            return text
        return PLACEHOLDER.sub(lambda match: self._value(name, match[0]), text)

    def _value(self, name: str, placeholder: str) -> str:
        """The value of a placeholder in the parameter of that name.  Raises Invalid."""
        value = self.pidfile if placeholder == "PIDFILE" else self._node_values[placeholder]
        if not value:
            raise Invalid(f"{name}: the value of {placeholder} is not known on this node")
        return value

    @cached_property
    def _node_values(self) -> dict[str, str]:
        node = parameter("CRM_meta_on_node") or run("crm_node", "--name").out.strip() or os.uname().nodename
        cluster = corosync.cluster_name()
        return {
            "NODE": node,
            "FQDN": f"{node}.{cluster}" if cluster else run("hostname", "--fqdn").out.strip(),
            "ADDRESS": parameter("address").partition("/")[0] or corosync.address_of(node),
            "WORKDIR": read_text("/etc/sirikata-cluster/workdir").strip(),
        }


def cpu_quota(cpu: str) -> str:
    """A limit of processor time as systemd takes it: 1.5 cores are 150%.  Raises Invalid."""
    match = re.fullmatch(r"([0-9]+(?:[.][0-9]+)?)(%?)", cpu)
    if not match or not float(match[1]):
        raise Invalid(f"cpu: not a number of cores or per cent: {cpu}")
    percent = float(match[1]) if match[2] else float(match[1]) * 100
    return f"{percent:.0f}%"


def megabytes(memory: str) -> float:
    """A limit of memory, such as 1.5G, in MiB.  Raises Invalid."""
    match = re.fullmatch(r"([1-9][0-9]*[.]?[0-9]*)([MGT])", memory)
    if not match:
        raise Invalid(f"memory: not a number of M, G or T: {memory}")
    return float(match[1]) * {"M": 1, "G": 1024, "T": 1024 * 1024}[match[2]]


def _split(name: str) -> list[str]:
    try:
        return words.split(parameter(name), ansi=True)
    except ValueError as error:
        raise Invalid(f"{name}: {error}") from error


def _escape(name: str) -> str:
    """A resource's name as part of a unit's: distinct resources have distinct units."""
    if re.search(r"[^A-Za-z0-9:_.-]", name):
        return run("systemd-escape", "--", name).out.strip()
    return name
