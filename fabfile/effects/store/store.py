"""The local files of a cluster: one folder each, below the user's data directory.

clusters/demo/spec.json        the specification
clusters/demo/state.json       what has been decided since: the number of corosync.conf, ...
clusters/demo/corosync.conf    as last put into place
clusters/demo/instances.json   on EC2: the machines as last seen
clusters/demo/known_hosts      host keys that were verified
clusters/demo/secrets/         mode 0700, files 0600: authkey, token, keys
clusters/demo/archives/        what the Puppet master serves, by checksum: releases, kept files, Sirikata
removed.json                   what was destroyed: traces.py
"""

import hashlib
import json
import shutil
import threading
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import IO, TypedDict, Unpack

from ...core.errors import NotFound, Problem, StoreError, UsageError, shown
from ...core.spec.cluster import ClusterSpec, name_problems, validate
from ...core.spec.service import validate as validate_service
from .. import keys
from ..files.text import reading, writing
from . import files, traces
from .home import home, names

_KIND = "cluster"
_LISTING = ".objects"
_CHUNK = 1 << 20  # bytes
# Phases that run side by side change different fields.
_state_lock = threading.Lock()


@dataclass(frozen=True, kw_only=True)
class ClusterState:
    """The state of a cluster since its creation.

    version          of the tool that has last given its files to the Puppet master; empty: before 2.0
    config_version   the number that the last corosync.conf put into place carries
    keyed            machines whose own host key is in known_hosts: its name there, by machine id
    certified        ids of the machines whose certificates were seen to work
    master_certname  of a Puppet master that is a host of the user's
    attempts         how many launches were tried in a cloud, so that each has a name of its own
    rolling_back_to  the checksum of the version of Sirikata that an unfinished rollback leads to
    taken            ad-hoc hosts that are (being) taken in: their addresses, by node index
    quorum_device    the address of the quorum device that corosync.conf names; empty: none
    links            by machine id, its address on the members' second link
    sources          by node name, the addresses from which it connects to the others, for the firewall
    account          whether a security group or an instance profile was created for it on EC2
    """

    version: str = ""
    config_version: int = 0
    keyed: dict[str, str] = field(default_factory=dict)
    certified: tuple[str, ...] = ()
    master_certname: str = ""
    attempts: int = 0
    rolling_back_to: str = ""
    taken: dict[str, str] = field(default_factory=dict)
    quorum_device: str = ""
    links: dict[str, str] = field(default_factory=dict)
    sources: dict[str, tuple[str, ...]] = field(default_factory=dict)
    account: bool = False

    @property
    def used(self) -> bool:
        """Whether a machine was ever launched in a cloud, or seen, so that it may exist."""
        return bool(self.attempts or self.keyed or self.certified)


class StateChanges(TypedDict, total=False):
    """Fields of a ClusterState with new values."""

    version: str
    config_version: int
    keyed: dict[str, str]
    certified: tuple[str, ...]
    master_certname: str
    attempts: int
    rolling_back_to: str
    taken: dict[str, str]
    quorum_device: str
    links: dict[str, str]
    sources: dict[str, tuple[str, ...]]
    account: bool


class Store:
    """The files of one cluster."""

    def __init__(self, name: str) -> None:
        if problems := name_problems(name):
            raise UsageError(problems)
        self.name = name
        self.folder = home() / "clusters" / name
        self.known_hosts = self.folder / "known_hosts"
        self._spec, self._state = self.folder / "spec.json", self.folder / "state.json"
        self._archives = self.folder / "archives"
        self._keeps_archives = False

    @property
    def exists(self) -> bool:
        return self._spec.exists()

    @property
    def orphaned(self) -> bool:
        """Whether keys or a state are here without the specification that they belong to."""
        return not self.exists and (self._state.exists() or (self.folder / "secrets").exists())

    def spec(self) -> ClusterSpec:
        """The specification.  Raises NotFound, or StoreError when the file cannot be used."""
        if not self.exists:
            known = ", ".join(names()) or "none yet"
            raise NotFound(
                f"no cluster {self.name!r} (known: {known}). Create it: fab up {self.name}, or fab"
                " cluster.create; to recover a cluster that runs on EC2: fab cluster.list, then fab"
                " cluster.adopt"
            )
        spec = files.read_document(self._spec, ClusterSpec)
        if problems := self._problems(spec):
            services = {service.id for service in spec.services}
            found = [f"service {each}" if each.subject in services else str(each) for each in problems]
            raise StoreError(f"{self._spec} does not hold a valid cluster: {'; '.join(found)}")
        return spec

    def save_spec(self, spec: ClusterSpec) -> None:
        """Replace the specification.  Raises UsageError, and keeps the old one, if spec() would refuse it."""
        if problems := self._problems(spec):
            raise UsageError(problems)
        if self.destroyed:
            traces.leave(_KIND, self.name, "")
        files.write_document(self._spec, spec)

    def _problems(self, spec: ClusterSpec) -> list[Problem]:
        problems = validate(spec)
        for service in spec.services:
            problems += validate_service(service, spec.indexes)
        if spec.name != self.name:
            text = f"its name is {shown(spec.name)}, but its folder is {self.name!r}"
            problems.append(Problem("", "name", text))
        return problems

    def state(self) -> ClusterState:
        return files.read_document(self._state, ClusterState) if self._state.exists() else ClusterState()

    def update_state(self, **changes: Unpack[StateChanges]) -> ClusterState:
        with _state_lock:
            state = replace(self.state(), **changes)
            files.write_document(self._state, state)
        return state

    def text(self, name: str) -> str | None:
        """A file's text, or None when there is none."""
        path = self.folder / name
        return path.read_text(encoding="utf-8", errors="replace") if path.exists() else None

    def save_text(self, name: str, text: str) -> Path:
        return files.replace(self.folder / name, text.encode())

    def secret(self, name: str) -> bytes | None:
        path = self.secret_path(name)
        return path.read_bytes() if path.exists() else None

    def save_secret(self, name: str, content: bytes | Callable[[IO[bytes]], object]) -> Path:
        """Save a secret, or what a function writes, mode 0600 in a folder of mode 0700."""
        return files.replace(self.secret_path(name), content)

    def forget_secret(self, name: str) -> None:
        files.remove(self.secret_path(name))

    def secret_names(self, prefix: str) -> list[str]:
        """The rest of the name of each secret that starts with a prefix."""
        return sorted(path.name.removeprefix(prefix) for path in self.secret_path("").glob(f"{prefix}*"))

    def secret_path(self, name: str) -> Path:
        return self.folder / "secrets" / name

    def archive(self, sha256: str) -> Path | None:
        """The archive with that checksum, or None."""
        path = self._archives / sha256
        return path if sha256 and path.is_file() else None

    def keep_archive(self, source: Path, sha256: str) -> Path:
        """Keep a copy of an archive with that checksum, for a Puppet master that is rebuilt.

        Returns its path.  Raises StoreError when it has another checksum by now.
        """

        def copy(target: IO[bytes]) -> None:
            digest = hashlib.sha256()
            with reading(source):
                file = source.open("rb")
            with file:
                while chunk := file.read(_CHUNK):
                    digest.update(chunk)
                    target.write(chunk)
            if digest.hexdigest() != sha256:
                raise StoreError(f"{source} changed while it was read. Run this again when it is complete")

        return files.replace(self._archives / sha256, copy)

    @contextmanager
    def keeping_archives(self) -> Iterator[None]:
        """Prune nothing in a block that has packed archives before the specification names them."""
        self._keeps_archives = True
        try:
            yield
        finally:
            self._keeps_archives = False

    def prune_archives(self, kept: Collection[str]) -> None:
        """Remove all archives but those with these checksums, and what a killed process left."""
        if self._keeps_archives:
            return
        for path in self._archives.glob("*"):
            if path.name.removesuffix(_LISTING) in kept:
                continue
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink()

    def adopt_archive(self, path: Path, sha256: str, objects: Mapping[str, int] | None = None) -> None:
        """Move an archive from the scratch folder into its place; `objects`: the sizes of its members."""
        with writing(path, StoreError):
            path.chmod(0o600)
            path.replace(self._archives / sha256)
        if objects is not None:
            files.replace(self._archives / f"{sha256}{_LISTING}", json.dumps(objects).encode())

    def listings(self) -> dict[str, dict[str, int]]:
        """The objects in each archive of a release, with their sizes, by the archive's checksum."""
        listings = {}
        for path in self._archives.glob(f"*{_LISTING}"):
            sha256 = path.name.removesuffix(_LISTING)
            if self.archive(sha256):
                listings[sha256] = json.loads(path.read_bytes())
        return listings

    @contextmanager
    def scratch(self) -> Iterator[Path]:
        """An empty folder beside the archives, which prune_archives() removes if a process leaves it."""
        folder = self._archives / f"scratch-{keys.mark()}"
        with writing(folder, StoreError):
            files.private_folder(folder)
        try:
            yield folder
        finally:
            shutil.rmtree(folder, ignore_errors=True)

    @property
    def destroyed(self) -> str:
        """The id of the cluster of that name that was destroyed last; empty if it exists, or none was."""
        return "" if self.exists else traces.find(_KIND, self.name)

    def destroy(self, cluster_id: str) -> None:
        """Forget the cluster, and remember that it was destroyed."""
        traces.leave(_KIND, self.name, cluster_id)
        self.remove()

    def remove(self) -> None:
        """Forget the cluster.  The specification goes first, so that a crash leaves no half of a cluster."""
        files.remove(self._spec)
        shutil.rmtree(self.folder, ignore_errors=True)

    def forget_runtime(self) -> None:
        """Forget what only holds while machines live: host keys, what was verified, links."""
        self.known_hosts.unlink(missing_ok=True)
        self.update_state(keyed={}, certified=(), quorum_device="", links={})
