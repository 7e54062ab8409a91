"""Turn the services that a command names into its goal: read their sources and their secrets."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

from ...core import limits
from ...core.errors import Problem, UsageError, named
from ...core.releases import history, index
from ...core.releases.secrets import database_problems
from ...core.services import accounts, image_volumes, variables
from ...core.services.plan import Goal
from ...core.spec import family, guards, references, schedule
from ...core.spec.release import Content
from ...core.spec.service import Service, ip_of, needed_secrets, relocated
from ...core.spec.service_checks import is_url, variable_of
from ...effects import changes, keys, time_zones
from ...effects.files import git
from ...effects.files.text import whole
from ..releases import archives, configs, images, secrets, sources, staging
from ..releases.acquire import acquire
from ..session import Session


def read_goal(
    session: Session,
    services: Sequence[Service],
    *,
    renew_secrets: bool = False,
    keep_others: bool = True,
    awaited: Collection[tuple[str, str]] = (),
    filed: Mapping[str, str] | None = None,
) -> Goal:
    """Read the sources, files and secrets of valid services.  Raises UsageError with every problem.

    `renew_secrets`: variables of the environment also replace the secrets that the cluster has.
    `keep_others`: the saved services stay, so those that extend one of these follow it.
    `awaited`: the subjects and fields whose unknown secrets a restore is going to bring.
    `filed`: values for the secrets that the environment lacks.
    """
    without_user = [service.id for service in services if accounts.lacks_user(service)]
    services = accounts.assigned(session.spec, services, keep_others=keep_others)
    problems = accounts.problems(session.spec, services, without_user, keep_others=keep_others)
    problems += variables.problems(session.spec, services)
    unsaved: dict[str, str] = {}
    for service in services:
        problems += database_problems(service, session.spec.databases)
        problems += _zone_problems(session, service)
        unknown = _take_secrets(session, service, unsaved, filed or {}, renew=renew_secrets)
        if (service.id, "secrets") not in awaited:
            problems += unknown
        problems += _password_problems(session, service, unsaved)

    def once[T](part: str, service: Service, read: Callable[[Session, Service], T]) -> T:
        """An overtaken command deploys the files as they were at its start."""
        return session.turn.once((part, service), lambda: read(session, service))

    answers = images.ask_registries(session, services, unsaved)
    contents = {}
    complete = []
    for service in services:
        service = replace(relocated(service, whole), release="", config_versions=(), error_page_version="")
        with _collecting(problems, service):
            if service.image and not service.extends:
                contents[service.id] = once(
                    "image", service, partial(images.read, answers=answers, unsaved=unsaved)
                )
            elif service.source and not service.extends:
                contents[service.id] = once("source", service, _read_source)
            if service.id in contents:
                commit = once("commit", service, _read_commit)
                contents[service.id] = replace(contents[service.id], commit=commit)
        with _collecting(problems, service):
            if service.configs:
                service = once("configs", service, partial(configs.read, key=secrets.key(session)))
                problems += configs.reference_problems(session, service, [*session.spec.services, *services])
        with _collecting(problems, service):
            if service.error_page:
                service = configs.read_error_page(session, service, secrets.key(session))
        complete.append(service)
    if problems:
        raise UsageError(problems)

    released = _with_releases(session, complete, contents)
    if keep_others:
        released += family.following(session.spec.services, released)
    goal = Goal(services=released, contents=contents, secrets=unsaved, without_user=without_user)
    return with_secret_versions(session, goal)


@contextmanager
def _collecting(problems: list[Problem], service: Service) -> Iterator[None]:
    try:
        yield
    except UsageError as error:
        problems += [replace(problem, subject=problem.subject or service.id) for problem in error.problems]


def _with_releases(
    session: Session, services: Sequence[Service], contents: Mapping[str, Content]
) -> list[Service]:
    """The services with the ids of those contents, also the ones that extend another.  Raises UsageError."""
    released = []
    problems = []
    for service in services:
        content = contents.get(service.id)
        if content and content.image:
            service = replace(service, release=index.image_release_id(content.image))
            problems += image_volumes.problems(session.spec, service, content.image)
        elif content:
            service = replace(service, release=index.release_id(content.index, service))
        released.append(service)
    if problems:
        raise UsageError(problems)

    bases = {service.id: service for service in (*session.spec.services, *released)}
    for place, service in enumerate(released):
        if base := bases.get(service.extends):
            released[place] = replace(service, source=base.source, image=base.image, release=base.release)
    return released


def acquire_images(session: Session, goal: Goal) -> Goal:
    """Let a node pull or build the awaited images.  Returns the goal with them; no service changes."""
    contents = {}
    by_origin: dict[str, Content] = {}
    for service in goal.services:
        content = goal.contents.get(service.id)
        if content and content.image and content.is_awaited:
            origin = content.image.origin or service.image
            if origin not in by_origin:
                get = partial(acquire, session, service, content.image.origin, goal.secrets)
                by_origin[origin] = staging.aside(session, ("acquire", origin), get, [service])
            contents[service.id] = replace(by_origin[origin], commit=content.commit)
    services = _with_releases(session, goal.services, contents)
    return replace(goal, services=services, contents={**goal.contents, **contents})


def with_secret_versions(session: Session, goal: Goal) -> Goal:
    """The goal with the versions of its secrets, which also cover the present addresses of others."""
    addresses = {service.id: ip_of(service.address) for service in (*session.spec.services, *goal.services)}
    services = []
    for service in goal.services:
        in_configs = tuple(("", word) for word in configs.used(session, service, addresses))
        peers = {}
        for other in references.addressed(service.env_from + in_configs):
            peers[other] = addresses.get(service.prefix + other, addresses.get(other, ""))
        services.append(secrets.with_version(session, replace(service, peers=peers), goal.secrets))
    return replace(goal, services=services)


def _zone_problems(session: Session, service: Service) -> list[Problem]:
    """Check a new time zone.  The nodes know those of saved services, and their list may be newer."""
    if service.timezone in ("", *(saved.timezone for saved in session.spec.services)):
        return []
    known = time_zones.names()
    predicates = schedule.zone_problems(service.timezone, known) if known else []
    return [Problem(service.id, "timezone", f"{named('timezone')} {predicate}") for predicate in predicates]


def _take_secrets(
    session: Session, service: Service, unsaved: dict[str, str], filed: Mapping[str, str], *, renew: bool
) -> list[Problem]:
    """Add the secrets that the cluster lacks, from the environment.  Returns the problems of missing ones."""
    problems = []
    fields = {service.password: "password"} | dict.fromkeys(service.secrets, "secrets")
    for name in needed_secrets(service):
        stored = secrets.value(session, name)
        offered = keys.of_environment(name) or filed.get(name, "")
        command = f"fab secrets.set {session.spec.name} {name}"
        field = fields.get(name, "registry_login")
        if (stored is None or renew) and offered not in ("", stored):
            if predicate := limits.secret_problem(offered):
                problems.append(Problem(service.id, field, f"the variable {variable_of(name)} {predicate}"))
            else:
                unsaved[name] = offered
        elif stored is None:
            text = f"{named(field)} names {variable_of(name)}, which is unknown. Export that variable"
            problems.append(Problem(service.id, field, f"{text}, or: {command} --file=FILE"))
        elif offered and offered != stored:
            session.report.warn(
                f"the secret {name} keeps its value. To use the variable's value instead: {command}"
            )
    return problems


def _password_problems(session: Session, service: Service, unsaved: Mapping[str, str]) -> list[Problem]:
    if not service.password:
        return []
    value = unsaved.get(service.password) or secrets.value(session, service.password)
    if value and (predicate := guards.login_problem(value)):
        text = f"{named('password')}: the secret {variable_of(service.password)} {predicate}"
        return [Problem(service.id, "password", text)]
    return []


def _read_source(session: Session, service: Service) -> Content:
    """Pack the source of a service, unless its saved release stands in for a URL or a missing folder."""
    known = session.spec.service(service.id)
    deployed = history.content_of(session.spec, known) if known and known.source == service.source else None
    if deployed and is_stored(session, deployed):
        if is_url(service.source):
            return deployed
        if not Path(service.source).exists():
            session.fall_short(f"{service.source} does not exist, so {service.id} keeps its files")
            return deployed
    return sources.pack_source(session, service.source, service.id)


def _read_commit(session: Session, service: Service) -> str:
    """The commit of the folder with its source or its Dockerfile; empty for an archive."""
    folder = Path(service.source or service.image)
    return git.commit_of(folder) if folder.is_absolute() and folder.is_dir() and not changes.active() else ""


def is_stored(session: Session, content: Content) -> bool:
    """Whether the home has all archives of a release; in a dry run, also if it would download them."""
    if content.image:
        return images.is_kept(session, content)
    lacking = {sha256 for sha256, _ in content.archives if not session.store.archive(sha256)}
    return not lacking or (changes.active() and archives.locate(session, lacking).keys() == lacking)
