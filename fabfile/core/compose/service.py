"""One container of Compose as a service.  Each of its keys is converted, noted or refused."""

import posixpath
import re
from collections.abc import Mapping
from typing import Any

from ...node.shared import words
from ..errors import shown
from ..spec import placeholders
from . import confinement, disks, images, mounts, names, relations, roles, secrets, settings, sources, syntax
from .draft import Draft
from .project import Project

# Seconds.  Many images migrate their database or copy their files at their first start.
_START_TIMEOUT = 300
_DOCKER_STOP_TIMEOUT = 10
_NODES = 3  # of the cluster that the file describes
_NO_LIMIT = re.compile(r"0(\.0+)?[bkmg]{0,2}", re.IGNORECASE)
_RENAMED = {
    "working_dir": "cwd",
    "stop_signal": "stop-signal",
    "stop_grace_period": "stop-timeout",
    "mem_limit": "memory",
    "cpus": "cpu",
}
# These ask for what a cluster does anyway, or are converted below.
_KNOWN = ("restart", "expose", "pull_policy", "scale", "shm_size", "read_only")
_LEFT_OUT = (
    *("annotations", "attach", "blkio_config", "cpu_count", "cpu_percent", "cpu_period"),
    *("cpu_quota", "cpu_shares", "cpuset", "develop", "dns", "dns_opt", "dns_search", "domainname"),
    *("extra_hosts", "group_add", "init", "logging", "mac_address", "mem_reservation"),
    *("mem_swappiness", "memswap_limit", "oom_kill_disable", "oom_score_adj", "pids_limit", "platform"),
    *("stdin_open", "sysctls", "tty", "ulimits"),
)
_OF_THE_HOST = ("privileged", "devices", "gpus", "ipc", "network_mode", "pid", "runtime", "uts")
_LEFT_OUT_OF_BUILDS = ("cache_from", "cache_to", "labels", "network", "no_cache", "platforms", "pull", "tags")


def convert(draft: Draft, name: str, ports: Mapping[str, Any]) -> dict[str, Any]:
    """The entry of a service that has those keys for its ports, without empty keys."""
    project = draft.project
    service = project.services[name]
    _review_keys(project, name)

    entry = _image(draft, name) | _commands(service)
    entry["user"] = service.get("user", "").strip(":")
    entry |= {ours: service[theirs] for theirs, ours in _RENAMED.items() if theirs in service}
    entry |= ports
    entry |= mounts.convert(draft, name)
    mounted = {path: draft.path(file) for path, file in entry["configs"].items()}
    entry |= settings.convert(draft, name)
    entry["configs"] |= mounted
    entry |= relations.convert(draft, name)
    entry |= confinement.convert(draft, name)
    for key, convert_key in (("healthcheck", _probe), ("deploy", _resources)):
        try:
            entry |= convert_key(draft, name)
        except ValueError as error:
            project.refuse(name, key, f"a part of {key} {error}")
    for limit in ("memory", "cpu"):
        if _NO_LIMIT.fullmatch(str(entry.get(limit))):
            del entry[limit]
    if "shm_size" in service:
        entry["scratch"].append("/dev/shm")
    if relations.runs_once(draft, name):
        entry |= _run_once(project, name)
    entry |= _fitting_copies(project, name, entry)
    entry |= _docker_defaults(draft, name, entry)
    return {key: value for key, value in entry.items() if value not in ("", [], {})}


def _run_once(project: Project, name: str) -> dict[str, Any]:
    if not roles.is_awaited_to_complete(project, name):
        project.note("to-do", f"{name} seems to run once. If it has to keep running, remove its 'run-once'")
    return {"run-once": True, **dict.fromkeys(("ready", "copies", "domain", "port", "tls", "publish"), "")}


def _fitting_copies(project: Project, name: str, entry: Mapping[str, Any]) -> dict[str, Any]:
    """Its replicas as a number.  A node runs only one copy of a service with a port."""
    replicas = entry.get("copies", "")
    if not replicas.isdecimal():
        return {}
    if int(replicas) > _NODES and any(entry.get(key) for key in ("port", "publish", "expose")):
        project.note(
            "replaced", f"{name}: its {replicas} replicas by a copy on each node, since it has a port"
        )
        return {"copies": "all"}
    return {"copies": int(replicas)}


def _docker_defaults(draft: Draft, name: str, entry: Mapping[str, Any]) -> dict[str, Any]:
    """The keys without which a container would find something else than under Docker."""
    service = draft.project.services[name]
    texts = [text for key in ("command", "entrypoint", "ready") for text in syntax.texts(entry.get(key))]
    return {
        "literal": True if placeholders.used("\n".join(texts)) else "",
        "hostname": service.get("hostname") or ("" if entry.get("copies") else draft.ids[name]),
        "start-timeout": _START_TIMEOUT,
        "stop-timeout": entry.get("stop-timeout", _DOCKER_STOP_TIMEOUT),
    }


def _review_keys(project: Project, name: str) -> None:
    service = project.services[name]
    left_out = []
    for key, value in service.items():
        is_default = value in ("", "false", "bridge", "private", "shareable", [])
        if key in _OF_THE_HOST:
            if not is_default:
                project.refuse(name, key, f"{key} cannot work here: {_remedy(key, str(value))}")
        elif key in _LEFT_OUT:
            if not is_default:
                left_out.append(key)
        elif key not in (*syntax.FORMS, *_RENAMED, *_KNOWN) and not key.startswith("x-"):
            project.refuse(name, key, f"{shown(key)} is not supported. Check its spelling, or remove it")

    if any(not label.startswith("traefik.") for label in service.get("labels", ())):
        left_out.append("labels")
    if left_out:
        project.note("left out", f"{name}: {', '.join(left_out)}")
    if "extra_hosts" in left_out:
        project.note("to-do", f"{name}: its extra_hosts are left out. {_hosts_remedy(project, name)}")


def _hosts_remedy(project: Project, name: str) -> str:
    stated = project.services[name]["extra_hosts"]
    lines = [f"{host}={address}" for host, address in stated.items()] if isinstance(stated, dict) else stated
    for host in names.host_names(project, name):
        if re.search(rf"(?<![\w.-]){re.escape(host)}[:=](127\.0\.0\.1|\[?::1)", str(lines)):
            return (
                f"{host} leads to the container's own address, not to its loopback. Write localhost where it"
                " connects to itself while it listens only there, as in the scripts of its first start"
            )
    return "Write their addresses where it uses them"


def _remedy(key: str, value: str) -> str:
    if key == "network_mode" and value == "none":
        return "give it a network of its own with 'internal: true' instead"
    if key == "network_mode" and value.startswith(("service:", "container:")):
        return (
            "each container has its own network. Remove this key, and let it reach the other one by its name"
            " instead of localhost"
        )
    return confinement.NO_ACCESS


def _image(draft: Draft, name: str) -> dict[str, Any]:
    project = draft.project
    service = project.services[name]
    build = images.build_of(project, name)
    if code := sources.served_code(project, name):
        return _image_with_code(draft, name, code)
    if build is None:
        if not service.get("image"):
            project.refuse(name, "image", "has no image: add 'image' or 'build'")
        elif "build" in service:
            folder = draft.path(service["build"].get("context", "."))
            text = (
                f"{name}: build, since it pulls {service['image']}. To build it: 'image: {{build: {folder}}}'"
            )
            project.note("left out", text)
        return {"image": service.get("image", "")}

    others = build.keys() - {"context", "dockerfile", "args", "target"}
    if idle := sorted(others.intersection(_LEFT_OUT_OF_BUILDS)):
        project.note("left out", f"{name}: {', '.join(idle)} in build")
    refused = sorted(others.difference(_LEFT_OUT_OF_BUILDS))
    if refused or "://" in build["context"]:
        text = f"a build on the nodes cannot have {', '.join(refused) or 'a URL'}"
        project.refuse(name, "build", f"{text}. Remove that, or build the image elsewhere and name it")
    return {
        "image": {"build": draft.path(build["context"])},
        "dockerfile": "" if build["dockerfile"] == "Dockerfile" else build["dockerfile"],
        "build-target": build.get("target", ""),
        "build-env": _build_arguments(draft, name, project.resolved(build.get("args", {}))),
    }


def _image_with_code(draft: Draft, name: str, code: syntax.Mount) -> dict[str, Any]:
    """In a volume, the code would stay as it is, while the other service gets new releases."""
    project = draft.project
    dockerfile = f"{draft.ids[name]}.Dockerfile"
    path = posixpath.join(sources.identity(project, name, code), dockerfile)
    draft.files[path] = f"FROM {project.services[name]['image']}\nCOPY . {code.target}\n"
    project.note("replaced", f"{name}: {code.source} by a copy in its image, which {dockerfile} builds")
    return {"image": {"build": draft.path(code.source)}, "dockerfile": dockerfile}


def _build_arguments(draft: Draft, name: str, given: Mapping[str, str]) -> dict[str, str]:
    """No build reaches a service, so a URL of one needs no password, unless the image keeps it."""
    project = draft.project
    arguments = {}
    for argument, value in given.items():
        if not images.keeps_argument(project, name, argument):
            value = secrets.without_password(value, project.services)
        if value != given[argument]:
            project.note("left out", f"{name}: the password in the build argument {argument}")
        if secrets.is_secret(argument, value) or draft.passwords.occur_in(value):
            text = f"{argument} would be readable in the cluster file. Build the image elsewhere and name it"
            project.refuse(name, "build", text)
        arguments[argument] = value
    return arguments


def _commands(service: dict[str, Any]) -> dict[str, Any]:
    command = _line(service.get("command", []))
    if service.get("entrypoint") in ([], [""]):
        return {"entrypoint": command}
    return {"entrypoint": _line(service.get("entrypoint", [])), "command": command}


def _line(command: list[str]) -> str | list[str]:
    """One text, unless that would need quotes within quotes."""
    return command if any("'" in word for word in command) else words.join(command)


def _probe(draft: Draft, name: str) -> dict[str, Any]:
    project = draft.project
    check = project.services[name].get("healthcheck", {})
    test = check.get("test") or []
    kind, *command = ["CMD-SHELL", test] if isinstance(test, str) else syntax.texts(test) or [""]
    if kind == "NONE" or syntax.is_true(check.get("disable")):
        project.note(
            "left out", f"{name}: healthcheck. The check of its image applies, unless you set 'ready'"
        )
        return {}
    return {"ready": _line(["/bin/sh", "-c", *command] if kind == "CMD-SHELL" else command)}


def _resources(draft: Draft, name: str) -> dict[str, Any]:
    project = draft.project
    service = project.services[name]
    deploy = dict(service.get("deploy", {}))
    deploy.pop("restart_policy", None)  # roles.py reads it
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
    is_global = deploy.pop("mode", "") == "global"
    has_replicas = is_global or replicas not in ("0", "1")
    if has_replicas and disks.has_disk(draft, name):
        project.note("left out", f"{name}: its replicas, since its disk is on one node at a time")
    elif has_replicas:
        keys["copies"] = "all" if is_global else replicas
    for key in (*deploy, *resources, *limits):
        project.note("left out", f"{name}: {key} in deploy")
    return keys
