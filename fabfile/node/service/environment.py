"""The environment of a unit that runs a program of the user's: its variables, and what it may not reach."""

import os
import re

from .. import files

# For Environment=, which the user's variables in EnvironmentFile= override.  Python keeps what it prints to a
# pipe or a file in a buffer, which is lost when a signal ends it.
DEFAULTS = "PYTHONUNBUFFERED=1"

_METADATA_ADDRESSES = ("169.254.169.254", "fd00:ec2::254")
_RESOLVERS = "/etc/resolv.conf"


def write(path: str, variables: dict[str, str]) -> None:
    """Write a file for EnvironmentFile=.  Any user may read the properties of a unit, but not this file."""
    text = ""
    for name, value in variables.items():
        escaped = re.sub(r'["$`\\]', r"\\\g<0>", value)
        text += f'{name}="{escaped}"\n'
    files.replace(path, os.fsencode(text), 0o600)


def restrictions(user: str, variables: dict[str, str]) -> dict[str, str]:
    """The settings of a unit that keep it from the metadata service of EC2.

    With the role of the instance, a program could terminate the nodes.  Root can do that anyway; a program
    that needs the role has boto3's own variable.
    """
    if user == "root" or needs_metadata(variables):
        return {}
    return without_metadata()


def without_metadata() -> dict[str, str]:
    """The setting that closes the metadata service.  At Google and Oracle, its address is the name server."""
    name_servers = re.findall(r"^nameserver\s+(\S+)", files.read_text(_RESOLVERS), re.MULTILINE)
    closed = [address for address in _METADATA_ADDRESSES if address not in name_servers]
    return {"IPAddressDeny": " ".join(closed)}


def needs_metadata(variables: dict[str, str]) -> bool:
    return "false" in variables.get("AWS_EC2_METADATA_DISABLED", "")
