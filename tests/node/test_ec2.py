"""Requests to EC2, its responses, and the addresses that a node may take."""

from xml.etree.ElementTree import fromstring

import botocore.auth
import botocore.awsrequest
import botocore.credentials
import pytest

from fabfile.node import ocf
from fabfile.node.ec2 import address_rules as rules
from fabfile.node.ec2.client import ApiError, parse_response
from fabfile.node.ec2.signature import Credentials, signed_headers
from fabfile.node.ec2.transport import Response

NETWORK = ("10.0.1.0/24", ["10.0.0.0/16", "10.7.0.0/16"])


@pytest.mark.parametrize("url", ["https://ec2.example/", "http://ec2.example:8773/services/"])
def test_the_signature_is_that_of_botocore(url: str) -> None:
    credentials = Credentials("key", "secret", "token")
    body = b"Action=DescribeInstances"
    headers = {"content-type": "application/x-www-form-urlencoded; charset=utf-8"}
    request = botocore.awsrequest.AWSRequest("POST", url, headers, body)
    botocore.auth.SigV4Auth(botocore.credentials.Credentials(*credentials), "ec2", "eu-west-1").add_auth(
        request
    )

    ours = signed_headers(url, body, "eu-west-1", credentials, request.headers["X-Amz-Date"])
    assert ours["authorization"] == request.headers["Authorization"]


@pytest.mark.parametrize(
    ("status", "body", "is_transient"),
    [
        (503, b"<Response><Code>RequestLimitExceeded</Code></Response>", True),
        (500, b"<Response><Code>InsufficientInstanceCapacity</Code></Response>", False),
        (403, b"<Response><Code>UnauthorizedOperation</Code></Response>", False),
        (502, b"Bad Gateway", True),
        (200, b"<html>Please log in</html>", True),
        (200, b"<DescribeInstancesResponse><reserva", True),
    ],
)
def test_only_a_whole_response_of_ec2_is_a_success(status: int, body: bytes, is_transient: bool) -> None:
    with pytest.raises(ApiError) as error:
        parse_response("DescribeInstances", Response(status, body))
    assert error.value.is_transient == is_transient


def test_a_node_takes_addresses_of_its_subnet_and_from_outside_of_the_vpc() -> None:
    assert rules.is_in_subnet("10.0.1.60", *NETWORK)
    assert not rules.is_in_subnet("10.255.255.1", *NETWORK)


@pytest.mark.parametrize(
    ("ip", "code"),
    [("10.0.2.60", ocf.ERR_INSTALLED), ("10.7.0.1", ocf.ERR_INSTALLED), ("fd00::5", ocf.ERR_CONFIGURED)],
)
def test_other_addresses_are_refused_for_this_node_or_for_all(ip: str, code: int) -> None:
    with pytest.raises(ocf.Failed) as error:
        rules.is_in_subnet(ip, *NETWORK)
    assert error.value.code == code


def test_only_a_private_address_gets_a_route() -> None:
    rules.check_routable("10.255.255.1")
    with pytest.raises(ocf.Failed, match="public address"):
        rules.check_routable("8.8.8.8")


@pytest.mark.parametrize(
    ("ip", "primary_address", "holder"),
    [
        pytest.param("10.0.1.60", "10.0.1.10", "", id="a further address of a member"),
        pytest.param("10.0.1.10", "10.0.1.10", "eni-1 of this account", id="the own address of a member"),
        pytest.param("10.0.1.60", "10.0.1.99", "eni-1 of this account", id="of a stranger"),
    ],
)
def test_an_address_is_taken_only_from_members(ip: str, primary_address: str, holder: str) -> None:
    fields = "<networkInterfaceId>eni-1</networkInterfaceId>"
    fields += f"<privateIpAddress>{primary_address}</privateIpAddress>"
    assert rules.holder(ip, [fromstring(f"<item>{fields}</item>")], ["10.0.1.10"]) == holder


@pytest.mark.parametrize(
    ("routes", "is_here"),
    [
        ({"a": "eni-1", "new": None}, True),
        ({"a": "eni-1", "b": "eni-2"}, False),
        ({"a": "eni-1", "b": ""}, False),
        ({"a": None}, False),
    ],
)
def test_a_routed_address_is_here_if_no_route_leads_elsewhere(routes: rules.Routes, is_here: bool) -> None:
    assert rules.lead_only_to(routes, "eni-1") == is_here
