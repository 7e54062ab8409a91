"""Which connections of a node that has left are ended."""

from fabfile.node.events.departed import silent_connections

LISTING = """\
ESTAB 0 0 10.0.0.1:24007 10.0.0.3:49148 bbr lastsnd:56 lastrcv:7012 lastack:52 minrtt:0.008
ESTAB 0 0 10.0.0.1:24007 10.0.0.3:49149 bbr lastsnd:9000 lastrcv:164 lastack:160 minrtt:0.004
ESTAB 0 0 10.0.0.1:5432 10.0.0.3:50002 cubic lastsnd:9000 minrtt:0.004
ESTAB 0 0 [fd00::1]:12444 [fd00::3]:50003 cubic lastrcv:4000 minrtt:0.004
"""


def test_only_a_peer_that_has_sent_nothing_for_four_seconds_is_silent() -> None:
    assert silent_connections(LISTING) == [
        ("10.0.0.1:24007", "10.0.0.3:49148"),
        ("[fd00::1]:12444", "[fd00::3]:50003"),
    ]
