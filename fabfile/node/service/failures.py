"""How a failure of a service gets to the journal, to the alerts and to Pacemaker."""

import os
import syslog

from .. import files, ocf
from ..commands import run
from ..shared.contract import INSTANCE_SEPARATOR
from . import logs
from .parameters import Service, parameter

_SERVICE_FAILED = "/usr/lib/sirikata-cluster/service-failed"
_TIMEOUT = 3  # seconds


def log(reason: str) -> None:
    """Keep the whole reason.  The cause is often in its last words, and Pacemaker keeps only the first."""
    from ..events import spool  # slow to import, and every monitor operation starts this program

    resource = os.environ["OCF_RESOURCE_INSTANCE"].partition(INSTANCE_SEPARATOR)[0]
    syslog.openlog(f"service({resource})", syslog.LOG_PID, syslog.LOG_DAEMON)
    syslog.syslog(syslog.LOG_ERR, f"ERROR: {reason}")
    spool.notify(f"reason {resource} {parameter('CRM_meta_on_node')} {' '.join(reason.split())}")


def report(node: str, resource: str, start_failure: str = "") -> bool:
    """Tell Pacemaker of a failure that none of its operations has returned.  Returns whether it has heard."""
    return run(_SERVICE_FAILED, node, resource, start_failure).ok


def report_start(service: Service, failure: ocf.Failed, seconds: float) -> None:
    """Report a start that has failed in the background, in the form that crm_mon.py reads."""
    log(str(failure))
    logs.note_failed_start(service)
    reason = str(failure).encode("unicode_escape").decode()  # Pacemaker 2.1 damages other characters
    node = parameter("CRM_meta_on_node")
    is_heard = report(node, service.instance, f"{failure.code} {seconds:.1f} {reason}")
    if is_heard and failure.code != ocf.ERR_GENERIC:
        # As Pacemaker does after such a code, so that the next attempt is on another node.  This comes last:
        # the stop that it causes kills this process, and a count without a reported failure never expires.
        count = f"--name=fail-count-{service.instance}#start_0"
        run("attrd_updater", count, "--update=INFINITY", timeout=_TIMEOUT)


def repeat_if_forgotten(service: Service) -> None:
    """After each failure of the recurring monitor, of which Pacemaker hears only the first in a row.

    If it is busy for longer than `failure-timeout`, it forgets that one, and takes the service for running.
    """
    if not os.path.exists(service.failing_file):
        files.replace(service.failing_file, b"")
        return

    from . import cluster  # slow to import

    node = parameter("CRM_meta_on_node")
    status = cluster.status()
    if status and cluster.runs(status, service.instance, node):
        report(node, service.instance)
