"""Certificates from an ACME directory.  One node orders them, and the others fetch them there.

New nodes get the certificates that the other nodes or the home have, so nothing is ordered twice.
"""

import hashlib
from collections.abc import Mapping, Sequence
from contextlib import suppress

from ...core.proxy import acme
from ...core.proxy.acme import Client
from ...core.spec.node import Node
from ...core.spec.routes import names_of, routes_of
from ...effects import web_certificates
from ..releases import depot, secrets
from ..session import Session
from . import certificates


def client(session: Session, nodes: Sequence[Node]) -> Client:
    """The state of the client on the machines that respond."""
    return acme.combined(list(session.answers(nodes, acme.CLIENT).values()))


def wanted_checksum(session: Session, names: Sequence[str]) -> str:
    """The checksum of a client for those names; empty if none of them needs one."""
    ordered = certificates.to_order(session, names)
    return hashlib.sha256(_document(session, ordered)).hexdigest() if ordered else ""


def _document(session: Session, ordered: Sequence[str]) -> bytes:
    if not ordered:
        return acme.EMPTY
    spec = session.spec
    account = certificates.account(session)
    root = secrets.value(session, spec.acme_root) if spec.acme_root else ""
    return acme.document(spec, ordered, account, web_certificates.thumbprint(account), root or "")


def configure(session: Session, names: Sequence[str]) -> dict[str, bytes]:
    """Set up or remove the client, and order the missing certificates.  Returns all of them, like save().

    A name that gets none is a matter of problems().
    """
    ordered = certificates.to_order(session, names)
    if not (ordered or client(session, session.running()).installed):
        return {}

    title = "order the certificates" if ordered else "end the renewal of certificates"
    with session.report.step(title):
        nodes = depot.publish(session, acme.FILE, _document(session, ordered))
        session.remote.fan_out(nodes, title, lambda node: session.remote.sudo(node, acme.run_script()))
    return save(session, ordered)


def save_before_removal(session: Session) -> None:
    """Keep the latest certificates in the home, since their machines are about to go."""
    if session.spec.acme and not session.key_problem():
        save(session, names_of(routes_of(session.spec.services)))


def save(session: Session, names: Sequence[str]) -> dict[str, bytes]:
    """Save the latest certificate of each name that any node has.  Returns all of them, by their files."""
    if not names:
        return {}
    spec = session.spec
    nodes = [node for node in session.members() if node.running]
    answers = session.patient().answers(nodes, acme.CERTIFICATES)
    held = [certificate for answer in answers.values() for certificate in answer]

    latest = {}
    for name in names:
        file = acme.file_name(spec, name)
        stored = session.store.secret(file)
        pem = newest([stored or b"", *(content for other, content in held if other == file)])
        if pem:
            latest[file] = pem
        if pem and pem != stored:
            session.store.save_secret(file, pem)
    return latest


def newest(candidates: Sequence[bytes]) -> bytes:
    """The certificate that was issued last; empty if none is valid."""
    starts = {}
    for pem in candidates:
        with suppress(ValueError):
            starts[pem] = web_certificates.read(pem).start
    return max(starts, key=starts.__getitem__, default=b"")


def problems(reasons: Mapping[str, str]) -> list[str]:
    """Sentences for the problems of a client."""
    return [f"{name} gets no certificate: {reason}" for name, reason in reasons.items()]
