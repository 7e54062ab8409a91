"""The packages, users, files and classes that Puppet installs on the nodes."""

from collections.abc import Sequence

from ... import flows
from .access import Access
lazy from ...core.files.transfer import Moved
lazy from ...core.spec.software import Kind as NeedKind
lazy from ...core.spec.software import Need

_GROUPS = {"package": "packages", "user": "users", "class": "classes"}


class SoftwareMethods(Access):
    def needs(self, kind: NeedKind) -> list[Need]:
        """The packages, users or classes of the nodes; `kind`: package, user or class."""
        return flows.software.needs.overview(self._look(), kind)

    def add_needs(self, kind: NeedKind, names: Sequence[str], *, type: str = "") -> list[Need]:
        """Give the nodes Debian packages, system users or Puppet classes.  Returns the new ones."""
        return self._do(f"{_GROUPS.get(kind)}.add", flows.software.needs.add, kind, names, type)

    def remove_needs(self, kind: NeedKind, names: Sequence[str], *, type: str | None = None) -> list[Need]:
        """The reverse of add_needs(); without `type`, for all types.  Only packages leave the nodes."""
        return self._do(f"{_GROUPS.get(kind)}.remove", flows.software.needs.remove, kind, names, type)

    def keep_file(self, source: str, path: str, *, sudo: bool = False, type: str = "") -> dict[str, Moved]:
        """Like put(), and Puppet keeps the copy on every node, also on later ones."""
        return self._do(
            "cluster.nodes.put", flows.software.files.keep, source, path, sudo=sudo, node_type=type
        )

    def forget_file(self, path: str) -> None:
        """No longer keep the file or folder at that path of the nodes; their copies stay."""
        self._do("files.remove", flows.software.files.remove, path)

    def set_puppet_code(self, folder: str) -> bool:
        """Let Puppet use `modules/` and `data/` of a folder, or `off`.  Returns whether they changed."""
        return self._do("puppet.code", flows.software.code.set_code, folder)
