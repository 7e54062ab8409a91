"""Keywords for type checkers and editors.  Generated from Specification by `python -m docs.reference`."""

from typing import TypedDict


class Options(TypedDict, total=False):
    """The options of Cluster.create() and Cluster.up(); Specification describes them."""

    suite: str
    puppet_master: str
    profile: str
    sirikata_url: str
    sirikata_sha256: str
    link: str
    outbound: bool
    firewall: bool | None
    close_ports: bool | None
    metrics: bool
    proxy_address: str
    load_balancer: bool
    acme: str
