"""A name server that takes dynamic updates (RFC 2136), signed by a TSIG key (RFC 8945)."""

import base64
import re
import socket
from collections.abc import Collection, Sequence
from urllib.parse import urlsplit

import dns.exception
import dns.flags
import dns.message
import dns.name
import dns.query
import dns.rcode
import dns.rdatatype
import dns.tsig
import dns.update

from .provider import TIMEOUT, Account, DnsError, Provider, Record, plain, types_of

# As nsupdate(1) takes it after -y.
_KEY = re.compile(r"(hmac-sha(?:1|224|256|384|512)):([\w.-]+):([A-Za-z0-9+/=]+)")


def host_and_port(server: str) -> tuple[str, int]:
    parts = urlsplit(f"//{server}")
    return parts.hostname or "", parts.port or 53


def answers(response: dns.message.Message, name: str, record_type: str) -> list[Record]:
    """The records of that name and type, without those to which a CNAME leads."""
    records = []
    for rrset in response.answer:
        if rrset.name == dns.name.from_text(name) and rrset.rdtype == dns.rdatatype.from_text(record_type):
            records += [Record(record_type, plain(data.to_text()), rrset.ttl) for data in rrset]
    return records


def _key(token: str) -> dns.tsig.Key:
    malformed = DnsError("the token must have the form hmac-sha256:KEY_NAME:BASE64_SECRET")
    parts = _KEY.fullmatch(token)
    if not parts:
        raise malformed
    try:
        return dns.tsig.Key(parts[2], base64.b64decode(parts[3]), parts[1])
    except (ValueError, dns.exception.DNSException):
        raise malformed from None


class NameServer(Provider):
    # The primary has a change at once, and notifies its secondaries (RFC 1996).
    lag = 0

    def __init__(self, account: Account, patience: float) -> None:
        super().__init__(patience)
        self._server = account.server
        self._key = _key(account.token)

    def zone_of(self, name: str) -> str:
        while name:
            response = self._query(name, "SOA")
            if not response.flags & dns.flags.AA:
                return ""
            if answers(response, name, "SOA"):
                return name
            name = name.partition(".")[2]
        return ""

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        # A wildcard answers a query, but does not satisfy a prerequisite (RFC 2136, 1.1.3).
        trial = dns.update.UpdateMessage(zone)
        trial.present(f"{name}.")
        response = self._send(trial)
        if response.rcode() == dns.rcode.NXDOMAIN:
            return []
        self._require_success(response, f"an update of {name}")

        records = []
        for record_type in types:
            response = self._query(name, record_type)
            # With a CNAME, the code is about its target (RFC 6604).
            if not answers(response, name, "CNAME"):
                self._require_success(response, f"a query for {name}")
            records += answers(response, name, record_type)
        return records

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """An update is atomic (RFC 2136, 3.7)."""
        update = dns.update.UpdateMessage(zone)
        for record_type in types_of(old):
            update.delete(f"{name}.", record_type)
        for record in new:
            update.add(f"{name}.", record.ttl, record.type, record.text)
        self._require_success(self._send(update), f"an update of {name}")

    def _query(self, name: str, record_type: str) -> dns.message.Message:
        query = dns.message.make_query(name, record_type)
        query.flags &= ~dns.flags.RD
        return self._send(query)

    def _send(self, message: dns.message.Message) -> dns.message.Message:
        message.use_tsig(self._key)
        try:
            with socket.create_connection(host_and_port(self._server), TIMEOUT) as connection:
                connection.setblocking(False)
                return dns.query.tcp(message, connection.getpeername()[0], TIMEOUT, sock=connection)
        except dns.tsig.PeerError as error:
            raise DnsError(f"{self._server} refuses the token: {error}") from error
        except (OSError, EOFError, UnicodeError, dns.exception.DNSException) as error:
            raise DnsError(f"{self._server} does not answer: {error}") from error

    def _require_success(self, response: dns.message.Message, request: str) -> None:
        if response.rcode() != dns.rcode.NOERROR:
            raise DnsError(f"{self._server} answers {request} with {dns.rcode.to_text(response.rcode())}")
