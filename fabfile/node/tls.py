"""TLS for clients: of the cluster's servers, which require this node's certificate, and of outside ones."""

import ssl
from functools import lru_cache

from . import files


def outside_context(cafile: str | None = None) -> ssl.SSLContext:
    """The context that verifies an outside server by that authority, or by those of this node."""
    context = ssl.create_default_context(cafile=cafile)
    # Python 3.13 refuses an authority from a plain `openssl req -x509`, which all other clients accept.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


def client_context(folder: str, *, check_hostname: bool = True) -> ssl.SSLContext:
    """The context for the ca.crt and node.pem that a folder has now.  Raises OSError."""
    # Monitors keep running while the authorities are replaced.
    contents = files.read_bytes(f"{folder}/ca.crt") + files.read_bytes(f"{folder}/node.pem")
    return _load(folder, check_hostname, contents)


@lru_cache(maxsize=32)
def _load(folder: str, check_hostname: bool, _contents: bytes) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=f"{folder}/ca.crt")
    context.load_cert_chain(f"{folder}/node.pem")
    context.check_hostname = check_hostname
    return context
