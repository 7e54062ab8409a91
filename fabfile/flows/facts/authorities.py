"""The cluster's certificate authorities, one for each kind of server, and the certificates that they sign."""

from collections.abc import Sequence

from ...core.team.rotation import Rotation
from ...effects import certificates, keys
from ...effects.store import files
from ..session import Session

# The names of the secrets with the authorities and their keys, by the kind of server.
SECRETS = {
    "postgresql": "postgresql-ca.pem",
    "volumes": "volumes-ca.pem",
    "redis": "redis-ca.pem",
    "proxy": "proxy-authority.pem",
}
# The files that users give to their clients.
PUBLIC = {"postgresql": "postgresql-ca.crt", "proxy": "proxy-authority.crt"}
_ROTATION = "rotation.json"


def authority(session: Session, kind: str) -> bytes:
    """The authority that signs, with its key, created at its first use.  No server gets that key."""
    pem = _stored(session, kind)
    pending = rotation(session)
    return pending.signer(SECRETS[kind], pem) if pending else pem


def trusted(session: Session, kind: str) -> bytes:
    """The certificates of the authorities that servers accept.  They are also saved for the clients."""
    pem = _stored(session, kind)
    pending = rotation(session)
    accepted = pending.trusted(SECRETS[kind], pem) if pending else [pem]
    bundle = b"".join(map(certificates.public, accepted))
    if kind in PUBLIC and session.store.secret(PUBLIC[kind]) != bundle:
        session.store.save_secret(PUBLIC[kind], bundle)
    return bundle


def _stored(session: Session, kind: str) -> bytes:
    pem = session.store.secret(SECRETS[kind])
    if pem is None:
        pem = generate(session)
        session.store.save_secret(SECRETS[kind], pem)
    return pem


def generate(session: Session) -> bytes:
    """A new authority.  Its name is unique, since TLS libraries look for an issuer by its name."""
    return certificates.authority(f"cluster {session.spec.id} {keys.mark()[-8:]}")


def existing(session: Session) -> list[str]:
    """The kinds of servers that have an authority."""
    return [kind for kind, secret in SECRETS.items() if session.store.secret(secret) is not None]


def rotation(session: Session) -> Rotation | None:
    """The replacement of the authorities that is under way, if any.  Raises StoreError."""
    path = session.store.secret_path(_ROTATION)
    return files.read_document(path, Rotation) if path.exists() else None


def save_rotation(session: Session, pending: Rotation) -> None:
    """Save the progress of a replacement.  After its last stage, the successors are the authorities."""
    if pending.stages:
        files.write_document(session.store.secret_path(_ROTATION), pending)
        return
    for secret, pem in pending.successors.items():
        session.store.save_secret(secret, pem.encode())
    for kind in PUBLIC.keys() & existing(session):
        session.store.save_secret(PUBLIC[kind], certificates.public(_stored(session, kind)))
    session.store.forget_secret(_ROTATION)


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
        "ca.crt": trusted(session, kind).decode(),
        "node.pem": certificate(session, issuer, f"{kind}-{node}.pem", [node], client=True),
    }
