"""The phase of releases: every node has the releases and secrets of its services, and Sirikata."""

import hashlib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet.master import published_checksum
from ...core.releases import history, manifest
from ...core.services import requirements
from ...core.spec.capabilities import may_run
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import MASTER_NAME, Node
from ..phase import Operation, Phase
from ..puppet import host
from ..session import Session
from . import archives, secrets, staging


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The state of releases and secrets.

    published  whether the master has the present manifest, or is down
    lacking    what each node has not staged
    unknown    the ids of the services whose release or secrets are missing in the cluster's folder
    """

    published: bool = True
    lacking: Mapping[str, Collection[str]] = field(default_factory=dict)
    unknown: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if not manifest.is_needed(session.spec):
        return []
    if node.role == "node":
        return [_unstaged_question(session, node)]
    return [published_checksum(session.spec, manifest.FILE)]


def _unstaged_question(session: Session, node: Node) -> Question[frozenset[str]]:
    spec = session.spec
    needs = [f"sirikata {spec.sirikata_sha256}"] if spec.sirikata_url else []
    for service in spec.services:
        if may_run(spec, service, node.index):
            # The phase of services stages the version that replaces a stale one.
            is_stale = secrets.is_stale(session, service)
            needs += requirements.staged(replace(service, secrets_version="") if is_stale else service)
    return requirements.lacking(needs)


def gather(session: Session) -> Facts:
    spec = session.spec
    if not manifest.is_needed(spec):
        return Facts()

    unknown = []
    for service in spec.services:
        lacks_release = service.release and history.content_of(spec, service) is None
        if lacks_release or secrets.variables(session, service) is None:
            unknown.append(service.id)
    answers = session.ask(session.running(), lambda node: _unstaged_question(session, node))
    checksum = hashlib.sha256(staging.render_manifest(session)).hexdigest()
    return Facts(
        published=host.is_down(session)
        or bool(session.turn.others)  # their manifest also lists their pending releases
        or host.ask(session, published_checksum(spec, manifest.FILE)) == checksum,
        lacking={
            name: sorted(needs) for name, needs in answers.items() if not isinstance(needs, ClusterError)
        },
        unknown=unknown,
    )


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    steps = []
    if not facts.published:
        steps.append(Step(spec.puppet_master or MASTER_NAME, "get the list of releases and secrets"))
    for name, needs in facts.lacking.items():
        steps += [Step(name, f"stage the {need}") for need in needs]
    return [Operation(steps, _stage_saved_releases)]


def warnings(spec: ClusterSpec, facts: Facts) -> list[str]:
    return [
        f"the release or a secret of {service_id} is missing on this computer, so new nodes cannot run it."
        f" To provide them: fab secrets.set {spec.name} SECRET, or fab service.deploy {spec.name}"
        f" {service_id} SOURCE"
        for service_id in facts.unknown
    ]


def _stage_saved_releases(session: Session) -> None:
    subjects = [manifest.SIRIKATA, *map(manifest.subject, session.spec.services)]
    try:
        staging.stage_releases(session, "releases and secrets", subjects)
    except ClusterError as error:
        # Other services need not wait for this one.  The step remains, so `up` fails in the end.
        session.report.warn(str(error))
        return
    archives.prune(session)


def stage_before_joining(session: Session) -> list[str]:
    """Stage what the specification names.  The phase reports failures later."""
    names = [name for name, needs in gather(session).lacking.items() if needs]
    if not names:
        return []
    staging.stage_releases(session, "releases and secrets", subjects=())
    return [f"staged releases and secrets on {name}" for name in names]


PHASE = Phase(questions=questions, gather=gather, plan=plan, warnings=warnings)
