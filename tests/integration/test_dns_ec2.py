"""Route 53 follows the instances of the EC2 simulator, whose public addresses change when they are fenced."""

from pathlib import Path
from urllib.request import urlopen

from tests.dns_apis import TOKEN, route53

from . import test_ec2
from .checkout import Checkout
from .lab import eventually

laboratory = test_ec2.laboratory

FILE = """\
name: {name}
suite: {suite}
ec2: {{region: {region}}}
dns: {{provider: route53, token: DNS_TOKEN, server: "{url}"}}
services:
  site:
    command: /usr/bin/python3 -m http.server 8000 --bind 127.0.0.1 --directory /usr/share/doc
    user: nobody
    copies: all
    domain: example.org
    port: 8000
"""


def public_addresses(cloud: test_ec2.Cloud) -> dict[str, str]:
    return {name: node["public_address"] for name, node in cloud.nodes().items() if name != "puppet"}


def test_a_fenced_keeper_returns_with_its_new_address(
    laboratory: test_ec2.Cloud, suite: str, tmp_path: Path
) -> None:
    region = laboratory.environment["AWS_DEFAULT_REGION"]
    with urlopen(laboratory.environment["SIRIKATA_CLUSTER_CHECKIP"], timeout=30) as response:
        this_host = response.read().decode().strip()
    with route53(this_host) as zone:
        alice = Checkout(laboratory.home, tmp_path)
        alice.home.environment["DNS_TOKEN"] = TOKEN
        alice.file.write_text(FILE.format(name=test_ec2.NAME, suite=suite, region=region, url=zone.url))
        alice.up()
        before = public_addresses(laboratory)
        assert zone.addresses("example.org") == set(before.values())
        assert alice.steps() == []

        machines = laboratory.machines()
        [keeper] = [
            name for name in before if machines[name].sudo("systemctl is-active sirikata-dns").exit == 0
        ]
        laboratory.freeze(keeper)
        remaining = set(before.values()) - {before[keeper]}
        seconds = eventually(lambda: zone.addresses("example.org") == remaining, within=20, what="it is out")
        print(f"{keeper} is out after {seconds:.1f} s")

        eventually(lambda: len(zone.addresses("example.org")) == 3, within=180, what="it is back")
        after = public_addresses(laboratory)
        assert after[keeper] != before[keeper]
        assert zone.addresses("example.org") == set(after.values())
