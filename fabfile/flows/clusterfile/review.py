"""What `plan` says about a file besides its steps."""

from ...core.clusterfile.edits import edits
from ...core.clusterfile.read import ClusterFile
from ...core.ec2 import account
from ...core.preview import FilePlan
from ...core.survival import design
from ..session import Session
from . import apply, wanted


def plan(session: Session, file: ClusterFile) -> FilePlan:
    """In a dry run, announce the steps of a file.  Returns the rest of its plan."""
    # First, since the dry run pretends to change these.
    saved = session.spec
    is_new = session.unused
    is_blank = wanted.is_blank(session)

    unmanaged = apply.plan(session, file)

    if is_blank and file.has_cluster:
        final = account.with_profile(file.spec, file.spec, to_fence=True)
    else:
        final = edits(saved, file, is_new=is_new).final
    return FilePlan(
        name=saved.name,
        unmanaged=tuple(unmanaged),
        unchecked=tuple(session.shortfalls),
        survival=design.survival(final),
    )
