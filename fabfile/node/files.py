"""Reading, replacing and removing files.  A change that has returned outlives a power cut."""

import os


def read_bytes(path: str) -> bytes:
    """The content of a file; empty if it cannot be read."""
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:
        return b""


def read_text(path: str) -> str:
    """The text of a file, without bytes that are not UTF-8; empty if it cannot be read."""
    return read_bytes(path).decode(errors="ignore")


def remove(path: str) -> None:
    """Remove a file or a link, if it exists."""
    try:
        os.unlink(path)
    except OSError:
        # A read-only file system also refuses to remove a file that it does not have.
        if os.path.lexists(path):
            raise
    else:
        sync_parent(path)


def sync_parent(path: str) -> None:
    """Save the creation, renaming or removal of a path, which fsync(2) of the file itself does not."""
    descriptor = os.open(os.path.dirname(path) or ".", os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def replace(path: str, content: bytes, mode: int = 0o644, *, uid: int | None = None) -> bool:
    """Replace a file atomically, unless it has that content.  Returns whether it changed."""
    if os.path.exists(path) and read_bytes(path) == content:
        return False

    temporary = os.path.join(os.path.dirname(path), f".new-{os.urandom(4).hex()}")
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    try:
        with open(descriptor, "wb") as file:
            if uid is not None:
                os.fchown(descriptor, uid, -1)
            os.fchmod(descriptor, mode)  # whatever the umask
            file.write(content)
            file.flush()
            os.fsync(descriptor)
        os.replace(temporary, path)
    finally:
        remove(temporary)
    sync_parent(path)
    return True
