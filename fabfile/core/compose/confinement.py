"""What Compose kept from a container: other networks, capabilities, and writes to its image."""

import re
from typing import Any

from ...node.shared.contract import ALL_CAPABILITIES, CAPABILITIES
from ..spec.streams import NOTHING
from . import relations, syntax
from .draft import Draft
from .project import Project

# Programs ask for these to run faster, and do without them.
_TUNING_CAPABILITIES = {"IPC_LOCK", "SYS_NICE", "SYS_RESOURCE", "MKNOD"}
NO_ACCESS = "containers get no access to their node. Remove this key, or the service"


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The keys of a service."""
    project = draft.project
    switches = {
        "internal": is_internal(project, name),
        "read-only": syntax.is_true(project.services[name].get("read_only")),
        "no-new-privileges": _forbids_new_privileges(project, name),
    }
    keys: dict[str, Any] = {key: True for key, is_on in switches.items() if is_on}
    return {"reaches": _reached(draft, name)} | keys | _capabilities(project, name)


def is_internal(project: Project, name: str) -> bool:
    """Whether none of its networks leads to its host.  Docker then publishes none of its ports, either."""
    networks = project.services[name].get("networks") or ["default"]
    return all(syntax.is_true(project.declaration("networks", key).get("internal")) for key in networks)


def _reached(draft: Draft, name: str) -> list[str]:
    """The ids of the services with which it shares a network; empty if that is true of all."""
    members = relations.members(draft.project, relations.networks_of(draft.project, name))
    # The file of an application may be allowed to use the services of other files.
    is_cut_off = bool(draft.app) and is_internal(draft.project, name)
    if len(members) == len(draft.project.services) and not is_cut_off:
        return []
    return [draft.ids[other] for other in members if other != name] or [NOTHING]


def _forbids_new_privileges(project: Project, name: str) -> bool:
    """Notes its other `security_opt`, which name profiles and labels of its former host."""
    is_forbidden = False
    for option in project.services[name].get("security_opt", ()):
        key, *value = re.split("[:=]", option, maxsplit=1)
        if key == "no-new-privileges":
            is_forbidden = not value or value[0].lower() in ("true", "t", "1")
        else:
            project.note("left out", f"{name}: {option} in security_opt")
    return is_forbidden


def _capabilities(project: Project, name: str) -> dict[str, list[str]]:
    service = project.services[name]
    added = {word.upper().removeprefix("CAP_") for word in service.get("cap_add", ())}
    dropped = {word.upper().removeprefix("CAP_") for word in service.get("cap_drop", ())}

    lacking = added.difference(CAPABILITIES)
    if lacking - _TUNING_CAPABILITIES:
        project.refuse(name, "cap_add", f"cap_add cannot work here: {NO_ACCESS}")
    elif lacking:
        project.note("left out", f"{name}: {', '.join(sorted(lacking))} in cap_add")

    if ALL_CAPABILITIES in dropped:
        return {"cap-drop": [ALL_CAPABILITIES], "cap-add": sorted(added - lacking)}
    return {"cap-drop": sorted(dropped.intersection(CAPABILITIES) - added)}
