"""The user's own Puppet modules and Hiera data."""

from dataclasses import replace

from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem, UsageError
from ...effects.files import archive, objects, source
from ...effects.files.text import path_of, whole
from .. import loop
from ..session import Session
from . import phase

_FOLDERS = ("modules", "data")
OFF = "off"


def set_code(session: Session, folder: str) -> bool:
    """Let Puppet use `modules/` and `data/` of a folder; none for `off`.  Returns whether they changed.

    Raises UsageError if a catalog does not compile, and saves nothing; otherwise like change.apply().
    """
    software = session.spec.software
    if folder == OFF:
        wanted = replace(software, code="", code_sha256="")
    else:
        wanted = replace(software, code=whole(folder), code_sha256=pack(session, folder))
    loop.run(session, phase.of_command(Wanted(software=wanted)))
    return wanted.code_sha256 != software.code_sha256


def pack(session: Session, folder: str) -> str:
    """Keep an archive of the code in the cluster's folder.  Returns its checksum.  Raises UsageError."""
    top = path_of(folder, "folder", "the folder")
    if not any((top / name).is_dir() for name in _FOLDERS):
        text = f"{folder} has neither modules/ nor data/. A class belongs in modules/NAME/manifests/init.pp"
        raise UsageError(Problem("", "folder", text))
    if (top / "modules/sirikata_cluster").exists():
        raise UsageError(
            Problem(
                "", "folder", "the module name sirikata_cluster is reserved for this tool: rename your module"
            )
        )

    entries = [entry for entry in source.scan(folder, top) if entry.path.partition("/")[0] in _FOLDERS]
    with session.store.scratch() as scratch:
        output = scratch / "archive"
        objects.write_entries(output, top, entries)
        sha256 = archive.checksum(str(output))
        session.store.adopt_archive(output, sha256)
    return sha256
