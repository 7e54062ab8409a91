"""The commands that add and revoke operators.  Each states a `Wanted`, and runs the loop."""

from dataclasses import replace

from ..core.clusterfile.wanted import Wanted
from ..core.errors import NotFound, UsageError, shown
from ..core.preview import Step
from ..core.report import listed
from ..core.spec import operators as specification
from ..core.spec.cluster import ClusterSpec
from ..core.spec.operators import CREATOR, Operator, public_key
from ..core.team.operators import with_operators
from ..effects.files.text import read_text
from . import loop, settings
from .phase import always
from .session import Session
from .team.operators import creator_key, deliver, overview


def add(session: Session, name: str, key: str) -> None:
    """Let all machines accept a key: the line of a .pub file, or its path.  It replaces one of that name."""
    # Any other text is not shown, since it may be a private key.
    is_path = key.endswith(".pub") and not public_key(key)
    operator = Operator(name, public_key(read_text(key) if is_path else key))
    others = [other for other in session.spec.operators if other.name != name]
    if problems := specification.problems([*others, operator]):
        raise UsageError(problems)
    _change(session, with_operators(session.spec, [*others, operator]), Step(name, "accept its key"))


def remove(session: Session, name: str) -> None:
    """Revoke the key of an operator on all machines.  Raises NotFound, UsageError."""
    spec = session.spec
    known = [operator.name for operator in overview(session)]
    if name not in known:
        raise NotFound(f"no operator {shown(name)} in {spec.name!r} (known: {listed(known) or 'none'})")
    if name != CREATOR:
        wanted = with_operators(spec, [operator for operator in spec.operators if operator.name != name])
    elif session.store.secret("ssh_key") is None:
        wanted = replace(spec, revoked=(*spec.revoked, creator_key(session)))
    else:
        raise UsageError(f"you log in with the key of the {CREATOR}. Let another operator revoke it")
    _change(session, wanted, Step(name, "revoke its key"))


def _change(session: Session, spec: ClusterSpec, step: Step) -> None:
    steps = [] if spec == session.spec else [step]
    loop.run(session, settings.of_command(Wanted(settings=spec), *steps), always(deliver))
