"""Change the options of an existing cluster in its specification; `up` then applies them."""

from ..core.preview import Step
from ..core.spec.link import OFF
from ..core.spec.options import as_text
from ..core.spec.request import Request
from ..effects import changes
from . import ec2
from .corosync import link
from .membership import add
from .session import Session


def change_options(session: Session, request: Request, *, force: bool, shrink: bool) -> Session:
    """Save the stated options.  Returns the session with them.

    Raises UsageError, before any change, if one of them cannot change in place.
    """
    target = request.apply_to(session.spec)

    session = add.to_size(session, target.size, shrink=shrink, force=force)
    session = ec2.with_profile(session, target.ec2.instance_profile)
    if "ec2.ttl" in request.stated:  # the same lifetime starts again
        session = ec2.with_ttl(session, target.ec2.ttl)
    session = link.choose(session, target.link or OFF)

    # The other options need no step of their own.
    target = request.apply_to(session.spec)
    if target == session.spec:
        return session
    for option in request.options:
        value = option.value_in(target)
        if value != option.value_in(session.spec):
            changes.announce(Step(target.name, f"save the option {option.name}: {as_text(value)}"))
    return session.save_spec(target)
