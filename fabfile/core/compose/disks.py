"""Code and databases get replicated disks.  The services that share one run on one node."""

from . import contents, sources
from .draft import Draft
from .syntax import Mount

# Each takes its whole size on three nodes, whose own disks may have only 8 GiB.
_DATABASE_SIZE = "2G"
_OTHER_SIZE = "1G"


def choose(draft: Draft) -> None:
    project = draft.project
    for name in draft.containers:
        for mount in contents.all_mounts(project, name):
            if content := contents.unfit_for_volume(project, name, mount):
                draft.disks.setdefault(sources.identity(project, name, mount), content)


def is_disk(draft: Draft, name: str, mount: Mount) -> bool:
    return sources.identity(draft.project, name, mount) in draft.disks


def has_disk(draft: Draft, name: str) -> bool:
    return any(is_disk(draft, name, mount) for mount in contents.all_mounts(draft.project, name))


def partners(draft: Draft, name: str, mount: Mount) -> list[str]:
    """The id of the first service with the same disk, unless it is that one."""
    sharers = sources.sharers(draft.project, name, mount)
    first = next((other for other in sharers if other in draft.entries and other not in draft.servers), "")
    if not first:
        return []
    draft.project.note("replaced", f"{name} runs on the node of {first}, whose disk it shares")
    return [draft.ids[first]]


def options(draft: Draft, source: str) -> dict[str, str]:
    """The entry of the volume that replaces those files."""
    content = draft.disks.get(source)
    if content is None:
        return {}
    size = _DATABASE_SIZE if content in (contents.DATABASE, contents.LIKELY_DATABASE) else _OTHER_SIZE
    text = (
        f"the volume {draft.volumes[source]} has {content}, so it gets a disk. Check that {size} are enough"
    )
    draft.project.note("to-do", text)
    return {"disk": size}
