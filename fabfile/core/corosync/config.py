"""corosync.conf: generated from the nodes, parsed, and compared.  corosync.conf(5), cmap_keys(7)"""

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import count

from ..errors import ClusterError
from ..spec.cluster import ClusterSpec
from ..spec.node import Node
from ..spec.node import members as members_of
from ..templates import render as render_template

# The length of the members' key, as corosync-keygen(8) generates it.
KEY_BYTES = 256

# Milliseconds without the token until a member counts as lost, and what every member above two adds to it.
# `lan` finds a crashed node in 2.4 s among three, and in 5 s among sixteen, whose token takes longer on its
# way; `cloud` rides out a pause of a virtual machine, with the makers' coefficient (650 ms).  Consensus is
# left to corosync, which derives it: 1.2 x token.
_TIMING: dict[str, tuple[int, int | None]] = {"lan": (1000, 100), "cloud": (3000, None)}
# Milliseconds.  By default, only two pings fit into knet's timeout, so one lost packet takes a link down for
# most of the token's time.  The timeout of `lan` has no room for more: knet checks its links every 200 ms.
# The timeout is stated, since a reload would derive it from the former token.
_PINGS = {"cloud": {"interval": 300, "timeout": 1800}}

# Settings that a running corosync silently keeps when it reloads: remove_ro_entries() in its exec/cfg.c
# (3.1.7 and 3.1.9 agree), and votequorum(5), "only votes, quorum_votes, expected_votes and two_node can be
# changed at runtime".
_NOT_RELOADABLE = re.compile(
    r"""
    totem\.(version|threads|ip_version|rrp_mode|netmtu|transport|cluster_name)
    |system\.(move_to_root_cgroup|allow_knet_handle_fallback|sched_rr|priority|qb_ipc_type|state_dir)
    |quorum\.(provider|wait_for_all|auto_tie_breaker|auto_tie_breaker_node|allow_downscale)
    |quorum\.(last_man_standing|last_man_standing_window|expected_votes_tracking)
    """,
    re.VERBOSE,
)

# A line that does not fit corosync's buffer is an error there (parse_section() in its exec/coroparse.c).
_LINE_BYTES = 510

# The key that distinguishes sections of the same name.
_KEYS = {"node": "nodeid", "interface": "linknumber", "logger_subsys": "subsys"}


@dataclass(frozen=True, order=True)
class Member:
    """A member as corosync.conf names it; `link` is its address on the second link, if it has one."""

    node_id: int
    name: str
    address: str
    link: str = ""

    @property
    def place(self) -> str:
        """Its addresses, that on the first link first."""
        return f"{self.address} {self.link}".rstrip()


def render(spec: ClusterSpec, nodes: Sequence[Node], *, config_version: int, device: str = "") -> str:
    """The text of corosync.conf for those nodes, without the Puppet master and terminated machines.

    `config_version` must rise with every change: corosync refuses a starting node whose version is not the
    highest among the members, and reports it after a reload.  `device` is the address of the quorum device.
    """
    member_nodes = members_of(nodes)
    token, coefficient = _TIMING[spec.profile]
    return render_template(
        "corosync/corosync.conf.j2",
        cluster_name=spec.name,
        config_version=config_version,
        nodes=member_nodes,
        # Each member has as many links as the others (corosync.conf(5), ringX_addr).
        linked=all(node.link for node in member_nodes),
        token=token,
        token_coefficient=coefficient,
        pings=_PINGS.get(spec.profile),
        device=device,
        two_node=len(member_nodes) == 2 and not device,
        # Also for odd numbers, which ignore it: it is read at the start only, and the cluster may grow.  It
        # excludes a quorum device until the next start, so it is left out if a device is requested.
        auto_tie_breaker=len(member_nodes) > 2 and not spec.quorum_device,
        shared=spec.provider == "local",
    )


def parse(text: str) -> dict[str, str]:
    """The keys of a corosync.conf by path, `nodelist.node[2].name`.  Raises ClusterError for a bad line."""
    # The name and the keys of each open section, the file itself first.
    open_sections = [("", dict[str, str]())]
    number, unnamed = 0, count()
    for number, raw in enumerate(text.split("\n"), 1):
        line = raw.strip(" \t\r")
        if len(raw.encode()) > _LINE_BYTES:
            raise _bad(number, f"is longer than {_LINE_BYTES} bytes")
        if not line or line.startswith("#"):
            continue
        if "{" in line:
            name, _, rest = line.partition("{")
            if not name.strip() or rest.strip():
                raise _bad(number, "must hold a name and '{' and nothing else, for example 'totem {'")
            open_sections.append((name.strip(), {}))
        elif ":" in line:
            key, _, value = line.partition(":")
            open_sections[-1][1][key.strip()] = value.strip()
        elif line == "}" and len(open_sections) > 1:
            name, keys = open_sections.pop()
            label = f"[{keys.get(_KEYS[name], f'#{next(unnamed)}')}]" if name in _KEYS else ""
            open_sections[-1][1].update({f"{name}{label}.{key}": value for key, value in keys.items()})
        else:
            raise _bad(number, f"{line!r} is not 'name {{', 'key: value' or '}}'")
    if len(open_sections) > 1:
        raise _bad(number, "ends the file with an open section: a '}' is missing")
    return open_sections[0][1]


def members(text: str) -> list[Member]:
    """The members that a corosync.conf lists, by node id."""
    nodes: dict[str, dict[str, str]] = {}
    for path, value in parse(text).items():
        if match := re.fullmatch(r"nodelist\.node\[(.*)]\.(\w+)", path):
            nodes.setdefault(match[1], {})[match[2]] = value
    found = []
    for node in nodes.values():
        address, node_id = node.get("ring0_addr", ""), node.get("nodeid", "0")
        if not node_id.isdecimal():
            raise ClusterError(f"corosync.conf: the nodeid {node_id!r} of {address} is not a number")
        found.append(Member(int(node_id), node.get("name", address), address, node.get("ring1_addr", "")))
    return sorted(found)


def config_version(text: str) -> int:
    """The version of a corosync.conf; 0 if it has none, like in corosync itself."""
    version = parse(text).get("totem.config_version", "0")
    if not version.isdecimal():
        raise ClusterError(f"corosync.conf: the config_version {version!r} is not a number")
    return int(version)


def for_new_key(text: str, version: int) -> str:
    """The same corosync.conf with a new config_version, for the reload that changes the key.

    A member that is slower than the others drops what they send with the new key before it has read it.
    It must ask for that at once, not at its fifth token: by the second, they no longer understand the old key
    that it sends with until then, and the member is lost.
    """
    lines = rf"\g<1>config_version: {version}\n\g<1>miss_count_const: 1"
    return re.sub(r"(?m)^( *)config_version:.*(\n *miss_count_const:.*)?", lines, text, count=1)


def quorum_device(text: str) -> str:
    """The address of the quorum device in a corosync.conf; empty if it has none."""
    return parse(text).get("quorum.device.net.host", "")


def differences(old: str, new: str) -> list[str]:
    """The differences between two texts of corosync.conf, a line each, without the version."""
    lines = []
    was, now = ({each.node_id: f"{each.name} {each.place}" for each in members(text)} for text in (old, new))
    for node_id in sorted({node_id for node_id, _ in was.items() ^ now.items()}):
        sign = "+" if node_id not in was else "-" if node_id not in now else "~"
        places = [found[node_id] for found in (was, now) if node_id in found]
        lines.append(f"{sign} node {node_id}: {' -> '.join(places)}")
    before, after = parse(old), parse(new)
    for key in _changed(before, after):
        if not re.match(r"nodelist\.node\[|totem\.(config_version|miss_count_const)$", key):
            lines.append(f"~ {key}: {before.get(key, '(unset)')} -> {after.get(key, '(unset)')}")
    return lines


def needs_restart(old: str, new: str) -> list[str]:
    """Changed keys whose old values a running corosync keeps until its next start."""
    return [key for key in _changed(parse(old), parse(new)) if _NOT_RELOADABLE.fullmatch(key)]


def outdated(text: str, *, tie_breaker: bool) -> bool:
    """Whether corosync must restart for its corosync.conf to take effect; `tie_breaker`: its present setting.

    It reads auto_tie_breaker only when it starts, and uses it while the number of members is even.  With this
    setting two_node has no effect, of two nodes only the first continues alone, and a quorum device is
    excluded; if only some members have it, they disagree when half of them are lost.
    """
    wanted = parse(text).get("quorum.auto_tie_breaker") == "1"
    return len(members(text)) % 2 == 0 and wanted != tie_breaker


def refused(old: str, new: str) -> list[str]:
    """Changes that a running corosync refuses: the address of a member's node id must not change.

    A second link may be added and removed.  A sentence each.  The member must leave in one change and come
    back in the next (check_things_have_not_changed() in corosync's exec/totemconfig.c), or every corosync
    must be stopped.
    """
    before = {member.node_id: member for member in members(old)}
    return [
        f"node {now.node_id} ({now.name}) moves from {was.place} to {now.place}"
        for now in members(new)
        if (was := before.get(now.node_id))
        and (was.address != now.address or (was.link and now.link and was.link != now.link))
    ]


def compare(texts: Mapping[str, str | None]) -> tuple[str, dict[str, str]]:
    """The cluster's corosync.conf, from the nodes' texts by their names, None if a node has none.

    Of several undamaged copies, the highest version counts, then the text that most nodes have; the text is
    empty if there is none.  Also returns the problem of each other copy, by the name of its node.
    """
    damage = {name: problem for name, text in texts.items() if (problem := _damage(text))}
    whole = {name: text for name, text in texts.items() if text is not None and name not in damage}
    if not whole:
        return "", damage if any(text is not None for text in texts.values()) else {}
    counts = Counter(whole.values())
    chosen = max(counts, key=lambda text: (config_version(text), "\r" not in text, counts[text]))
    named = {member.name for member in members(chosen)}
    # A node that is not a member yet need not have the file.
    damage = {name: problem for name, problem in damage.items() if texts[name] is not None or name in named}
    for name, text in whole.items():
        if text.replace("\r\n", "\n") == chosen != text:
            damage[name] = "has lines that end in CR LF"
        elif config_version(text) != config_version(chosen):
            damage[name] = f"has version {config_version(text)}, not {config_version(chosen)}"
        elif text != chosen:
            damage[name] = "differs from the file on the other nodes"
    return chosen, damage


def _damage(text: str | None) -> str:
    """Why a text cannot be a cluster's corosync.conf; empty if it can."""
    if text is None:
        return "is missing"
    if not text.strip():
        return "is empty"
    if "\N{REPLACEMENT CHARACTER}" in text or "\0" in text:
        return "is not text"
    try:
        config_version(text)
        return "" if members(text) else "names no members"
    except ClusterError as error:
        return f"is damaged ({str(error).removeprefix('corosync.conf: ')})"


def _bad(line: int, problem: str) -> ClusterError:
    return ClusterError(f"corosync.conf: line {line} {problem}")


def _changed(old: dict[str, str], new: dict[str, str]) -> list[str]:
    """The keys with different values."""
    return sorted({key for key, _ in old.items() ^ new.items()})
