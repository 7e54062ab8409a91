"""Debian's fence agents: their packages, their secrets, and their meta-data."""

import difflib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Final

from ..errors import Problem
from ..pacemaker.metadata import parse_metadata, value_problem
from ..templates import script
from .device import Device

# Parameters that the cluster passes to an agent with each action, and Pacemaker's names for the target.
_GIVEN: Final = ("action", "plug", "port", "nodename")
# Values that override the agents' defaults.  Started by Pacemaker, agents wait forever for a host that cannot
# be switched on, such as one whose power supply failed (`--disable-timeout`: check_input() in fencing.py of
# fence-agents).  With `cycle` they report success before a host is off.
_FORCED: Final[Mapping[str, str]] = {"disable_timeout": "0", "method": "onoff"}
# The parameters of a device's resource that completed() decides.
DERIVED: Final = (
    *_FORCED,
    *(f"pcmk_{action}_timeout" for action in ("off", "on", "reboot", "monitor", "status", "list")),
)


def metadata_script(agents: Collection[str]) -> str:
    """Prints the meta-data of the agents that are installed on a node, for `parse_printed`."""
    return script("fencing/metadata.sh", agents=sorted(agents))


def parse_printed(out: str) -> dict[str, str]:
    """The output of `metadata_script`: each agent's meta-data, empty if it is not installed."""
    found: dict[str, str] = {}
    name = ""
    for line in out.splitlines(keepends=True):
        words = line.split()
        if len(words) == 2 and words[0] in ("agent", "missing"):
            name = words[1]
            found[name] = ""
        elif name:
            found[name] += line
    return found


def completed(device: Device, xml: str) -> Device:
    """The device with additional parameters and a timeout, derived from its agent's meta-data.

    The agent checks `power_timeout` times, a second apart, whether the power is off, and then as often
    whether it is on again; a device may take two seconds for each check.  If a host cannot be switched on
    again, its agent reports only at the end that it is off (fence_action() of fence-agents).
    """
    found = parse_metadata(xml)
    if found is None:
        return device
    own = {name: parameter.default for name, parameter in found.parameters.items()}
    forced = {name: value for name, value in _FORCED.items() if own.get(name, value) != value}
    parameters = {**device.parameters, **forced}
    if "power_timeout" not in own:
        return replace(device, parameters=parameters)

    def seconds(name: str) -> int:
        value = parameters.get(name, own.get(name, ""))
        return int(value) if value.isascii() and value.isdecimal() else 0

    switches = 1 + max(1, seconds("retry_on"))
    timeout = 30 + seconds("delay") + switches * (seconds("power_wait") + 3 * seconds("power_timeout"))
    return replace(device, parameters=parameters, timeout=timeout)


def metadata_problems(device: Device, xml: str) -> list[Problem]:
    """Every problem of a device, by its agent's meta-data; empty meta-data: the agent is not installed.

    The subject is the device's id; a field is spelled as in a definition file, `fence/password-file`.
    """
    agent, given, found = device.agent, device.parameters, parse_metadata(xml)
    if found is None:
        why = "does not print the meta-data of a fence agent (-o metadata)"
        if not xml.strip() and family(agent):
            why = "is not installed in /usr/sbin"
        elif not xml.strip():
            names = [each.removeprefix("fence_") for each in known()]
            near = difflib.get_close_matches(agent.removeprefix("fence_"), names, n=1)
            hint = f"did you mean 'fence_{near[0]}'?" if near else "install your own on every host"
            why = f"is not in /usr/sbin, and Debian has no agent of that name: {hint}"
        return [Problem(device.id, "fence/agent", f"{agent} {why}")]
    problems = []
    if "off" not in found.actions or found.unfences:
        text = "does not cut the power of a host: use the agent of a power switch, such as fence_ipmilan"
        problems.append(("agent", f"{agent} {text}"))
    elif "status" not in found.actions:
        problems.append(
            ("agent", f"{agent} cannot say whether a host is off, so nothing would prove that it is")
        )
    for name, parameter in found.parameters.items():
        if not parameter.required or parameter.former:
            continue
        if name in _GIVEN:
            if name != "action" and "" in device.targets.values():
                problems.append((name, f"{agent} needs '{name}', the device's name for the host"))
        elif name not in given and parameter.obsoletes not in given:
            problems.append((name, f"{agent} needs '{_typed(name)}'"))
    own = {name: each for name, each in found.parameters.items() if name not in _GIVEN or name in given}
    problems += [
        (name, text)
        for name, value in given.items()
        if (text := value_problem(agent, name, value, own, _typed))
    ]
    return [Problem(device.id, f"fence/{_typed(name)}", text) for name, text in problems]


def _typed(name: str) -> str:
    """A parameter as a definition file spells it."""
    for secret in ("password", "snmp_priv_passwd"):
        if name == f"{secret}_script":
            name = f"{secret}_file"
    return name.replace("_", "-")


_SSH: Final = ("openssh-client",)
_TERMINAL: Final = ("openssh-client", "telnet")
# Families that call the SNMP programs.
SNMP: Final = ("apc-snmp", "eaton-snmp", "emerson", "ibmblade", "intelmodular", "ipdu", "lindy-pdu")
# The programs that each family calls, by its package without `fence-agents-`.
_PROGRAMS: Final[Mapping[str, tuple[str, ...]]] = {
    **dict.fromkeys(("cyberpower-ssh", "eaton-ssh", "ilo-ssh", "vbox", "virsh"), _SSH),
    **dict.fromkeys(("alom", "apc", "bladecenter", "drac5", "hpblade", "ilo-moonshot", "ilo-mp"), _TERMINAL),
    **dict.fromkeys(("ldom", "lpar", "netio", "raritan-px3", "rsa", "rsb", "wti"), _TERMINAL),
    **dict.fromkeys(SNMP, ("snmp",)),
    "ipmilan": ("ipmitool",),
    "amt": ("amtterm",),
    "azure-arm": ("python3-azure",),
    "openstack": ("python3-novaclient", "python3-yaml"),
    "ironic": ("python3-openstackclient",),
    "kubevirt": ("python3-kubernetes", "python3-openshift"),
    "ilo2": ("gnutls-bin",),
    "powerman": ("powerman",),
    **dict.fromkeys(("drac", "hds-cb", "raritan"), ("telnet",)),
    **dict.fromkeys(("aliyun", "aws", "cdu", "cisco-ucs", "docker", "ecloud", "eps", "gce"), ()),
    **dict.fromkeys(("ibm-powervs", "ibm-vpc", "ibmz", "nutanix-ahv", "ovh", "ovm", "pve", "rcd-serial"), ()),
    **dict.fromkeys(("redfish", "rhevm", "skalar", "vmware", "vmware-rest", "vmware-soap"), ()),
    **dict.fromkeys(("vmware-vcloud", "xenapi", "zvm"), ()),
}
# Agents whose package has another name.
_FAMILIES: Final[Mapping[str, str]] = {
    **dict.fromkeys(("idrac", "ilo3", "ilo4", "ilo5", "imm", "ipmilanplus"), "ipmilan"),
    **dict.fromkeys(("ilo3_ssh", "ilo4_ssh", "ilo5_ssh"), "ilo-ssh"),
    "ilo": "ilo2",
    "tripplite_snmp": "apc-snmp",
    "lindypdu": "lindy-pdu",
    "zvmip": "zvm",
}


def family(agent: str) -> str:
    """The package of an agent without `fence-agents-`; empty if Debian has none."""
    name = agent.removeprefix("fence_")
    package = _FAMILIES.get(name, name.replace("_", "-"))
    return package if package in _PROGRAMS else ""


def known() -> list[str]:
    """The agents of Debian's packages that cut power."""
    return sorted(f"fence_{name}" for name in {*_FAMILIES, *(name.replace("-", "_") for name in _PROGRAMS)})


def packages(agents: Iterable[str]) -> dict[str, list[str]]:
    """The packages of agents; if one package has all agents, with the packages that these need."""
    families = sorted({found for agent in agents if (found := family(agent))})
    return {f"fence-agents-{name}": list(_PROGRAMS[name]) for name in families}
