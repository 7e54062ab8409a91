"""The hosts of a cluster get addresses of one family, whichever the operator's computer prefers."""

import pytest

from fabfile.core.adhoc.family import Choice, unified

A4, A6, B4, B6 = "192.0.2.1", "2001:db8::1", "192.0.2.2", "2001:db8::2"


def first(reached: str, *named: str, present: str = "") -> Choice:
    return Choice(preferred=reached, named=named, configured=(A4, A6), present=present)


def second(reached: str, *named: str) -> Choice:
    return Choice(preferred=reached, named=named, configured=(B4, B6))


CASES = {
    "names with both records": (first(A6, A4, A6), second(B6, B4, B6), [A4, B4]),
    "only one name has an AAAA record": (first(A6, A4, A6), second(B4, B4), [A4, B4]),
    "IPv6 addresses in the file": (first(A6, A6), second(B6, B6), [A6, B6]),
    "a name whose IPv4 address is translated": (first(A6, "192.0.2.9", A6), second(B6, B4, B6), [A6, B6]),
    "a colleague without IPv6 adds a host": (first(A4, A4, A6, present=A6), second(B4, B4, B6), [A6, B6]),
    "a colleague with IPv6 adds a host": (first(A6, A4, A6, present=A4), second(B6, B4, B6), [A4, B4]),
    "a stated address": (Choice(preferred=A6, is_stated=True), second(B4, B4, B6), [A6, B6]),
    "no common family": (Choice(preferred=A4), Choice(preferred=B6), [A4, B6]),
}


@pytest.mark.parametrize("case", CASES)
def test_all_hosts_get_one_family(case: str) -> None:
    *choices, expected = CASES[case]
    assert list(unified(dict(enumerate(choices))).values()) == expected
