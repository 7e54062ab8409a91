"""The applications of a cluster, and the end of their change.  The phase of settings saves new owners."""

from dataclasses import replace
from functools import partial

from ..core.errors import NotFound, shown
from ..core.preview import Step
from ..core.spec.application import Application
from ..core.spec.cluster import ClusterSpec
from .phase import UNSTATED, Operation, Phase, edit
from .releases import secrets
from .session import Session


def find(spec: ClusterSpec, name: str) -> Application:
    """Raises NotFound."""
    application = spec.application(name)
    if application is None:
        known = ", ".join(other.name for other in spec.applications) or "none"
        raise NotFound(f"no application {shown(name)} in {spec.name!r} (known: {known})")
    return application


def removals(final: ClusterSpec | None) -> Phase[None]:
    """The phase for applications that have nothing left.  The earlier phases have removed their entries."""
    return UNSTATED if final is None else edit(partial(_plan, final=final))


def _plan(spec: ClusterSpec, final: ClusterSpec) -> list[Operation]:
    operations = []
    for application in spec.applications:
        if final.application(application.name) is None:
            action = "remove this application"
            if application.has_prefix:
                action += ", and delete its secrets"
            step = Step(application.name, action, effect="delete")
            operations.append(Operation([step], partial(_remove, application=application)))
    return operations


def _remove(session: Session, application: Application) -> None:
    for name in secrets.names(session):
        if application.has_prefix and name.startswith(application.secret_prefix):
            secrets.forget(session, name)
    others = tuple(other for other in session.spec.applications if other.name != application.name)
    session.save_spec(replace(session.spec, applications=others))


def release_claims(session: Session, final: ClusterSpec) -> None:
    """After all phases, let applications own only what their files have."""
    spec = replace(session.spec, applications=final.applications, shared_needs=final.shared_needs)
    if spec != session.spec:
        session.save_spec(spec)
