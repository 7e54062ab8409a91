"""An unpacked image: its files and its settings.  OCI Image Format Specification, "Image Configuration"."""

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .. import files
from . import layers

_MOST_LINKS = 40  # path_resolution(7)


def resolve(root: str, path: str) -> str:
    """A path below the root of an image, which its links never lead out of.  Raises OSError."""
    ahead = path.split("/")
    resolved = "/"
    links = 0
    while ahead:
        step = os.path.normpath(os.path.join(resolved, ahead.pop(0)))
        if not os.path.islink(root + step):
            resolved = step
            continue
        links += 1
        if links > _MOST_LINKS:
            raise OSError(f"{path} has too many symbolic links in the image")
        target = os.readlink(root + step)
        ahead = [*target.split("/"), *ahead]
        if target.startswith("/"):
            resolved = "/"
    return root + resolved


class Image:
    """The image in the folder of a release.  To read its files, get it from opened()."""

    def __init__(self, folder: str) -> None:
        self.root = f"{folder}/rootfs"
        self.lowerdir = self.root
        settings: dict[str, Any] = json.loads(files.read_text(f"{folder}/image.json") or "{}")
        self.entrypoint: list[str] = settings.get("Entrypoint") or []
        self.command: list[str] = settings.get("Cmd") or []
        self.user: str = settings.get("User") or "0"
        self.cwd: str = settings.get("WorkingDir") or "/"
        self.stop_signal: str = settings.get("StopSignal") or "SIGTERM"
        self.variables = dict(word.partition("=")[::2] for word in settings.get("Env") or ())
        self.volumes: list[str] = sorted(settings.get("Volumes") or ())
        self._health_test: list[str] = (settings.get("Healthcheck") or {}).get("Test") or ["NONE"]
        self._shell: list[str] = settings.get("Shell") or ["/bin/sh", "-c"]

    @property
    def health_check(self) -> list[str]:
        """The command of its HEALTHCHECK; empty if it has none."""
        kind, *words = self._health_test
        if kind == "CMD-SHELL":
            return [*self._shell, *words]
        return words if kind == "CMD" else []

    def locate(self, path: str) -> str:
        """Where this node has a path of the image.  Raises OSError."""
        return resolve(self.root, path)

    def has_file(self, path: str) -> bool:
        return os.path.isfile(self.locate(path))

    def ids(self, user: str) -> tuple[int, int]:
        """The uid and the gid of USER[:GROUP], each a name or a number.  Raises KeyError."""
        name, _, group = user.partition(":")
        account = self._entry("/etc/passwd", name)
        gid = self._entry("/etc/group", group)[2] if group else account[3]
        return int(account[2]), int(gid)

    def _entry(self, path: str, name: str) -> list[str]:
        """The fields of a line of passwd(5) or group(5).  A number needs no line."""
        text = files.read_text(self.locate(path)) if self.has_file(path) else ""
        for line in text.splitlines():
            fields = line.split(":")
            if len(fields) >= 4 and name in (fields[0], fields[2]):
                return fields
        if name == "root" or name.isdecimal():
            return [name, "", name.replace("root", "0"), "0"]
        raise KeyError(name)


@contextmanager
def opened(folder: str) -> Iterator[Image]:
    """The image of a release, with its layers mounted at its `root`.  Raises OSError."""
    image = Image(folder)
    if os.path.isdir(image.root):
        yield image
        return
    image.lowerdir = layers.lowerdir(layers.of_release(folder))
    with layers.mounted(f"lowerdir={image.lowerdir}", layers.path(layers.EMPTY)) as root:
        image.root = root
        yield image
