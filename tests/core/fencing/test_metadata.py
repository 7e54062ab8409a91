"""What fence agents say of themselves, and what is wrong with devices by that."""

from pathlib import Path

import pytest

from fabfile.core.fencing.device import Device
from fabfile.core.fencing.metadata import completed, metadata_problems, parse_metadata, parse_printed

GOLDEN = Path(__file__).parent / "golden"
ADDRESS = {"ip": "10.0.0.5", "username": "admin"}
WHOLE = {**ADDRESS, "password_script": "/bin/cat /etc/secret", "lanplus": "1", "privlvl": "operator"}


def xml(agent: str, suite: str = "trixie") -> str:
    return (GOLDEN / f"{agent}.{suite}.xml").read_text()


def device(agent: str = "fence_ipmilan", target: str = "", **parameters: str) -> Device:
    return Device(id="fencing.node1", agent=agent, parameters=parameters, targets={"node1": target})


def problems(found: Device, suite: str = "trixie") -> list[tuple[str, str]]:
    return [(each.field, each.text) for each in metadata_problems(found, xml(found.agent, suite))]


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_a_device_that_its_agent_takes_has_no_problems(suite: str) -> None:
    assert problems(device(**WHOLE), suite) == []
    found = parse_metadata(xml("fence_ipmilan", suite))
    assert found and {"on", "off", "reboot", "status", "monitor"} <= found.actions


def test_every_parameter_that_the_agent_does_not_take_is_found_at_once() -> None:
    wrong = {"usrname": "admin", "privlvl": "root", "lanplus": "maybe", "ipport": "ipmi", "zzz": "1"}
    found = dict(problems(device(ip="10.0.0.5", **wrong)))
    assert set(found) == {f"fence/{name}" for name in wrong}
    assert found["fence/usrname"].endswith("has no parameter 'usrname'. Did you mean 'username'?")
    assert (
        "privlvl must be one of callback, user, operator, administrator, got 'root'" in found["fence/privlvl"]
    )
    assert found["fence/ipport"] == "ipport must be an integer, got 'ipmi'"
    assert "Known: auth, cipher," in found["fence/zzz"]


def test_a_parameter_that_the_agent_requires_is_missed_by_neither_of_its_names() -> None:
    assert problems(device("fence_virsh", "vm1")) == [
        ("fence/ip", "fence_virsh needs 'ip'"),
        ("fence/username", "fence_virsh needs 'username'"),
    ]
    assert problems(device("fence_virsh", "vm1", ipaddr="10.0.0.5", login="root")) == []


def test_a_device_of_several_hosts_has_to_be_given_the_name_of_this_one() -> None:
    (found,) = problems(device("fence_virsh", **ADDRESS))
    assert found == ("fence/plug", "fence_virsh needs 'plug', the device's name for the host")


def test_an_agent_that_cannot_say_whether_a_host_is_off_is_refused() -> None:
    printed = '<resource-agent><parameters/><actions><action name="off"/></actions></resource-agent>'
    [problem] = metadata_problems(device("fence_ovh"), printed)
    assert "cannot say whether a host is off" in problem.text


def test_an_agent_that_cuts_a_host_off_its_disk_is_refused() -> None:
    ((field, text),) = problems(device("fence_scsi", "node1"), "bookworm")
    assert field == "fence/agent" and "does not cut the power of a host" in text


@pytest.mark.parametrize(
    ("agent", "printed", "text"),
    [
        (
            "fence_ipmi",
            "",
            "is not in /usr/sbin, and Debian has no agent of that name: did you mean 'fence_ipmilan'?",
        ),
        ("fence_zzzzz", "", "Debian has no agent of that name: install your own on every host"),
        ("fence_ipmilan", "", "fence_ipmilan is not installed in /usr/sbin"),
        ("fence_own", "Usage: fence_own", "does not print the meta-data of a fence agent"),
        ("fence_own", "<page/>", "does not print the meta-data of a fence agent"),
    ],
)
def test_an_agent_without_metadata_is_a_problem(agent: str, printed: str, text: str) -> None:
    (found,) = metadata_problems(device(agent), printed)
    assert (found.subject, found.field) == ("fencing.node1", "fence/agent") and text in found.text


@pytest.mark.parametrize(
    ("agent", "given", "forced"),
    [
        ("fence_ipmilan", {}, {"disable_timeout": "0"}),
        ("fence_ipmilan", {"disable_timeout": "1"}, {"disable_timeout": "0"}),
        ("fence_gce", {}, {"disable_timeout": "0", "method": "onoff"}),
    ],
)
def test_an_agent_gives_up_on_a_host_that_stays_off_and_reports_none_before_it_is_off(
    agent: str, given: dict[str, str], forced: dict[str, str]
) -> None:
    assert completed(device(agent, **ADDRESS, **given), xml(agent)).parameters == ADDRESS | forced


@pytest.mark.parametrize(
    ("agent", "given", "seconds"),
    [
        ("fence_virsh", {}, 150),
        ("fence_virsh", {"power_timeout": "40", "power_wait": "5", "delay": "7"}, 287),
        ("fence_gce", {}, 390),
    ],
)
def test_an_agent_has_the_time_to_find_that_a_host_stays_off(
    agent: str, given: dict[str, str], seconds: int
) -> None:
    found = completed(device(agent, **given), xml(agent))
    assert (found.timeout, found.answer_timeout) == (seconds, 150)


def test_a_device_whose_agent_is_not_one_of_fence_agents_stays_as_it_is() -> None:
    own = '<resource-agent><parameters><parameter name="ip"/></parameters></resource-agent>'
    for printed in (own, "", "Usage: fence_own"):
        assert completed(device("fence_own", ip="10.0.0.5"), printed) == device("fence_own", ip="10.0.0.5")


def test_what_each_agent_prints_is_told_apart() -> None:
    printed = f"agent fence_virsh\n{xml('fence_virsh')}missing fence_pve\nagent fence_broken\n\n"
    assert parse_printed(printed) == {
        "fence_virsh": xml("fence_virsh"),
        "fence_pve": "",
        "fence_broken": "\n",
    }
