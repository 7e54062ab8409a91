"""Members that hold corosync's files, and run with those that they read last."""

import base64
from dataclasses import dataclass, field, replace
from typing import Any

from fabfile.core.corosync import config
from fabfile.core.errors import NodeError
from fabfile.core.result import Result
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node
from fabfile.effects.store.store import ClusterState
from fabfile.flows.corosync import distribute
from tests.builders import spec
from tests.flows import simulated
from tests.flows.simulated import FILES


@dataclass
class Cluster(simulated.Cluster):
    """Members with a corosync.conf and a key, by name; `loaded` and `heard`: those that they run with.

    fails    the script that fails, and the node where it does
    texts    the files of the store
    """

    spec: ClusterSpec = field(default_factory=lambda: spec(puppet_master="pm.example.edu"))
    files: dict[str, str] = field(default_factory=dict)
    keys: dict[str, bytes] = field(default_factory=dict)
    old: dict[str, tuple[str, str, bytes]] = field(default_factory=dict)
    loaded: dict[str, str] = field(default_factory=dict)
    heard: dict[str, bytes] = field(default_factory=dict)
    fails: tuple[str, str] = ("", "")
    texts: dict[str, str] = field(default_factory=dict)
    secrets: dict[str, bytes] = field(default_factory=lambda: {"authkey": b"first"})
    known: ClusterState = field(default_factory=ClusterState)

    # The store

    def state(self) -> ClusterState:
        return self.known

    def update_state(self, **changes: Any) -> None:
        self.known = replace(self.known, **changes)

    def text(self, name: str) -> str | None:
        return self.texts.get(name)

    def save_text(self, name: str, text: str) -> None:
        self.texts[name] = text

    # The nodes

    def sudo(
        self, node: Node, script: str, *, stdin: bytes = b"", check: bool = True, timeout: float = 0
    ) -> Result:
        if script == "systemctl stop pacemaker corosync":
            self.loaded.pop(node.name, None)
            return Result(0, "", "")
        name = max(
            (name for name, text in FILES.items() if text in script), key=lambda n: script.find(FILES[n])
        )
        self.ran.append((name, node.name))
        if self.fails == (name, node.name):
            raise NodeError(node.name, "a command exited with 1", "refused")
        return Result(0, self._corosync(name, node, stdin), "")

    def members(self, name: str) -> list[str]:
        """The nodes that hear that one."""
        return [each for each in self.loaded if self.heard.get(each) == self.heard.get(name)]

    def _corosync(self, name: str, node: Node, stdin: bytes) -> str:
        if name == "corosync/show-file":
            return f"yes\n{self.files[node.name]}" if node.name in self.files else "no\n"
        if name == "corosync/stage":
            self._stage(node, stdin)
        elif name == "corosync/commit":
            staged = self.texts[f"staged on {node.name}"]
            self.old[node.name] = (staged, self.files.get(node.name, ""), self.keys[node.name])
            self.files[node.name], self.keys[node.name] = staged, self.secrets[f"staged on {node.name}"]
        elif name == "corosync/rollback":
            self._roll_back(node.name)
        elif name == "corosync/finish":
            self.old.pop(node.name, None)
        elif name == "pacemaker/join":
            self.start(node.name)
        elif name == "corosync/reload":
            reached = self.members(node.name)
            self.loaded |= {each: self.files[each] for each in reached}
            self.heard |= {each: self.keys[each] for each in reached}
        elif name == "corosync/addresses":
            members = config.members(self.loaded.get(node.name, ""))
            return "".join(f"{member.name} {member.address}\n" for member in members)
        return self._seen(node.name)

    def start(self, name: str) -> None:
        """Corosync starts there, and reads its files."""
        self.loaded[name], self.heard[name] = self.files[name], self.keys[name]

    def _stage(self, node: Node, stdin: bytes) -> None:
        if (cut := self.old.get(node.name)) and self.loaded.get(node.name) == cut[1]:
            self._roll_back(node.name)
        key, _, text = stdin.partition(b"\n")
        self.texts[f"staged on {node.name}"] = text.decode()
        has = self.keys.setdefault(node.name, b"")
        self.secrets[f"staged on {node.name}"] = base64.b64decode(key) or has

    def _roll_back(self, name: str) -> None:
        if name in self.old:
            _, self.files[name], self.keys[name] = self.old.pop(name)

    def _seen(self, name: str) -> str:
        if name not in self.loaded:
            return "active=no\n"
        members = self.members(name)
        quorate = "yes" if self.quorate and 2 * len(members) > len(self.loaded) else "no"
        ids = "".join(f"member={each.node_id}\n" for each in self.machines if each.name in members)
        return f"active=yes\nversion={config.config_version(self.loaded[name])}\nquorate={quorate}\n{ids}"

    def formed(self) -> Cluster:
        """Let all nodes run with the corosync.conf of the first version."""
        text = config.render(self.spec, self.machines, config_version=1)
        self.files = {node.name: text for node in self.machines}
        self.loaded = dict(self.files)
        self.keys = {node.name: self.secrets["authkey"] for node in self.machines}
        self.heard = dict(self.keys)
        self.texts[distribute.CONF] = text
        self.update_state(config_version=1)
        return self
