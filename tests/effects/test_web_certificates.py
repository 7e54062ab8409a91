"""Certificates as users bring them, and as the nodes judge them."""

import pytest

from fabfile.effects import certificates, web_certificates
from fabfile.node.proxy import certificates as on_nodes

ISSUER = certificates.authority("a company")
PEM = certificates.issue(ISSUER, ["*.example.org"], client=False)
LEAF = certificates.public(PEM)
KEY = PEM.removeprefix(LEAF)
DAY = 24 * 3600


def test_chain_and_key_may_come_in_any_order_and_with_any_line_ends() -> None:
    chain = certificates.public(ISSUER)
    read = web_certificates.read((KEY + b"subject=a company\n" + chain + LEAF).replace(b"\n", b"\r\n"))
    assert read.pem == LEAF + chain + KEY
    assert [read.covers(name) for name in ("a.example.org", "example.org", "a.b.example.org")] == [
        True,
        False,
        False,
    ]


@pytest.mark.parametrize(
    ("text", "predicate"),
    [
        (b"./shop.pem", "has no certificate"),
        (LEAF, "has no private key"),
        (certificates.public(ISSUER) + KEY, "belongs to none of its certificates"),
        (ISSUER, "without alternative names"),
    ],
    ids=["a path", "no key", "another key", "no names"],
)
def test_a_text_that_cannot_serve_is_explained(text: bytes, predicate: str) -> None:
    with pytest.raises(ValueError, match=predicate):
        web_certificates.read(text)


@pytest.mark.parametrize(
    ("days", "left", "verb"),
    [(90, 15, ""), (90, 13, "expires"), (6, 1.9, ""), (6, 1.4, "expires"), (90, -1, "has expired")],
)
def test_a_certificate_is_in_danger_only_after_its_renewal_was_due(days: int, left: float, verb: str) -> None:
    sentence = on_nodes.expiry("a.org", 0, days * DAY, (days - left) * DAY)
    assert sentence.partition(" at ")[0] == (verb and f"the certificate of a.org {verb}")


def test_a_node_keeps_its_certificate_if_the_master_has_none_or_a_damaged_one() -> None:
    assert [on_nodes.newer(PEM, offered) for offered in (b"", b"damaged")] == [PEM, PEM]
    assert on_nodes.newer(b"", PEM) == PEM
