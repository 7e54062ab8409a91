"""What this node knows of its cluster, and whether it may write."""

import hashlib
import json
import xml.etree.ElementTree as ET

from .. import corosync, files
from ..actions import Failure
from ..commands import run
from ..shared import dns_cib as cib
from ..shared.contract import DNS_ACCOUNT
from ..shared.dns_providers.provider import Account

_TIMEOUT = 5  # seconds


def cluster() -> cib.Cluster:
    """Raises Failure."""
    result = run("cibadmin", "--query", timeout=_TIMEOUT)
    if not result.ok:
        raise Failure(f"Pacemaker does not answer: {result.reason}")
    return cib.parse(ET.fromstring(result.out))


def name() -> str:
    """Raises Failure."""
    own_name = corosync.own_name()
    if not own_name:
        raise Failure("Corosync does not answer")
    return own_name


def account(parameters: cib.Parameters) -> Account:
    """Raises Failure if the cluster has got another account, or none, while this node was away."""
    content = files.read_bytes(DNS_ACCOUNT)
    if hashlib.sha256(content).hexdigest() != parameters.account:
        raise Failure("this node lacks the current settings for DNS, which the next `up` gives it")
    return Account(**json.loads(content))


def require_quorum() -> None:
    """Raises Failure."""
    if not corosync.has_quorum():
        raise Failure("this node has no quorum, so it changes no DNS record")
