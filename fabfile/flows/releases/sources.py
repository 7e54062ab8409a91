"""Turn a source into archives in the cluster's folder."""

import hashlib
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from rich.filesize import decimal

from ...core.releases import exposure, history, index
from ...core.spec.release import Content
from ...effects import changes
from ...effects.files import archive, objects, source
from ...effects.files.text import writing
from ..session import Session

# The bytes between two messages of progress.
_PROGRESS_BYTES = 16_000_000


def pack_source(session: Session, location: str, subject: str) -> Content:
    """Pack the files of a folder, an archive or a URL that no archive has yet.  Returns their content.

    `subject` is the id of its service.  Raises UsageError with every problem.
    """

    def show_download(done: int) -> None:
        session.report.node(subject, f"{decimal(done)} downloaded")

    with session.store.scratch() as scratch, session.report.step(f"read the source of {subject}"):
        folder = source.as_folder(location, scratch, show_download)
        private = exposure.private_of(session.spec, subject)
        entries = source.scan(location, folder, private.paths)
        source.require_no_suspects(folder, entries, private)
        names, sizes = objects.describe(folder, entries)
        total = sum(sizes[name] for name in names.values())
        paths = {name: f"{folder}/{path}" for path, name in names.items()}

        listing = index.index_of(entries, names)
        index_name = hashlib.sha256(listing).hexdigest()
        with writing(scratch / "index"):
            (scratch / "index").write_bytes(listing)
        paths[index_name] = f"{scratch}/index"
        sizes[index_name] = len(listing)

        saved = [release.content for release in history.stored(session.spec)]
        same = [content for content in saved if content.index == index_name]
        if same and changes.active():
            # A dry run downloads no archives of a colleague, and would take these files for new ones.
            return replace(same[-1], commit="")

        known = session.store.listings()
        chosen, missing = index.choose_archives(sizes, known)
        archives = {sha256: sum(known[sha256].values()) for sha256 in chosen}
        if missing:
            packed = {name: sizes[name] for name in sorted(missing)}
            size = sum(packed.values())
            output = scratch / "archive"
            if changes.active():
                # Packing takes most of the time, and a dry run needs only a file that stands for the archive.
                with writing(output):
                    output.write_bytes("\n".join(packed).encode())
            else:
                files = {name: Path(paths[name]) for name in packed}
                objects.write_objects(output, files, _progress(session, subject, size))
            sha256 = archive.checksum(str(output))
            session.store.adopt_archive(output, sha256, packed)
            archives[sha256] = size
    return Content(index=index_name, archives=tuple(sorted(archives.items())), files=len(names), bytes=total)


def _progress(session: Session, subject: str, total: int) -> Callable[[int], None]:
    done = 0

    def add(count: int) -> None:
        nonlocal done
        if (done + count) // _PROGRESS_BYTES > done // _PROGRESS_BYTES:
            session.report.node(subject, f"{decimal(done + count)} of {decimal(total)} packed")
        done += count

    return add
