"""The archives in which this home keeps volumes and Redis between `down` and `up`.

They are named like those of services' data, so they are not shared, and `cluster.destroy` keeps them.
"""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from ...core.errors import NodeError, UsageError
from ...core.templates import script
from ...effects.files import archive
from ...effects.files.saved import damage
from ...effects.files.text import writing
from ...effects.store import files
from ..calls import running_node
from ..session import Session

_PIECE = 1 << 20  # bytes


@dataclass(frozen=True)
class Archive:
    """The archive of a `volume`, a `redis` or a `postgresql`, by its name.  It has one folder, `files`."""

    kind: str
    name: str

    def path(self, session: Session) -> Path:
        return session.store.secret_path(f"data-{self.kind}.{self.name}.tar.gz")

    def exists(self, session: Session) -> bool:
        return self.path(session).exists()

    def download(self, session: Session, node: str, folder: str) -> None:
        """Save FOLDER/files of a node.  The archive gets its name only after a check."""
        unfinished = f"data-{self.kind}.{self.name}.part"

        def receive(read: Callable[[int], bytes]) -> None:
            pieces = iter(lambda: read(_PIECE), b"")
            session.store.save_secret(unfinished, lambda target: target.writelines(pieces))

        try:
            pack = script("replicas/tar.sh", "replicas/save.sh", folder=folder)
            session.remote.receive(running_node(session, node), pack, receive, sudo=True)
            received = session.store.secret_path(unfinished)
            if reason := damage(received):
                raise NodeError(node, f"{self.name} arrived damaged ({reason}). Run the same command again")
            with writing(self.path(session)):
                files.rename(received, self.path(session))
        finally:
            session.store.forget_secret(unfinished)

    def upload(self, session: Session, node: str, folder: str) -> None:
        """Unpack it as FOLDER/files on a node."""
        path = self.path(session)
        if reason := damage(path):
            raise UsageError(f"{path} is damaged ({reason}). Replace it by a good copy")
        send = partial(archive.send, [path], progress=lambda percent: None)
        unpack = script("replicas/tar.sh", "replicas/load.sh", folder=folder)
        session.remote.sudo(running_node(session, node), unpack, stdin=send)

    def delete(self, session: Session) -> None:
        session.store.forget_secret(self.path(session).name)

    def set_aside(self, session: Session) -> None:
        """Keep an archive that the nodes' data has overtaken from being restored.  `up` warns of it."""
        path = self.path(session)
        name = f"data-{self.kind}.{self.name}.{datetime.now(UTC):%Y%m%d-%H%M%S}.tar.gz"
        with writing(path):
            files.rename(path, path.with_name(name))
