"""One container of Compose as a service.  Each of its keys is converted, noted or refused."""

from typing import Any

from .. import words
from ..errors import shown
from . import mounts, ports, settings, syntax
from .draft import Draft
from .project import Project

# Seconds.  Many images migrate their database or copy their files at their first start.
_START_TIMEOUT = 300
_RENAMED = {
    "user": "user",
    "working_dir": "cwd",
    "stop_signal": "stop-signal",
    "stop_grace_period": "stop-timeout",
    "mem_limit": "memory",
    "cpus": "cpu",
}
# These ask for what a cluster does anyway, or are converted below.
_KNOWN = ("restart", "expose", "pull_policy", "scale", "shm_size")
_LEFT_OUT = (
    *("annotations", "attach", "blkio_config", "cap_drop", "cpu_count", "cpu_percent", "cpu_period"),
    *("cpu_quota", "cpu_shares", "cpuset", "develop", "dns", "dns_opt", "dns_search", "domainname"),
    *("extra_hosts", "group_add", "init", "labels", "logging", "mac_address", "mem_reservation"),
    *("mem_swappiness", "memswap_limit", "oom_kill_disable", "oom_score_adj", "pids_limit", "platform"),
    *("read_only", "security_opt", "stdin_open", "sysctls", "tty", "ulimits"),
)
_OF_THE_HOST = ("privileged", "cap_add", "devices", "gpus", "ipc", "network_mode", "pid", "runtime", "uts")
_REFUSED = {
    **dict.fromkeys(_OF_THE_HOST, "containers get no access to their node. Remove this key, or the service"),
    "extends": "convert the output of 'docker compose config' instead",
    "volumes_from": "name the volumes in both services",
}


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The entry of a service, without empty keys."""
    project = draft.project
    service = project.services[name]
    _review_keys(project, name)

    entry = _image(draft, name) | _commands(service)
    entry |= {ours: service[theirs] for theirs, ours in _RENAMED.items() if theirs in service}
    entry |= ports.convert(draft, name)
    entry |= mounts.convert(draft, name)
    entry |= settings.convert(draft, name, entry["configs"])
    entry["depends-on"] = _earlier_services(draft, name)
    for key, convert_key in (("healthcheck", _probe), ("deploy", _resources)):
        try:
            entry |= convert_key(project, name)
        except ValueError as error:
            project.refuse(name, key, f"a part of {key} {error}")
    if "shm_size" in service:
        entry["scratch"].append("/dev/shm")
    entry["start-timeout"] = _START_TIMEOUT
    return {key: value for key, value in entry.items() if value not in ("", [], {})}


def _review_keys(project: Project, name: str) -> None:
    left_out = []
    for key, value in project.services[name].items():
        is_default = value in ("", "false", "bridge", [])
        if key in _REFUSED:
            if not is_default:
                project.refuse(name, key, f"{key} cannot work here: {_REFUSED[key]}")
        elif key in _LEFT_OUT:
            if not is_default:
                left_out.append(key)
        elif key not in (*syntax.FORMS, *_RENAMED, *_KNOWN) and not key.startswith("x-"):
            project.refuse(name, key, f"{shown(key)} is not supported. Check its spelling, or remove it")
    if left_out:
        project.note("left out", f"{name}: {', '.join(left_out)}")


def _image(draft: Draft, name: str) -> dict[str, Any]:
    project = draft.project
    service = project.services[name]
    if "build" not in service:
        if not service.get("image"):
            project.refuse(name, "image", "has no image: add 'image' or 'build'")
        return {"image": service.get("image", "")}

    build = service["build"]
    context = build.get("context", ".")
    others = sorted(build.keys() - {"context", "dockerfile", "args"})
    if others or "://" in context:
        text = f"a build on the nodes cannot have {', '.join(others) or 'a URL'}"
        project.refuse(name, "build", f"{text}. Remove that, or build the image elsewhere and name it")
    arguments = project.resolved(build.get("args", {}))
    for argument, value in arguments.items():
        if settings.is_secret(argument, value):
            text = f"{argument} would be readable in the cluster file. Build the image elsewhere and name it"
            project.refuse(name, "build", text)
    return {
        "image": {"build": draft.path(context)},
        "dockerfile": build.get("dockerfile", ""),
        "build-env": arguments,
    }


def _commands(service: dict[str, Any]) -> dict[str, Any]:
    command = _line(service.get("command", []))
    if service.get("entrypoint") in ([], [""]):
        return {"entrypoint": command}
    return {"entrypoint": _line(service.get("entrypoint", [])), "command": command}


def _line(command: list[str]) -> str | list[str]:
    """One text, unless that would need quotes within quotes."""
    return command if any("'" in word for word in command) else words.join(command)


def _earlier_services(draft: Draft, name: str) -> list[str]:
    project = draft.project
    ids = []
    for other, options in project.services[name].get("depends_on", {}).items():
        if other not in project.services:
            if syntax.is_true(options.get("required", "true")):
                project.refuse(
                    name, "depends_on", f"{other} is not an active service: check its name and profile"
                )
        elif options.get("condition") == "service_completed_successfully":
            text = f"{other} runs once, but a cluster keeps its services running"
            project.refuse(name, "depends_on", f"{text}. Remove it, and later put its command in 'migrate'")
        elif other not in draft.servers:
            ids.append(draft.ids[other])
    return ids


def _probe(project: Project, name: str) -> dict[str, Any]:
    check = project.services[name].get("healthcheck", {})
    test = check.get("test") or []
    kind, *command = ["CMD-SHELL", test] if isinstance(test, str) else syntax.texts(test) or [""]
    if kind == "NONE" or syntax.is_true(check.get("disable")):
        project.note(
            "left out", f"{name}: healthcheck. The check of its image applies, unless you set 'ready'"
        )
        return {}
    return {"ready": _line(["/bin/sh", "-c", *command] if kind == "CMD-SHELL" else command)}


def _resources(project: Project, name: str) -> dict[str, Any]:
    service = project.services[name]
    deploy = dict(service.get("deploy", {}))
    resources = syntax.mapping(deploy.pop("resources", None))
    limits = syntax.mapping(resources.pop("limits", None))
    keys = {
        ours: limits.pop(theirs)
        for theirs, ours in (("memory", "memory"), ("cpus", "cpu"))
        if theirs in limits
    }

    replicas = deploy.pop("replicas", service.get("scale", "1"))
    if replicas == "0":
        project.refuse(name, "deploy", "has no replica. Remove it, or give it a profile")
    if deploy.pop("mode", "") == "global" or replicas != "1":
        keys["copies"] = "all"
        project.note("replaced", f"{name}: its replicas by a copy on each node")
    for key in (*deploy, *resources, *limits):
        project.note("left out", f"{name}: {key} in deploy")
    return keys
