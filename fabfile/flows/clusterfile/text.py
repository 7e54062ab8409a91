"""Cluster files as text: read one, and export a cluster."""

import json
import os
from collections import Counter
from dataclasses import replace
from pathlib import Path

from ...core.clusterfile import drill, ownership, read, schema, write
from ...core.clusterfile.read import ClusterFile
from ...core.errors import ClusterError, UsageError
from ...core.services.change import halted
from ...core.spec.application import CLUSTER
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.service import Service
from ...core.spec.service_checks import AUTO
from ...effects.files import surroundings
from ...effects.files import text as files
from ...effects.store import log
from .. import applications
from ..facts import pacemaker
from ..session import Session
from . import apply

_LOCAL_NETWORKS = ("198.18.", "198.19.")


def load(path: str) -> ClusterFile:
    """The cluster of a file, with the variables of this process.  Raises UsageError with every problem.

    The paths of several files have commas between them.
    """
    if "," not in path or os.path.exists(files.expanded(path)):
        return _load(path)

    loaded = []
    problems = []
    for single in dict.fromkeys(path.split(",")):
        try:
            loaded.append(_load(single))
        except UsageError as error:
            problems += error.problems
    if problems:
        raise UsageError(problems)
    return ownership.together(loaded)


def _load(path: str) -> ClusterFile:
    file = read.read(path, files.read_text(path), surroundings.of_file(path))
    log.conceal(value for service in file.spec.services for _, value in service.env)
    return file


def drill_of(file: ClusterFile, suite: str) -> ClusterFile:
    return drill.of(file, suite)


def export(session: Session, app: str = "") -> str:
    """The file of a cluster, or of one application, with the services as Pacemaker has them.

    Paths are relative to this folder.  Raises NotFound for an unknown application.
    """
    spec = session.spec
    owner = applications.find(spec, app).name if app else CLUSTER
    subject = f"The application {app} of" if app else "The cluster"
    comments = [f"{subject} {spec.name}. To apply changes: fab up --file=FILE"]
    for other in () if app else spec.applications:
        comments.append(f"{other.name} has its own file: fab cluster.export {spec.name} --app={other.name}")
    nodes = [] if session.unused else [node for node in session.members() if node.running]
    if nodes:
        try:
            cib = pacemaker.cib(session, nodes)
        except ClusterError as error:
            session.report.warn(f"the file has the services as they were saved, since {error}")
        else:
            present = pacemaker.parsed(session, cib, session.members())
            services = {service.id: service for service in spec.services} | present
            spec = replace(spec, services=tuple(services.values()))
            stopped = sorted(service_id for service_id in halted(cib) if spec.owner(service_id) == owner)
            comments += [f"{service_id} was stopped; applying this file starts it." for service_id in stopped]
            comments += [f"Not part of this file: {text}" for text in apply.unmanaged(session)]
    if spec.provider == "local":
        spec = _with_auto_addresses(spec)
    return write.write(spec, _relative, comments, owner)


def _with_auto_addresses(spec: ClusterSpec) -> ClusterSpec:
    """The network of local machines changes when they are replaced.  `auto` keeps a present address."""
    owners: list[Service | Database] = [*spec.services, *spec.databases]
    counts = Counter(owner.address for owner in owners if owner.address.startswith(_LOCAL_NETWORKS))
    # Services that share an address would get one each.
    chosen = {address: AUTO for address, count in counts.items() if count == 1}
    services = [replace(owner, address=chosen.get(owner.address, owner.address)) for owner in spec.services]
    databases = [replace(owner, address=chosen.get(owner.address, owner.address)) for owner in spec.databases]
    return replace(spec, services=tuple(services), databases=tuple(databases))


def _relative(path: str) -> str:
    """A path below this folder as a relative one."""
    try:
        inner = Path(path).relative_to(Path.cwd())
    except ValueError:
        return path
    return f"./{inner}" if inner.parts else "."


def schema_text() -> str:
    return json.dumps(schema.schema(), indent=1) + "\n"
