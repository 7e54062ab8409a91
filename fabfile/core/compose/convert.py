"""A cluster file for the files of a Compose project."""

import posixpath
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
from ..spec.database import NO_PASSWORD
from . import (
    browsers,
    commands,
    disks,
    images,
    names,
    nesting,
    ports,
    proxies,
    reading,
    relations,
    roles,
    secrets,
    servers,
    service,
    sources,
)
from .draft import Draft
from .project import Heading, Project

_TOP = ("services", "volumes", "networks", "secrets", "configs", "name", "version")
_NODES = """\
# The nodes run on this host.  For other machines, replace the next line by 'hosts' or 'ec2'.
outbound: true
"""


@dataclass(frozen=True)
class Conversion:
    """The new files, and what the user has to know.

    text       that of the cluster file
    name       the cluster's, or the application's
    secrets    the values for its `secrets-file`
    files      the texts of further files, by their absolute paths
    notes      sentences, by their heading
    """

    text: str
    name: str
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    files: Mapping[str, str] = field(default_factory=dict, repr=False)
    notes: Mapping[str, Sequence[str]] = field(default_factory=dict)


def secrets_file(name: str) -> str:
    """Its path from the folder of the cluster file."""
    return f"{SECRETS_FOLDER}/{name}.env"


def convert(
    files: Sequence[tuple[str, str]], surroundings: Surroundings, name: str, folder: str, app: str = ""
) -> Conversion:
    """The cluster of that name for the paths and texts of Compose files, as a file in `folder`.

    Without a name, it is named after the project.  With `app`, the file is that of an application.
    Raises UsageError with everything that cannot work, each with its line.
    """
    project = reading.read(files, surroundings)
    _review_top(project, files[0][0])
    for caretaker in [other for other in project.services if roles.is_caretaker(project, other)]:
        project.note("left out", f"{caretaker}. The cluster looks after containers and certificates itself")
        if images.program(project, caretaker) == "certbot":
            _note_missing_certificates(project, caretaker)
        proxies.remove(project, caretaker)
    routes = proxies.take_routes(project)

    name = name or names.cluster(project)
    draft = Draft(project, name, app, folder, names.ids(project), servers.replace_all(project))
    draft.clients = {server: relations.clients(draft, server) for server in draft.servers}
    draft.passwords = secrets.passwords(draft)
    draft.private = secrets.private_values(draft)
    nesting.share_inner_folders(draft)
    disks.choose(draft)
    main = ports.main_service(draft, routes)
    for container in project.services:
        if container in draft.servers:
            draft.entries[container] = _server_entry(draft, container)
        else:
            own_ports = ports.convert(draft, container, routes, main)
            draft.entries[container] = service.convert(draft, container, own_ports)
            commands.remove_passwords(draft, container)
    for container in draft.containers:
        browsers.advise(draft, container)
    _advise(draft)

    text = _text(draft)
    _check(draft, text)
    if project.problems:
        raise UsageError(dict.fromkeys(project.problems))
    notes = {
        heading: [note for kind, note in project.notes if kind == heading] for heading in get_args(Heading)
    }
    return Conversion(text, draft.name, draft.secrets, draft.files, notes)


def _note_missing_certificates(project: Project, certbot: str) -> None:
    for mount in project.services[certbot].get("volumes", {}).values():
        if mount.target.startswith("/etc/letsencrypt"):
            for name, theirs in sources.sharers(project, certbot, mount).items():
                text = f"{name}: nothing puts certificates into {theirs.target} any more"
                project.note(
                    "to-do", f"{text}. Let it serve plain HTTP, or give it a self-signed certificate"
                )


def _server_entry(draft: Draft, name: str) -> dict[str, Any]:
    server = draft.servers[name]
    options = dict(server.options)
    if draft.app:
        options.pop("port", None)  # the cluster chooses a free one
    if server.logins:
        options["container-logins"] = {user: _login_secret(draft, name, user) for user in server.logins}
    if server.script:
        is_secret = draft.private.occur_in(server.script)
        options["init"] = draft.add_file(f"{server.id}-init.sql", server.script, is_secret=is_secret)
        draft.project.note("replaced", f"{name}: its init scripts by {options['init']}")
    return {server.kind: options}


def _login_secret(draft: Draft, name: str, user: str) -> str:
    logins = draft.servers[name].logins
    password = logins[user]
    if password is None:
        return NO_PASSWORD
    variable = "POSTGRES_PASSWORD" if user == next(iter(logins)) else f"{user}.password"
    if not password:
        draft.project.note("to-do", f"{name} has no password for {user}. Export it as {variable} for fab up")
        return variable
    return draft.add_secret(name, variable, password)


def _review_top(project: Project, path: str) -> None:
    for key in project.top:
        if key not in _TOP and not key.startswith("x-"):
            text = f"{shown(key)} is not supported. Check its spelling, or remove it"
            project.problems.append(Problem(project.places[key,], "", text))
    if not project.services:
        project.problems.append(Problem(f"{path}:1", "", "it has no active service: check its profiles"))


def _advise(draft: Draft) -> None:
    project = draft.project
    lasting = [name for name in draft.containers if "run-once" not in draft.entries[name]]
    restarted = {name for name in lasting if roles.is_restarted(project, name)}
    for name in lasting:
        is_exception = restarted or "restart" in project.services[name]
        if name not in restarted and is_exception and not project.services[name].get("ports"):
            text = f"{name} is started again whenever it ends. If it is to run once, add 'run-once: true'"
            project.note("to-do", text)

    if any(server.kind == "postgresql" for server in draft.servers.values()):
        for name in draft.containers:
            servers.note_older_client(project, name)

    domains = str([entry["domain"] for entry in draft.entries.values() if "domain" in entry])
    if f"{draft.name}.example.org" in domains:
        project.note("to-do", f"replace {draft.name}.example.org by your domain")
    elif not any("domain" in entry for entry in draft.entries.values()):
        project.note("to-do", "no service is public. Give the application 'domain' and 'port'")
    if draft.secrets:
        project.note(
            "to-do", f"replace any example values in {secrets_file(draft.name)}: {', '.join(draft.secrets)}"
        )


def _text(draft: Draft) -> str:
    sections: dict[str, Any] = {
        "secrets-file": secrets_file(draft.name) if draft.secrets else "",
        "packages": sorted({package for server in draft.servers.values() for package in server.packages}),
        "volumes": {volume: disks.options(draft, source) for source, volume in draft.volumes.items()},
        "services": {draft.ids[name]: entry for name, entry in draft.entries.items()},
    }
    parts = [dump({"name": draft.cluster}) + (dump({"app": draft.app}) if draft.app else _NODES)]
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
    by_id = {draft.prefix + service_id: name for name, service_id in draft.ids.items()}
    try:
        cluster_file.read("the new file", text, surroundings)
    except UsageError as error:
        for problem in error.problems:
            subject, _, sentence = problem.text.partition(": ")
            if subject not in by_id:
                project.problems.append(problem)
            elif by_id[subject] not in refused:
                project.refuse(by_id[subject], "", sentence)
