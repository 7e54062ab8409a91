"""The manifest: the releases and secrets that the nodes are to have.  node/releases/ reads it."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict

from ...node.shared.contract import RELEASES_DOCUMENT, SIRIKATA_ENTRY
from ...node.shared.releases.messages import Failure, Release
from ..spec.capabilities import may_run
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from ..spec.service import Service, release_owner
from ..templates import Script, script
from . import history

# Its name in the depots and on the Puppet master.
FILE = RELEASES_DOCUMENT
# The subject of a node's failure to install Sirikata.  Other subjects are releases.
SIRIKATA = SIRIKATA_ENTRY


def is_needed(spec: ClusterSpec) -> bool:
    """Whether the manifest of a cluster lists anything."""
    has_files = any(service.release or service.secrets_version for service in spec.services)
    return has_files or bool(spec.sirikata_url or spec.releases)


def render(
    spec: ClusterSpec, services: Sequence[Service], secrets: Mapping[str, Mapping[str, str]], key: str
) -> bytes:
    """The manifest for those services, which may include several versions of one.

    `secrets`: the variables in each file of secrets, by its name; `key`: that of their versions.
    """
    wanted = []
    for service in services:
        deployed = history.release_of(spec, service)
        if deployed is None:
            continue
        content = deployed.content
        builder = deployed.service if service.extends else service
        release: Release = {
            "service": builder.id,
            "id": service.release,
            "index": content.index,
            "archives": dict(content.archives),
            "bytes": content.bytes,
            "build": builder.build,
            "user": builder.user or "root",
            "nodes": [node_name(index) for index in spec.indexes if may_run(spec, service, index)],
        }
        # Only where needed, so that the manifest of an earlier version stays as it is.
        if service.extends:
            release["follower"] = service.id
        if builder.build_env:
            release["build_env"] = dict(builder.build_env)
        if content.image:
            release["is_image"] = True
        wanted.append(release)

    stored = history.stored(spec)
    # Unpacked layers take much space, so a rollback unpacks those that only its image has.
    unpacked = [
        release for release in stored if not (release.content.image and release.status in history.GOOD)
    ]
    kept = {subject(release.service) for release in unpacked}
    kept |= {subject(service) for service in services if service.image and service.release}
    document = {
        "releases": wanted,
        "kept_releases": sorted(kept),
        "kept_archives": sorted({sha256 for release in stored for sha256, _ in release.content.archives}),
        "secrets": secrets,
        # For cluster.adopt.
        "key": key,
        "history": [asdict(release) for release in spec.releases],
        "sirikata": {
            "url": spec.sirikata_url,
            "sha256": spec.sirikata_sha256,
            "previous": spec.sirikata_before_sha256,
        },
    }
    return json.dumps(document, sort_keys=True).encode()


def subject(service: Service) -> str:
    """The subject of a node's failure to stage a service's release."""
    return f"{release_owner(service)}/{service.release}"


def secrets_file(service: Service) -> str:
    """The name of the file with a service's secrets on the nodes."""
    return f"{service.id}.{service.secrets_version}"


def sync_script(*, prunes: bool) -> Script:
    """Stage what the published manifest lists, and prune the rest.  parse_failures() reads the output."""
    return program_script("releases.sync", "--delivered", *(() if prunes else ("--keep",)))


def prepare_script() -> Script:
    """Like sync_script(), but only stage the releases of the manifest on standard input."""
    return program_script("releases.sync", "--prepare")


def stop_jobs_command(services: Sequence[Service]) -> str:
    """End the builds and the migrations of those services, as far as they run on this node."""
    units = [f"sirikata-{job}-{service.id}.service" for service in services for job in ("build", "migrate")]
    return f"systemctl stop {' '.join(units)} || true"


def program_script(*command: str) -> Script:
    """Run a module of the nodes' package, with those options."""
    return script("sh/heartbeat.sh", "releases/run.sh", program=command)


def known_layers_script() -> Script:
    """Print the digests of the uncompressed layers that a node can reuse."""
    return program_script("images.reuse")


def migrate_script() -> Script:
    """Run the migration that standard input describes.  Prints its output."""
    return program_script("releases.migrate")


def stop_migration_command(service: Service) -> str:
    """End the migration of a service, if one runs on this node: node/releases/jobs.py."""
    return f"systemctl stop sirikata-migrate-{service.id}"


def parse_failures(out: str) -> dict[str, Failure]:
    """The failures of a node, by their subjects.  Raises ValueError if it has not reported any."""
    return {subject: Failure(**failure) for subject, failure in json.loads(out).items()}
