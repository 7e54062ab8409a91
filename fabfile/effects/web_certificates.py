"""Certificates of web servers that others have issued, and the key of an ACME account."""

import base64
import hashlib
import json
import ssl
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes

from .store.files import temporary_file

_PEM = serialization.Encoding.PEM
_EXPONENT = 65537
_ACCOUNT_BITS = 2048
# Those of templates/proxy/haproxy.cfg.j2, at the security level of Debian's OpenSSL.
_CIPHERS = "ECDHE+AESGCM:ECDHE+CHACHA20:@SECLEVEL=2"


@dataclass(frozen=True, kw_only=True)
class Certificate:
    """`pem` is the server's certificate, the rest of its chain, and its key, in this order."""

    pem: bytes = field(repr=False)
    names: tuple[str, ...]
    start: datetime
    end: datetime

    def covers(self, name: str) -> bool:
        """Whether it is valid for a name.  A wildcard stands for one label (RFC 6125, 6.4.3)."""
        return name in self.names or f"*.{name.partition('.')[2]}" in self.names


def read(pem: bytes) -> Certificate:
    """The certificate in a text with its chain and its key, in any order.

    Raises ValueError, whose text is a predicate.
    """
    chain = read_chain(pem)
    try:
        key = serialization.load_pem_private_key(pem, None)
    except TypeError, ValueError, UnsupportedAlgorithm:
        raise ValueError("has no private key, or one with a password") from None
    own = next((certificate for certificate in chain if certificate.public_key() == key.public_key()), None)
    if own is None:
        raise ValueError("has a private key that belongs to none of its certificates")

    try:
        extension = own.extensions.get_extension_for_class(x509.SubjectAlternativeName)
    except x509.ExtensionNotFound:
        raise ValueError("has a certificate without alternative names, which browsers refuse") from None
    ordered = [own, *(certificate for certificate in chain if certificate != own)]
    return Certificate(
        pem=b"".join(certificate.public_bytes(_PEM) for certificate in ordered) + _private(key),
        names=tuple(name.lower() for name in extension.value.get_values_for_type(x509.DNSName)),
        start=own.not_valid_before_utc,
        end=own.not_valid_after_utc,
    )


def tls_failure(certificate: Certificate) -> str:
    """Why this host's OpenSSL cannot serve it with the proxy's ciphers; empty if it can."""
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.set_ciphers(_CIPHERS)
    try:
        with temporary_file(certificate.pem) as path:
            server.load_cert_chain(path)
        _answer_a_client(server)
    except ssl.SSLError as error:
        return (error.reason or str(error)).lower().replace("_", " ")
    return ""


def _answer_a_client(server: ssl.SSLContext) -> None:
    """Begin a handshake in memory.  Some keys load, but sign nothing that a client accepts."""
    hello = ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        client.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="proxy.invalid").do_handshake()
    with suppress(ssl.SSLWantReadError):
        server.wrap_bio(hello, ssl.MemoryBIO(), server_side=True).do_handshake()


def read_chain(pem: bytes) -> list[x509.Certificate]:
    """The certificates in a text.  Raises ValueError, whose text is a predicate."""
    try:
        return x509.load_pem_x509_certificates(pem)
    except ValueError:
        raise ValueError("has no certificate in PEM format") from None


def account_key() -> bytes:
    """A new key for an ACME account.  Debian 12's dehydrated knows only RSA."""
    return _private(rsa.generate_private_key(_EXPONENT, _ACCOUNT_BITS))


def thumbprint(account: bytes) -> str:
    """The thumbprint of an account's key (RFC 7638)."""
    key = serialization.load_pem_private_key(account, None, unsafe_skip_rsa_key_validation=True)
    assert isinstance(key, rsa.RSAPrivateKey)
    numbers = key.public_key().public_numbers()
    members = {"e": _encoded_number(numbers.e), "kty": "RSA", "n": _encoded_number(numbers.n)}
    return _encoded(hashlib.sha256(json.dumps(members, separators=(",", ":")).encode()).digest())


def _encoded_number(number: int) -> str:
    return _encoded(number.to_bytes((number.bit_length() + 7) // 8))


def _encoded(content: bytes) -> str:
    return base64.urlsafe_b64encode(content).decode().rstrip("=")


def _private(key: PrivateKeyTypes) -> bytes:
    return key.private_bytes(_PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
