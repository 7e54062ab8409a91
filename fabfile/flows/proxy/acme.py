"""Certificates from an ACME directory.  The Puppet master orders them, and the nodes fetch them there.

A new master gets those that the nodes or the home have, so nothing is ordered twice.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress

from ...core.errors import ClusterError
from ...core.files.contents import Files, packed
from ...core.proxy import acme
from ...core.proxy.acme import Client
from ...core.spec.routes import names_of, routes_of
from ...effects import web_certificates
from ..puppet import host
from ..releases import secrets
from ..session import Session
from . import certificates


def client(session: Session) -> Client:
    """The state of the client.  Raises ClusterError if the master does not respond."""
    return host.ask(session, acme.client(session.spec))


def wanted_checksum(session: Session, names: Sequence[str]) -> str:
    """That of a client for those names; empty if none of them needs one."""
    ordered = certificates.to_order(session, names)
    return acme.checksum(_files(session, ordered)) if ordered else ""


def _files(session: Session, ordered: Sequence[str]) -> Files:
    spec = session.spec
    account = certificates.account(session)
    root = secrets.value(session, spec.acme_root) if spec.acme_root else ""
    return acme.files(spec, ordered, account, web_certificates.thumbprint(account), root or "")


def configure(session: Session, names: Sequence[str]) -> bool:
    """Set up or remove the client, and order the missing certificates.  Returns whether there is a client.

    A name that gets none is a matter of problems().
    """
    spec = session.spec
    master = host.find(session)
    ordered = certificates.to_order(session, names)
    present = client(session)
    if not ordered:
        if present.installed:
            master.sudo(acme.remove_script(spec))
        return False

    files = _files(session, ordered)
    with session.report.step("order the certificates"):
        if present.checksum != acme.checksum(files):
            known = {f"files/{name}": (pem.decode(), 0o640) for name, pem in save(session, ordered).items()}
            master.sudo(acme.install_script(spec, files), stdin=packed({**files, **known}))
        master.sudo(acme.run_script(spec))
    save(session, ordered)
    return True


def save_before_removal(session: Session) -> None:
    """Keep the latest certificates in the home, since their machines are about to go."""
    if session.spec.acme and not session.key_problem():
        save(session, names_of(routes_of(session.spec.services)))


def save(session: Session, names: Sequence[str]) -> dict[str, bytes]:
    """Save the latest certificate of each name that any machine has.  Returns all of them, by their files."""
    spec = session.spec
    nodes = [node for node in session.members() if node.running]
    holdings = list(session.answers(nodes, acme.certificates(spec, of_master=False)).values())
    with suppress(ClusterError):  # the nodes have them, too
        holdings.append(host.ask(session, acme.certificates(spec, of_master=True)))

    latest = {}
    for name in names:
        file = acme.file_name(spec, name)
        stored = session.store.secret(file)
        pem = newest([stored or b"", *(holding.get(file, b"") for holding in holdings)])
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
