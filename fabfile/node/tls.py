"""TLS for clients of the cluster's servers, which require this node's certificate."""

import ssl
from functools import lru_cache

from . import files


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
