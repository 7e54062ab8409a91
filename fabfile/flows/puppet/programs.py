"""The package of the nodes' programs, which the nodes of an earlier version lack until Puppet has run."""

from ...core.contract import LAUNCH, VERSION
from ...core.errors import ClusterError
from ...core.look import Question
from ...core.report import listed
from ..session import Session
from . import host, provision

# Puppet installs these files and the latest programs in one run.
_UNIT = "/etc/systemd/system/sirikata-job@.service"
_AGENT = "/usr/lib/ocf/resource.d/sirikata/address"
_HAS_PROGRAMS = f"test -x {LAUNCH} && test -e {_UNIT} && test -x {_AGENT}"
INSTALLED = Question(_HAS_PROGRAMS, lambda done: done.ok, checked=False)
# The launcher names the release of the package that is in use.
_PACKAGE = f"$(grep -o '/usr/lib/sirikata-cluster/python/[^\"]*' {LAUNCH})/sirikata_node"
_COMPLETE = Question(f'{_HAS_PROGRAMS} && test -d "{_PACKAGE}/depot"', lambda done: done.ok, checked=False)
_VERSION = f"$(sed -n 's/^VERSION = //p' \"{_PACKAGE}/contract.py\")"
_CURRENT = Question(f'test "{_VERSION}" -ge {VERSION}', lambda done: done.ok, checked=False)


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


def update_programs(session: Session) -> None:
    """Like install_programs(), and also if a node has an earlier version of the contract.

    Then a failure is only a warning, since these programs run most services as they did before.
    """
    session.ask(session.running(), _COMPLETE, _CURRENT)
    install_programs(session)
    current = session.answers(session.running(), _CURRENT)
    outdated = [name for name, is_current in current.items() if not is_current]
    if not outdated:
        return

    warning = (
        f"the programs on {listed(outdated)} are of an earlier version, and may ignore new options of"
        f" services. To update them: fab up {session.spec.name}"
    )
    if host.is_down(session):
        session.report.warn(warning)
        return
    silent = [node.name for node in session.members() if node.name not in current]
    try:
        provision.provision(session, skipped=silent)
    except ClusterError as error:
        session.report.warn(f"{warning}. The attempt has failed: {error}")
