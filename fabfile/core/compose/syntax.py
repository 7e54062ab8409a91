"""The short and the long forms of the Compose Specification, each as one value.

The functions raise ValueError for a value of another form.
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from ...node.shared import words
from ..services.typed import TRUTH

_PORT = re.compile(r"(?:(?:(?P<ip>.+):)?(?P<public>[0-9-]*):)?(?P<target>[0-9-]+)(?:/(?P<protocol>\w+))?")
_MOST_PORTS = 100  # of one range


@dataclass(frozen=True)
class Port:
    """`public` is 0 if Docker chooses it.  `ip` is empty if every address of the host has it."""

    target: int
    public: int
    ip: str
    protocol: str


@dataclass(frozen=True)
class Mount:
    """`kind` is volume, bind or tmpfs.  An anonymous volume has no `source`."""

    kind: str
    source: str
    target: str
    is_read_only: bool


@dataclass(frozen=True)
class EnvFile:
    is_required: bool
    is_raw: bool


def is_true(value: Any) -> bool:
    return TRUTH.get(str(value).lower(), False)


def text(value: Any) -> str:
    if not isinstance(value, str):
        raise ValueError("must be a text")
    return value


def mapping(value: Any) -> dict[str, Any]:
    if value and not isinstance(value, dict):
        raise ValueError("must have keys and values")
    return dict(value or {})


def items(value: Any) -> list[Any]:
    if isinstance(value, dict):
        raise ValueError("must be a list")
    if isinstance(value, list):
        return value
    return [value] if value else []


def texts(value: Any) -> list[str]:
    return [text(item) for item in items(value)]


def variables(value: Any) -> dict[str, str | None]:
    """None for a variable that takes its value from the environment."""
    if isinstance(value, dict):
        return {name: None if item is None else text(item) for name, item in value.items()}
    parts = [item.partition("=") for item in texts(value)]
    return {name: rest if equals else None for name, equals, rest in parts}


def named(value: Any) -> dict[str, dict[str, Any]]:
    """Names, each perhaps with options."""
    if isinstance(value, dict):
        return {name: mapping(options) for name, options in value.items()}
    return {name: {} for name in texts(value)}


def command(value: Any) -> list[str]:
    return words.split(value) if isinstance(value, str) else texts(value)


def build(value: Any) -> dict[str, Any]:
    options = {"context": value} if isinstance(value, str) else mapping(value)
    forms: dict[str, Callable[[Any], Any]] = dict.fromkeys(("context", "dockerfile", "target"), text)
    forms["args"] = variables
    return options | {key: form(options[key]) for key, form in forms.items() if key in options}


def env_files(value: Any) -> dict[str, EnvFile]:
    """By their paths."""
    files = {}
    for item in items(value):
        entry = item if isinstance(item, dict) else {"path": item}
        if entry.get("format", "raw") != "raw":
            raise ValueError("must have the format raw, or none")
        files[text(entry.get("path"))] = EnvFile(is_true(entry.get("required", "true")), "format" in entry)
    return files


def base(value: Any) -> dict[str, str]:
    """The `service` that another one extends, and perhaps its `file`."""
    options = {"service": value} if isinstance(value, str) else mapping(value)
    return {"service": text(options.get("service")), "file": text(options.get("file", ""))}


def grants(value: Any) -> dict[str, str]:
    """The target of each secret or config, by its name."""
    entries = [item if isinstance(item, dict) else {"source": item} for item in items(value)]
    return {text(entry.get("source")): text(entry.get("target", entry.get("source"))) for entry in entries}


def ports(value: Any) -> list[Port]:
    parsed = []
    for item in items(value):
        match = _PORT.fullmatch(_short_port(item) if isinstance(item, dict) else text(item))
        if not match:
            raise ValueError("must be [[ADDRESS:]PUBLIC:]PORT[/PROTOCOL]")
        targets = _port_range(match["target"])
        publics = _port_range(match["public"]) if match["public"] else [0] * len(targets)
        ip = (match["ip"] or "").strip("[]")
        protocol = (match["protocol"] or "tcp").lower()
        if len(publics) < len(targets):
            raise ValueError("must have ranges of one length")
        for target, public in zip(targets, publics, strict=False):
            parsed.append(Port(target, public, "" if ip in ("0.0.0.0", "::") else ip, protocol))
    return parsed


def _short_port(item: dict[str, Any]) -> str:
    ip = f"{item['host_ip']}:" if item.get("host_ip") else ""
    return f"{ip}{item.get('published', '')}:{item.get('target')}/{item.get('protocol', 'tcp')}"


def _port_range(value: str) -> list[int]:
    match = re.fullmatch("([0-9]{1,5})(?:-([0-9]{1,5}))?", value)
    numbers = range(int(match[1]), int(match[2] or match[1]) + 1) if match else ()
    if not 0 < len(numbers) <= _MOST_PORTS:
        raise ValueError(f"must have ports, or ranges of at most {_MOST_PORTS}")
    return list(numbers)


def mounts(value: Any) -> dict[str, Mount]:
    """By their targets."""
    parsed = [
        _long_mount(item) if isinstance(item, dict) else _short_mount(text(item)) for item in items(value)
    ]
    return {mount.target: mount for mount in parsed}


def anonymous_name(service: str, target: str) -> str:
    """A name for a volume that has none."""
    return f"{service}{target.replace('/', '-')}"


def _short_mount(item: str) -> Mount:
    source, target, *modes = item.split(":") if ":" in item else ("", item)
    kind = "bind" if source.startswith((".", "/", "~")) else "volume"
    return Mount(kind, source, target.rstrip("/"), "ro" in ",".join(modes).split(","))


def _long_mount(item: dict[str, Any]) -> Mount:
    if item.get("type") not in ("volume", "bind", "tmpfs") or "subpath" in mapping(item.get("volume")):
        raise ValueError("must have the type volume, bind or tmpfs, and no subpath")
    target = text(item.get("target")).rstrip("/")
    return Mount(item["type"], text(item.get("source", "")), target, is_true(item.get("read_only")))


# For the keys of a service that have several forms, or whose form the conversion relies on.
FORMS: Mapping[str, Callable[[Any], Any]] = {
    **dict.fromkeys(("image", "container_name", "hostname", "user", "working_dir"), text),
    **dict.fromkeys(("command", "entrypoint"), command),
    **dict.fromkeys(("profiles", "tmpfs", "links", "expose", "volumes_from"), texts),
    **dict.fromkeys(("cap_add", "cap_drop", "security_opt"), texts),
    **dict.fromkeys(("depends_on", "networks"), named),
    **dict.fromkeys(("healthcheck", "deploy"), mapping),
    **dict.fromkeys(("secrets", "configs"), grants),
    "build": build,
    "env_file": env_files,
    "extends": base,
    "labels": variables,
    "environment": variables,
    "ports": ports,
    "volumes": mounts,
}
