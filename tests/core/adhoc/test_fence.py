"""What a definition says of the device that fences a host."""

import pytest

from fabfile.core.adhoc.file import read
from fabfile.core.errors import UsageError
from fabfile.core.spec.fence import Fence, fence_of, fence_problems
from fabfile.core.spec.host import Host

IPMI = {"agent": "fence_ipmilan", "ip": "10.0.0.5", "username": "admin", "password-file": "secrets/db1"}


def test_a_definition_tells_parameters_from_files_of_secrets() -> None:
    assert fence_of({**IPMI, "power-wait": "4"}) == Fence(
        agent="fence_ipmilan",
        parameters={"ip": "10.0.0.5", "username": "admin", "power_wait": "4"},
        files={"password_file": "secrets/db1"},
    )


@pytest.mark.parametrize(
    ("given", "key", "text"),
    [
        ({"agent": ""}, "agent", "fence needs the name of an agent, such as 'agent: fence_ipmilan'"),
        ({"agent": "/bin/sh"}, "agent", "fence needs the name of an agent"),
        ({"agent": "fence_scsi"}, "agent", "fence_scsi does not power off a host"),
        ({"agent": "fence_ack_manual"}, "agent", "or cannot prove it"),
        ({"action": "off"}, "action", "action is set by the cluster itself"),
        ({"pcmk-host-map": "a:b"}, "pcmk_host_map", "pcmk-host-map is set by the cluster itself"),
        ({"method": "cycle"}, "method", "method must be onoff"),
        ({"plug": "a b"}, "plug", "plug must be a name without blanks"),
        ({"port": "1", "plug": "1"}, "plug", "plug and port are two names of one parameter"),
        ({"lanplus": ""}, "lanplus", "lanplus must be 1 to 1000 printable characters of ASCII, got ''"),
        ({"a.b": "1"}, "a.b", "'a.b' cannot be a parameter of an agent"),
        ({"password-file": ""}, "password_file", "password-file must be the path of a file, got ''"),
    ],
)
def test_what_an_agent_is_not_needed_for_is_found_beforehand(
    given: dict[str, str], key: str, text: str
) -> None:
    ((found, sentence),) = fence_problems(fence_of(IPMI | given))
    assert found == key and text in sentence


@pytest.mark.parametrize(
    ("key", "step"),
    [
        ("password", "write it to a file with mode 0600, and name the file: 'password-file: PATH'"),
        ("passwd", "'password-file: PATH'"),
        ("token", "'token-file: PATH'"),
        ("secret-key", "use an agent that reads it from a file"),
    ],
)
def test_a_secret_in_the_definition_is_refused_and_not_repeated(key: str, step: str) -> None:
    ((_, text),) = fence_problems(fence_of(IPMI | {key: "hunter2"}))
    assert step in text and "hunter2" not in text


def test_a_community_may_be_in_the_definition_as_in_those_of_earlier_releases() -> None:
    fence = fence_of({"agent": "fence_apc_snmp", "ip": "a", "community": "private"})
    assert list(fence_problems(fence)) == []


def test_an_api_token_is_refused_in_a_definition_but_a_saved_one_still_opens() -> None:
    with pytest.raises(UsageError, match="api-token is a secret"):
        read("f", "hosts:\n - host: a\n   fence: {agent: fence_cloud, api-token: x}\n", Host(host="any"))
    assert list(fence_problems(fence_of({"agent": "fence_cloud", "api-token": "x"}))) == []


def test_problems_of_a_device_have_their_lines() -> None:
    text = (
        "hosts:\n - host: a\n   fence:\n     agent: fence_ipmilan\n     password: x\n     action: off\n - b\n"
    )
    with pytest.raises(UsageError) as caught:
        read("f", text, Host(host="any"))
    assert [problem.subject for problem in caught.value.problems] == ["f:5", "f:6"]


def test_a_device_is_not_a_default_for_all_hosts() -> None:
    with pytest.raises(UsageError, match="fence differs from host to host"):
        read("f", "defaults: {fence: {agent: fence_ipmilan}}\nhosts: [a]", Host(host="any"))
