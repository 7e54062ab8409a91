"""The package of the nodes' programs, which the nodes of an earlier version lack until Puppet has run."""

from ...core.contract import LAUNCH
from ...core.errors import ClusterError
from ...core.look import Question
from ..session import Session
from . import host, provision

# Puppet installs these files and the latest programs in one run.
_UNIT = "/etc/systemd/system/sirikata-job@.service"
_AGENT = "/usr/lib/ocf/resource.d/sirikata/address"
_HAS_PROGRAMS = f"test -x {LAUNCH} && test -e {_UNIT} && test -x {_AGENT}"
INSTALLED = Question(_HAS_PROGRAMS, lambda done: done.ok, checked=False)
# The latest of them.  The launcher names the release of the package that is in use.
_HAS_LATEST = f'test -d "$(grep -o \'/usr/lib/sirikata-cluster/python/[^"]*\' {LAUNCH})/sirikata_node/depot"'
_COMPLETE = Question(f"{_HAS_PROGRAMS} && {_HAS_LATEST}", lambda done: done.ok, checked=False)


def install_programs(session: Session) -> list[str]:
    """Run Puppet if a running node lacks a part of the package.  Returns the changes.

    A dead node does not prevent that: it gets the package from its next Puppet run.
    """
    installed = session.answers(session.running(), _COMPLETE)
    if all(installed.values()):
        return []
    if host.is_down(session):
        raise ClusterError(
            "the nodes have the programs of an earlier version, and the Puppet master is down."
            f" Once it is back or replaced: fab up {session.spec.name}"
        )
    silent = [node.name for node in session.members() if node.name not in installed]
    return provision.provision(session, skipped=silent)
