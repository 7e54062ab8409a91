"""A cluster file for the files of a Compose project."""

import posixpath
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, get_args

from ..clusterfile import read as cluster_file
from ..clusterfile.keys import SECRETS_FOLDER
from ..clusterfile.surroundings import Surroundings
from ..clusterfile.variables import escape
from ..errors import Problem, UsageError, shown
from ..files.yaml import dump
from ..services.file import with_plain_on
from . import mounts, names, servers, service, syntax
from .draft import Draft
from .project import Heading, Project, read

_TOP = ("services", "volumes", "networks", "secrets", "configs", "name", "version")
_NODES = """\
# The nodes run on this host.  For other machines, replace the next line by 'hosts' or 'ec2'.
outbound: true
"""


@dataclass(frozen=True)
class Conversion:
    """The new files, and what the user has to know.

    text       that of the cluster file
    secrets    the values for its `secrets-file`
    files      the texts of templates and of init scripts, by their absolute paths
    notes      sentences, by their heading
    """

    text: str
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    files: Mapping[str, str] = field(default_factory=dict, repr=False)
    notes: Mapping[str, Sequence[str]] = field(default_factory=dict)


def secrets_file(name: str) -> str:
    """Its path from the folder of the cluster file."""
    return f"{SECRETS_FOLDER}/{name}.env"


def convert(
    files: Sequence[tuple[str, str]], surroundings: Surroundings, name: str, folder: str
) -> Conversion:
    """The cluster of that name for the paths and texts of Compose files, as a file in `folder`.

    Raises UsageError with everything that cannot work, each with its line.
    """
    project = read(files, surroundings)
    _review_top(project, files[0][0])
    draft = Draft(project, name, folder, names.ids(project), servers.replace_all(project))
    for container in project.services:
        server = draft.servers.get(container)
        draft.entries[container] = (
            _server_entry(draft, server) if server else service.convert(draft, container)
        )
    _keep_passwords_out_of_commands(draft)
    _advise(draft)

    text = _text(draft)
    _check(draft, text)
    if project.problems:
        raise UsageError(dict.fromkeys(project.problems))
    notes = {
        heading: [note for kind, note in project.notes if kind == heading] for heading in get_args(Heading)
    }
    return Conversion(text, draft.secrets, draft.files, notes)


def _server_entry(draft: Draft, server: servers.Server) -> dict[str, Any]:
    if not server.script:
        return {server.kind: server.options}
    path = f"{draft.folder}/{server.id}-init.sql"
    draft.files[path] = server.script
    draft.project.note("replaced", f"{server.id}: its init scripts by {draft.path(path)}")
    return {server.kind: server.options | {"init": draft.path(path)}}


def _review_top(project: Project, path: str) -> None:
    for key in project.top:
        if key not in _TOP and not key.startswith("x-"):
            text = f"{shown(key)} is not supported. Convert the output of 'docker compose config' instead"
            project.problems.append(Problem(project.places[key,], "", text))
    if not project.services:
        project.problems.append(Problem(f"{path}:1", "", "it has no active service: check its profiles"))
    if len({tuple(sorted(entry.get("networks", ()))) for entry in project.services.values()}) > 1:
        project.note("left out", "the separation of networks. Every container reaches every service")


def _keep_passwords_out_of_commands(draft: Draft) -> None:
    """A password that is also the name of a program or of a user cannot be told from that."""
    project = draft.project
    passwords = set(draft.secrets.values())
    public = {"", *draft.ids, *map(names.program, project.services.values())}
    for server in draft.servers.values():
        passwords |= server.passwords
        public |= {*server.users, server.database}
    patterns = [rf"(^|[^\w-]|-p){re.escape(password)}(?![\w-])" for password in passwords - public]
    patterns.append(r"://[^\s/:]*:[^\s/$]+@")

    for name, entry in draft.entries.items():
        for key in ("command", "entrypoint", "ready"):
            if not re.search("|".join(patterns), " ".join(syntax.texts(entry.get(key)))):
                continue
            if key == "ready":
                del entry[key]
                project.note("left out", f"{name}: healthcheck, which has a password. Set 'ready' instead")
            else:
                text = f"its {key} has a password. Put that into a variable, and write sh -c '… $$VARIABLE'"
                project.refuse(name, key, text)


def _advise(draft: Draft) -> None:
    project = draft.project
    containers = {name: entry for name, entry in project.services.items() if name not in draft.servers}
    has_database = any(server.kind == "postgresql" for server in draft.servers.values())
    if draft.volumes and not (has_database or any(map(mounts.is_other_database, containers.values()))):
        text = "SQLite in a volume, if the application has that, on hosts without fencing. Prefer PostgreSQL"
        project.note("does not survive a machine", text)

    restarted = [name for name, entry in containers.items() if entry.get("restart", "no") != "no"]
    for name, entry in containers.items():
        if name not in restarted and (restarted or "restart" in entry):
            project.note(
                "to-do", f"{name} is started again whenever it ends. If it is to run once, remove it"
            )
    if any("domain" in entry for entry in draft.entries.values()):
        project.note("to-do", f"replace {draft.name}.example.org by your domain")
    else:
        project.note("to-do", "no service has an HTTP port. Give the application 'domain' and 'port'")
    if draft.secrets:
        project.note(
            "to-do", f"replace any example values in {secrets_file(draft.name)}: {', '.join(draft.secrets)}"
        )


def _text(draft: Draft) -> str:
    sections: dict[str, Any] = {
        "secrets-file": secrets_file(draft.name) if draft.secrets else "",
        "packages": sorted({package for server in draft.servers.values() for package in server.packages}),
        "volumes": {volume: {} for volume in draft.volumes.values()},
        "services": {draft.ids[name]: entry for name, entry in draft.entries.items()},
    }
    parts = [dump({"name": draft.name}) + _NODES]
    parts += [dump({key: escape(value)}) for key, value in sections.items() if value]
    return with_plain_on("\n".join(parts))


def _check(draft: Draft, text: str) -> None:
    """Refuse what the reader of cluster files would, at the line of its service in Compose."""
    project = draft.project
    surroundings = replace(
        project.surroundings,
        absolute=lambda path: posixpath.normpath(posixpath.join(draft.folder, path)),
        read=lambda path: draft.files.get(path) or project.surroundings.read(path),
    )
    refused = {problem.text.partition(":")[0] for problem in project.problems}
    by_id = {service_id: name for name, service_id in draft.ids.items()}
    try:
        cluster_file.read("the new file", text, surroundings)
    except UsageError as error:
        for problem in error.problems:
            subject, _, sentence = problem.text.partition(": ")
            if subject not in by_id:
                project.problems.append(problem)
            elif by_id[subject] not in refused:
                project.refuse(by_id[subject], "", sentence)
