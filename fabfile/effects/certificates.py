"""X.509 certificates of a cluster's own authority.  Each is one PEM text: the certificate, then its key."""

import ipaddress
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

# "No well-defined expiration date", RFC 5280, 4.1.2.5: a cluster must keep running without this host.
_NEVER = datetime(9999, 12, 31, 23, 59, 59, tzinfo=UTC)
_LONGEST_NAME = 64  # RFC 5280, ub-common-name
_CLOCK_SKEW = timedelta(days=1)
_SIGNING = x509.KeyUsage(
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    key_cert_sign=True,
    crl_sign=True,
    encipher_only=False,
    decipher_only=False,
)


def authority(name: str) -> bytes:
    """A new certificate authority."""
    key = ec.generate_private_key(ec.SECP256R1())
    builder = _builder(name, key).issuer_name(_name(name))
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
    builder = builder.add_extension(_SIGNING, critical=True)
    return _pem(builder.sign(key, hashes.SHA256()), key)


def issue(issuer: bytes, hosts: Sequence[str], *, client: bool) -> bytes:
    """A new certificate of a server with those names and addresses; `client`: it may also log in with it."""
    signer = serialization.load_pem_private_key(issuer, None)
    assert isinstance(signer, ec.EllipticCurvePrivateKey)
    purposes = [ExtendedKeyUsageOID.SERVER_AUTH]
    if client:
        purposes.append(ExtendedKeyUsageOID.CLIENT_AUTH)

    key = ec.generate_private_key(ec.SECP256R1())
    builder = _builder(hosts[0], key).issuer_name(x509.load_pem_x509_certificate(issuer).subject)
    for extension in (
        _alternative_names(hosts),
        x509.ExtendedKeyUsage(purposes),
        x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()),
    ):
        builder = builder.add_extension(extension, critical=False)
    return _pem(builder.sign(signer, hashes.SHA256()), key)


def matches(pem: bytes, issuer: bytes, hosts: Sequence[str]) -> bool:
    """Whether a certificate is of that authority, and for exactly those hosts."""
    own = x509.load_pem_x509_certificate(pem).extensions
    theirs = x509.load_pem_x509_certificate(issuer).extensions
    signer = own.get_extension_for_class(x509.AuthorityKeyIdentifier).value.key_identifier
    if signer != theirs.get_extension_for_class(x509.SubjectKeyIdentifier).value.digest:
        return False
    return own.get_extension_for_class(x509.SubjectAlternativeName).value == _alternative_names(hosts)


def public(pem: bytes) -> bytes:
    """A certificate without its key."""
    return x509.load_pem_x509_certificate(pem).public_bytes(serialization.Encoding.PEM)


def _builder(name: str, key: ec.EllipticCurvePrivateKey) -> x509.CertificateBuilder:
    return (
        x509.CertificateBuilder()
        .subject_name(_name(name))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(datetime.now(UTC) - _CLOCK_SKEW)
        .not_valid_after(_NEVER)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    )


def _name(name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name[:_LONGEST_NAME])])


def _alternative_names(hosts: Sequence[str]) -> x509.SubjectAlternativeName:
    names: list[x509.GeneralName] = []
    for host in hosts:
        try:
            names.append(x509.IPAddress(ipaddress.ip_address(host)))
        except ValueError:
            names.append(x509.DNSName(host))
    return x509.SubjectAlternativeName(names)


def _pem(certificate: x509.Certificate, key: ec.EllipticCurvePrivateKey) -> bytes:
    encoding = serialization.Encoding.PEM
    private = key.private_bytes(encoding, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return certificate.public_bytes(encoding) + private
