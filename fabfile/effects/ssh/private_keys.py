"""Private keys, of files and of the agent (ssh-agent(1)): which are usable, and logging in with them."""

import os
import socket
from base64 import b64decode
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import lru_cache
from io import StringIO
from pathlib import Path

import paramiko
from cryptography.exceptions import InvalidTag, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
    load_ssh_private_key,
)
from paramiko.agent import AgentKey, AgentSSH
from paramiko.auth_strategy import AuthResult, AuthSource, AuthStrategy, InMemoryPrivateKey, Password
from paramiko.pkey import PublicBlob

from ...core.errors import Problem, UsageError, named
from ...core.spec.cluster import ClusterSpec
from .config import Destination
from .options import Pem, SshOptions

PEM_VARIABLE = "SIRIKATA_CLUSTER_PEMFILE"
PASSWORDS = {"password", "keyboard-interactive"}
# How a public key starts, in the forms of OpenSSH, RFC 4716, PKCS #8 and PKCS #1.
_PUBLIC_LINE = ("ssh-", "ecdsa-", "sk-")
_PUBLIC_BLOCK = ("---- BEGIN SSH2 PUBLIC KEY", "-----BEGIN PUBLIC KEY", "-----BEGIN RSA PUBLIC KEY")
_AGENT_TIMEOUT = 10.0  # seconds
_OPENSSH = "-----BEGIN OPENSSH PRIVATE KEY"
# How the content of such a file begins (PROTOCOL.key); then the cipher follows, here none.
_MAGIC = b"openssh-key-v1\0"
_PLAIN = _MAGIC + b"\0\0\0\4none"
_TYPES: dict[type, type[paramiko.PKey]] = {
    RSAPrivateKey: paramiko.RSAKey,
    EllipticCurvePrivateKey: paramiko.ECDSAKey,
    Ed25519PrivateKey: paramiko.Ed25519Key,
}


class Encrypted(Exception):
    """A private key that cannot be used without its passphrase; its text says so of the file."""


class MoreWanted(paramiko.SSHException):
    """The key was accepted, and the host requires another method, too: its arguments are the methods."""


def choose_pem(option: str, spec: ClusterSpec) -> Pem | None:
    """The private key file that the option, else the specification, else the environment names."""
    choices = (
        (option, named("pem")),
        (spec.ec2.pem, "the specification (ec2.pem)"),
        (os.environ.get(PEM_VARIABLE, ""), PEM_VARIABLE),
    )
    return next((Pem(Path(path).expanduser(), source) for path, source in choices if path), None)


def check_pem(pem: Pem, *, passphrase: str = "", prompts: bool = False) -> None:
    """Raise UsageError, with the next step, for a file that cannot be used as a private key.

    `prompts`: the program that uses it prompts for the passphrase.
    """
    path = pem.path

    def unusable(problem: str) -> UsageError:
        text = f"the key file {str(path)!r}, named by {pem.source}, {problem}"
        return UsageError(Problem("", "pem", text))

    try:
        if not path.is_file():
            raise unusable("is not a file: give the path of the private key")
        text = path.read_text(encoding="utf-8", errors="replace").lstrip()
    except OSError as error:
        raise unusable(f"cannot be read ({error.strerror})") from error
    if text.startswith((*_PUBLIC_LINE, *_PUBLIC_BLOCK)):
        raise unusable("is a public key: give the private key that belongs to it")
    if text.startswith("PuTTY-User-Key-File"):
        convert = "puttygen FILE -O private-openssh -o NEW"
        raise unusable(f"is in PuTTY's format: convert it to OpenSSH's: {convert}")
    status = path.stat()
    # OpenSSH's own rule (authfile.c, sshkey_perm_ok), so that `cluster.nodes.ssh` accepts the same files.
    if status.st_uid == os.getuid() and status.st_mode & 0o077:
        raise unusable(f"can be read by other users, so SSH refuses it: chmod 600 {path}")
    try:
        load(path, status.st_mtime_ns, passphrase)
    except Encrypted as error:
        if not prompts and not _in_agent(path):
            step = f"start an agent and run ssh-add {path}, or give fab --prompt-for-passphrase"
            raise unusable(f"{error}: {step}") from None
    except ValueError, OSError:
        text = "holds no usable private key (RSA, ECDSA or Ed25519, in OpenSSH or PEM format)"
        raise unusable(text) from None


def _in_agent(path: Path) -> bool:
    """Whether the agent holds that key; if its public half is unknown, whether it holds any key."""
    public = public_parts(path)
    try:
        with agent_keys() as held:
            return any(key.asbytes() in public for key in held) if public else bool(held)
    except paramiko.SSHException, OSError:
        return False


@lru_cache(maxsize=32)
def load(path: Path, changed: int, passphrase: str = "") -> paramiko.PKey:
    """A private key in any form that ssh(1) reads, with the certificate beside it.

    It is read once for each time that it `changed`.  Raises Encrypted, ValueError or OSError, none of which
    holds any of the file's text.
    """
    content, public, key = path.read_bytes(), public_parts(path), None
    read = load_ssh_private_key if _OPENSSH.encode() in content else load_pem_private_key
    locked = _MAGIC in public and _PLAIN not in public
    with suppress(ValueError, InvalidTag, UnsupportedAlgorithm):
        try:
            key = None if locked else read(content, None)
        except TypeError:  # so load_pem_private_key reports that it needs a passphrase
            locked = True
    if locked:
        if not passphrase:
            raise Encrypted("needs its passphrase")
        try:
            key = read(content, passphrase.encode())
        except TypeError, ValueError, InvalidTag, UnsupportedAlgorithm:
            raise Encrypted("cannot be decrypted with the passphrase that was given") from None
    found = None
    kind = next((ours for theirs, ours in _TYPES.items() if isinstance(key, theirs)), None)
    if key and kind:  # Paramiko reads OpenSSH's own format of each type that it knows
        with suppress(ValueError, paramiko.SSHException):  # for a curve that SSH has not
            text = key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()
            found = kind.from_private_key(StringIO(text))
    if found is None:
        if b"sk-ssh-" in public or b"sk-ecdsa-" in public:
            raise ValueError("it belongs to a security key, which only the agent can use: ssh-add it")
        raise ValueError("it holds no private key of a known type")
    certificate = path.with_name(f"{path.name}-cert.pub")
    if certificate.is_file():
        with suppress(OSError, ValueError):  # as ssh(1), which offers the key without it
            found.load_certificate(str(certificate))
    return found


def public_parts(path: Path) -> bytes:
    """What a key file and the .pub file beside it hold without a passphrase: the public key, somewhere in it.

    Empty if only the passphrase would show it.
    """
    found = b""
    for file in (path, path.with_name(f"{path.name}.pub")):
        with suppress(OSError, ValueError, IndexError):
            text = file.read_text(encoding="utf-8", errors="replace").strip()
            encoded = text.split("-----")[2] if text.startswith(_OPENSSH) else text.split()[1]
            found += b64decode("".join(encoded.split()))
    return found


@contextmanager
def agent_keys(path: str = "") -> Iterator[tuple[AgentKey, ...]]:
    """The keys of the agent at a socket; by default that of SSH_AUTH_SOCK, the only one Paramiko knows.

    Without any agent there are none.  Raises OSError or SSHException if it does not respond.
    """
    agent = AgentSSH()
    with socket.socket(socket.AF_UNIX) as connection:
        if path := path or os.environ.get("SSH_AUTH_SOCK", ""):
            connection.settimeout(_AGENT_TIMEOUT)
            connection.connect(path)
            agent._connect(connection)  # type: ignore[attr-defined]  # so in Paramiko's own Agent
        for key in agent.get_keys():
            if key.name.endswith("-cert-v01@openssh.com"):
                # It signs with the certificate: Paramiko would ask for the key without it, which the agent
                # may not hold.
                vars(key).update(inner_key=None, public_blob=None)
        yield agent.get_keys()


class Login(AuthStrategy):
    """Offers a host one key after another, then the password if there is one; remembers which ones.

    Ours, where Fabric has an experimental strategy: that reads no certificates of ssh_config, ignores
    IdentitiesOnly, and does not say afterwards what was tried.
    """

    def __init__(self, target: Destination, options: SshOptions) -> None:
        super().__init__(ssh_config=paramiko.SSHConfig())
        self._target, self._options = target, options
        self._password = Password(target.user, lambda: options.password)
        self.tried: list[str] = []
        self.unusable: list[str] = []

    def authenticate(self, transport: paramiko.Transport) -> AuthResult:
        """Log in.

        Raises AuthenticationException when nothing is accepted, MoreWanted when that is not enough, EOFError
        when the host ends the connection before that.
        """

        def further(source: AuthSource) -> list[str] | None:
            """The methods that the host wants beside it, mostly none; None if it was refused."""
            try:
                return list(source.authenticate(transport))
            except paramiko.BadAuthenticationType:
                return None
            except paramiko.AuthenticationException as error:
                if "timeout" in str(error).lower():
                    raise TimeoutError from error
                if not transport.is_active():
                    raise EOFError from error
                return None

        for source in self.get_sources():
            wanted = further(source)
            if wanted and self._options.password and PASSWORDS & set(wanted):
                wanted = further(self._password)
            if wanted:
                raise MoreWanted(*wanted)
            if wanted is not None:
                return AuthResult(self)
        raise paramiko.AuthenticationException

    def get_sources(self) -> Iterator[AuthSource]:
        """Every key once, in the order to try them; one with a certificate before the same one without."""
        certificates: list[PublicBlob] = []
        for path in self._target.certificates:
            try:
                certificates.append(PublicBlob.from_file(str(path)))
            except FileNotFoundError:
                continue
            except (OSError, ValueError) as error:
                self.unusable.append(f"{path} is not a certificate that can be used ({error})")
        offered: set[tuple[bytes, bool]] = set()
        for key, name in self._keys():
            own = [key.public_blob] if key.public_blob else []  # of a file beside the key's
            for certificate in (*(each for each in certificates if _certifies(each, key)), *own, None):
                if (variant := (key.asbytes(), certificate is not None)) in offered:
                    continue
                offered.add(variant)
                self.tried.append(f"{name} with its certificate" if certificate else name)
                offer = key
                if key.public_blob is not certificate:  # threads share the key: change a copy
                    offer = object.__new__(type(key))  # copy.copy() of an agent's key ends in a recursion
                    vars(offer).update(vars(key), public_blob=certificate)
                yield InMemoryPrivateKey(self._target.user, offer)
        if self._options.password:
            self.tried.append("the password")
            yield self._password

    def _keys(self) -> Iterator[tuple[paramiko.PKey, str]]:
        """Each key and what it is called in messages: chosen files, the agent's keys, files of ssh_config.

        Of the agent, those that the configuration names come first.
        """
        yield from self._files(self._target.chosen)
        if self._target.agent is not None:
            try:
                # A connection to the agent for this login alone: threads that share one get each other's
                # signatures.
                with agent_keys(self._target.agent) as held:
                    keys = [(key, f"key {n} of the agent") for n, key in enumerate(held, start=1)]
                    configured = b"".join(map(public_parts, self._target.identities)) if keys else b""
                    yield from (each for each in keys if each[0].asbytes() in configured)
                    if not self._target.identities_only:
                        yield from (each for each in keys if each[0].asbytes() not in configured)
            except (paramiko.SSHException, OSError) as error:
                self.unusable.append(f"the agent does not respond ({error})")
        yield from self._files(self._target.identities)

    def _files(self, paths: Sequence[Path]) -> Iterator[tuple[paramiko.PKey, str]]:
        for path in paths:
            try:
                yield load(path, path.stat().st_mtime_ns, self._options.passphrase), str(path)
            except FileNotFoundError:
                continue
            except Encrypted as error:
                self.unusable.append(f"{path} {error}: ssh-add {path}")
            except (ValueError, OSError) as error:
                reason = error.strerror if isinstance(error, OSError) else error
                self.unusable.append(f"{path} cannot be used ({reason})")


def _certifies(certificate: PublicBlob, key: paramiko.PKey) -> bool:
    """Whether a certificate is for that key (PROTOCOL.certkeys: type, nonce, fields of the key)."""
    signed, public = paramiko.Message(certificate.key_blob), paramiko.Message(key.asbytes())
    for message in (signed, signed, public):
        message.get_binary()
    return signed.get_remainder().startswith(public.get_remainder())
