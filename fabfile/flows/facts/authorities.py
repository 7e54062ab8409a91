"""The cluster's certificate authorities, one for each kind of server, and the certificates that they sign."""

from collections.abc import Sequence

from ...effects import certificates
from ..session import Session


def authority(session: Session, kind: str) -> bytes:
    """An authority with its key, created at its first use.  No server gets that key."""
    secret = f"{kind}-ca.pem"
    pem = session.store.secret(secret)
    if pem is None:
        pem = certificates.authority(session.spec.id)
        session.store.save_secret(secret, pem)
    return pem


def certificate(session: Session, issuer: bytes, secret: str, hosts: Sequence[str], *, client: bool) -> str:
    """A stored certificate, issued at its first use and when its hosts change."""
    pem = session.store.secret(secret)
    if pem is None or not certificates.matches(pem, issuer, hosts):
        pem = certificates.issue(issuer, hosts, client=client)
        session.store.save_secret(secret, pem)
    return pem.decode()


def node_files(session: Session, kind: str, node: str) -> dict[str, str]:
    """The files by which the servers of that kind know each other, by name."""
    issuer = authority(session, kind)
    return {
        "ca.crt": certificates.public(issuer).decode(),
        "node.pem": certificate(session, issuer, f"{kind}-{node}.pem", [node], client=True),
    }
