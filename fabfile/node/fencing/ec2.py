"""The fence agent fence_sirikata_ec2, which cuts the power of nodes that are EC2 instances.

It reads `key=value` lines on standard input, or takes them as options: `-o status --port=node1`.  A node is
off only when EC2 says that each of its instances is stopped or terminated.
"""

import sys

from ..ec2.client import ApiError, Client, NoProfile
from ..ec2.metadata import Metadata
from . import protocol
from .ec2_inventory import Inventory
from .ec2_power import Power, parse_index
from .protocol import Failed

MAX_ATTEMPTS = 7  # for a call that is throttled, or fails inside EC2: 13 seconds of pauses
CALL_TIMEOUT = 10  # seconds
DEFAULTS = {
    "action": "reboot",
    "endpoint": "",
    "timeout": "280",
    "interval": "1",
    "memory": "/var/lib/sirikata-cluster/fencing.json",
}
META_DATA = """<?xml version="1.0" ?>
<resource-agent name="fence_sirikata_ec2" shortdesc="Fence agent for nodes on EC2">
<longdesc>Stops the EC2 instance of a node, which it finds by the cluster's tags; spot instances are
terminated. Credentials come from the instance profile of the node that it runs on.</longdesc>
<vendor-url>https://aws.amazon.com/ec2/</vendor-url>
<parameters>
<parameter name="action" unique="0" required="0">
<getopt mixed="-o, --action=[action]"/><content type="string" default="{action}"/>
<shortdesc lang="en">What to do</shortdesc></parameter>
<parameter name="port" unique="0" required="1">
<getopt mixed="--port=[port]"/><content type="string"/>
<shortdesc lang="en">The node, by its name (node1) or its index (1)</shortdesc></parameter>
<parameter name="region" unique="0" required="1">
<getopt mixed="--region=[region]"/><content type="string"/>
<shortdesc lang="en">The AWS region of the cluster</shortdesc></parameter>
<parameter name="cluster" unique="0" required="1">
<getopt mixed="--cluster=[cluster]"/><content type="string"/>
<shortdesc lang="en">The id of the cluster, as in the tag sirikata-cluster:id</shortdesc></parameter>
<parameter name="endpoint" unique="0" required="0">
<getopt mixed="--endpoint=[endpoint]"/><content type="string" default="{endpoint}"/>
<shortdesc lang="en">The URL of EC2's API; empty: that of the region</shortdesc></parameter>
<parameter name="timeout" unique="0" required="0">
<getopt mixed="--timeout=[timeout]"/><content type="second" default="{timeout}"/>
<shortdesc lang="en">Seconds in which the power must be off</shortdesc></parameter>
<parameter name="interval" unique="0" required="0">
<getopt mixed="--interval=[interval]"/><content type="second" default="{interval}"/>
<shortdesc lang="en">Seconds between two polls</shortdesc></parameter>
<parameter name="memory" unique="0" required="0">
<getopt mixed="--memory=[memory]"/><content type="string" default="{memory}"/>
<shortdesc lang="en">The file that keeps which instances were seen</shortdesc></parameter>
</parameters>
<actions>
<action name="on"/> <action name="off" timeout="300s"/> <action name="reboot" timeout="300s"/>
<action name="status" timeout="60s"/> <action name="list"/> <action name="monitor" timeout="60s"/>
<action name="metadata"/> <action name="validate-all"/>
</actions>
</resource-agent>""".format_map(DEFAULTS)


def perform(options: dict[str, str]) -> int:
    """Carry out the action; returns the exit code.  Raises Failed and ApiError."""
    action = options["action"]
    if action == "metadata":
        print(META_DATA)
        return protocol.SUCCESS
    if action not in protocol.ACTIONS:
        raise Failed(f"there is no action {action!r}: {', '.join(protocol.ACTIONS)}")

    inventory = _inventory(options)
    power = Power(inventory, _seconds(options, "timeout"), _seconds(options, "interval"))
    if action == "status":
        return protocol.OFF if power.is_off(_target(options)) else protocol.SUCCESS
    if action == "monitor":
        power.check_device()
    elif action == "list":
        for index in sorted(inventory.find_tagged()):
            print(f"node{index}")
    elif action == "on":
        power.turn_on(_target(options))
    elif action == "off":
        power.turn_off(_target(options))
    elif action == "reboot":
        _reboot(power, _target(options))
    return protocol.SUCCESS


def _reboot(power: Power, index: int) -> None:
    power.turn_off(index)
    try:
        power.turn_on(index)
    except (Failed, ApiError) as error:  # the node is off, so its services may run elsewhere
        print(_explanation(error), file=sys.stderr)


def _inventory(options: dict[str, str]) -> Inventory:
    for name in ("region", "cluster"):
        if name not in options:
            raise Failed(f"the parameter {name!r} is missing")
    client = Client(
        metadata=Metadata(),
        endpoint=options["endpoint"],
        region=options["region"],
        timeout=CALL_TIMEOUT,
        attempts=MAX_ATTEMPTS,
        use_proxy=True,
    )
    return Inventory(client, options["cluster"], options["memory"])


def _seconds(options: dict[str, str], name: str) -> float:
    try:
        return float(options[name])
    except ValueError:
        raise Failed(f"the parameter {name!r} must be a number of seconds, got {options[name]!r}") from None


def _target(options: dict[str, str]) -> int:
    name = protocol.target(options)
    index = parse_index(name)
    if index is None:
        raise Failed(f"the parameter 'port' must be a node's name or index, got {name!r}")
    return index


def _explanation(error: Failed | ApiError) -> str:
    if isinstance(error, NoProfile):
        return (
            "this node has no AWS credentials: its instance has no instance profile."
            " Name one: fab up CLUSTER --provider=ec2 --instance-profile=PROFILE"
        )
    if isinstance(error, ApiError) and error.is_forbidden:
        return (
            f"the nodes' instance profile does not allow ec2:{error.action}: give its role the policy that"
            f" 'fab ec2.policy --nodes=CLUSTER' prints ({error.code}: {error.message})"
        )
    return str(error)


def _as_lines(arguments: list[str]) -> list[str]:
    """Options of the command line as lines of standard input."""
    lines = []
    words = iter(arguments)
    for word in words:
        if word == "-o":
            lines.append(f"action={next(words, '')}")
        elif word.startswith("--"):
            lines.append(word.removeprefix("--"))
    return lines


def main(arguments: list[str]) -> int:
    given = protocol.parse_options(_as_lines(arguments) if arguments else sys.stdin)
    options = DEFAULTS | {name: value for name, value in given.items() if value}
    try:
        return perform(options)
    except (Failed, ApiError) as error:
        print(_explanation(error), file=sys.stderr)
        return protocol.FAILURE
