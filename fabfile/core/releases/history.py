"""The history of a service's releases: which one is current, which to return to, and which to keep."""

from collections.abc import Collection
from dataclasses import replace

from ..spec.cluster import ClusterSpec
from ..spec.release import Content, Release, Status
from ..spec.service import Service, release_owner
from ..spec.service_options import FIELDS

# The releases of a service that are kept besides its current one, for rollbacks.
KEPT = 4
# Releases that ran well, and can be returned to.
GOOD: tuple[Status, ...] = ("superseded", "rolled back")
# The fields that say what runs and how.  The others say where, and stay when a service changes its release.
SETTINGS = tuple(
    name
    for name, field in FIELDS.items()
    if (field.parameter or field.meta)
    and name not in ("address", "data", "domains", "redirect_from", "sticky")
    and name not in ("max_wait", "works_without_database")
    and name not in ("password", "allow_from", "rate_limit", "error_page", "error_page_version")
)


def with_settings(service: Service, other: Service) -> Service:
    """The service in its place, with the release and the settings of another version of it."""
    return replace(service, **{name: getattr(other, name) for name in SETTINGS})


def _has_settings(service: Service | None, release: Release) -> bool:
    if service is None:
        return False
    # Secrets change without a deployment.
    settings = replace(release.service, secrets_version=service.secrets_version, peers=service.peers)
    return with_settings(service, settings) == service


def of(spec: ClusterSpec, service_id: str) -> list[Release]:
    """The releases of a service, oldest first."""
    return [release for release in spec.releases if release.service.id == service_id]


def with_status(spec: ClusterSpec, service_id: str, status: Status) -> Release | None:
    """The latest release of a service with that status."""
    return next((release for release in reversed(of(spec, service_id)) if release.status == status), None)


def previous(spec: ClusterSpec, service_id: str) -> Release | None:
    """The release for a rollback: the latest good one that the user has not left by a rollback."""
    return with_status(spec, service_id, "superseded")


def before_last_deployment(spec: ClusterSpec, ids: Collection[str]) -> list[Release]:
    """The previous releases of those services that were deployed last, by one command."""
    current = [
        release for release in spec.releases if release.service.id in ids and release.status == "current"
    ]
    last = max((release.time for release in current), default="")
    earlier = [previous(spec, release.service.id) for release in current if release.time == last]
    return [release for release in earlier if release]


def release_of(spec: ClusterSpec, service: Service) -> Release | None:
    """The release that a service runs from; None if it has none, or if another computer has deployed it."""
    for release in reversed(stored(spec)):
        if (release.service.id, release.service.release) == (release_owner(service), service.release):
            return release
    return None


def content_of(spec: ClusterSpec, service: Service) -> Content | None:
    """The files of that release."""
    release = release_of(spec, service)
    return release.content if release else None


def stored(spec: ClusterSpec) -> list[Release]:
    """The releases whose files are kept.  Of the others, only the record is."""
    return [release for release in spec.releases if release.status in ("pending", "current", *GOOD)]


def without_deployments(spec: ClusterSpec, applications: Collection[str]) -> ClusterSpec:
    """The specification without the pending releases of those applications."""
    releases = [
        release
        for release in spec.releases
        if release.status != "pending" or spec.owner(release.service.id) not in applications
    ]
    return replace(spec, releases=tuple(releases))


def being_deployed(spec: ClusterSpec, applications: Collection[str]) -> list[Service]:
    """The services in the pending releases of those applications."""
    services = []
    for release in spec.releases:
        if release.status == "pending" and spec.owner(release.service.id) in applications:
            services += [release.service, *release.followers]
    return services


def begin(
    spec: ClusterSpec,
    service: Service,
    content: Content,
    time: str,
    followers: tuple[Service, ...] = (),
    operator: str = "",
) -> ClusterSpec:
    """Record a deployment as pending.  If the same one was interrupted, it is resumed."""
    pending = with_status(spec, service.id, "pending")
    if pending and _has_settings(service, pending):
        return spec
    if pending:
        spec = _update(spec, pending, status="interrupted")
    number = max((release.number for release in of(spec, service.id)), default=0) + 1
    release = Release(
        number=number,
        time=time,
        status="pending",
        service=service,
        content=content,
        followers=followers,
        operator=operator,
    )
    return replace(spec, releases=(*spec.releases, release))


def settle(spec: ClusterSpec, ids: Collection[str], otherwise: Status) -> ClusterSpec:
    """End the pending deployments of those services, and prune the history.

    A release that the specification now names becomes current; any other gets the status `otherwise`.
    """
    for service_id in ids:
        service = spec.service(service_id)
        pending = with_status(spec, service_id, "pending")
        if pending and _has_settings(service, pending):
            spec = activate(spec, pending, former="superseded")
        elif pending:
            spec = _update(spec, pending, status=otherwise)
        spec = _prune(spec, service_id)
    return spec


def activate(spec: ClusterSpec, release: Release, *, former: Status) -> ClusterSpec:
    """Make a release the current one; the former one gets that status, unless it never ran."""
    current = with_status(spec, release.service.id, "current")
    if current:
        spec = _update(spec, current, status=former if current.proven else "failed")
    # A rollback leaves those in between, too.
    for later in of(spec, release.service.id):
        if later.number > release.number and later.status == "superseded":
            spec = _update(spec, later, status=former)
    return _update(spec, release, status="current")


def prove(spec: ClusterSpec, ids: Collection[str]) -> ClusterSpec:
    """Record that those services run with their current releases."""
    for service_id in ids:
        if current := with_status(spec, service_id, "current"):
            spec = _update(spec, current, proven=True)
    return spec


def mark_live(spec: ClusterSpec, before: ClusterSpec, time: str, operator: str) -> ClusterSpec:
    """Record when and by whom the releases went live that run now, and did not run `before`."""

    def running(version: ClusterSpec) -> set[tuple[str, int]]:
        current = [release for release in version.releases if release.status == "current" and release.proven]
        return {(release.service.id, release.number) for release in current}

    new = running(spec) - running(before)
    releases = [
        replace(release, live=time, operator=operator)
        if (release.service.id, release.number) in new
        else release
        for release in spec.releases
    ]
    return replace(spec, releases=tuple(releases))


def unsettled(spec: ClusterSpec) -> list[str]:
    """The ids of services with an unfinished deployment, or with releases that have outlived their source."""
    sourced = {service.id for service in spec.services if service.release}
    ids = [
        release.service.id
        for release in spec.releases
        if release.status == "pending" or release.service.id not in sourced
    ]
    return list(dict.fromkeys(ids))


def _prune(spec: ClusterSpec, service_id: str) -> ClusterSpec:
    """Keep the current release, the latest good ones, and the records of as many bad ones."""
    service = spec.service(service_id)
    releases = of(spec, service_id)
    if service is None or not service.release:
        kept = []
    else:
        kept = [release for release in releases if release.status == "current"]
        kept += [release for release in releases if release.status in GOOD][-KEPT:]
        kept += [release for release in releases if release.status in ("failed", "interrupted")][-KEPT:]
        kept += [release for release in releases if release.status == "superseded"][-1:]
    rest = [release for release in spec.releases if release in kept or release not in releases]
    return replace(spec, releases=tuple(rest))


def _update(
    spec: ClusterSpec, release: Release, *, status: Status | None = None, proven: bool = False
) -> ClusterSpec:
    changed = replace(release, status=status or release.status, proven=proven or release.proven)
    return replace(spec, releases=tuple(changed if other == release else other for other in spec.releases))
