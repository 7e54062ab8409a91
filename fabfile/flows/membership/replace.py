"""Replace the machine of a node, which keeps its name and its index."""

from dataclasses import replace

from ...core.errors import Problem, UsageError, named
from ...core.spec.ec2 import LARGEST_DISK, SMALLEST_DISK
from .. import adhoc, storage
from ..data import restore as data_restore
from ..data import save as data_save
from ..machines import terminate
from ..pacemaker import quorum, settling
from ..puppet import programs
from ..session import Session
from . import add


def clear(session: Session, index: int, *, host: str = "", instance_type: str = "", disk: str = "") -> None:
    """Terminate the machine of that node, dead or alive; `up` then launches a new one.

    Its services move to the others first.  `host`: the new host of an ad-hoc cluster, `[user@]host[:port]`;
    `instance_type` and `disk`: of the new machine on EC2, and of all later ones.  Raises UsageError if the
    cluster would lose its quorum.
    """
    spec = session.spec
    is_adhoc = session.spec.provider == "adhoc"
    problems = []
    if host and not is_adhoc:
        problems.append(add.hosts_only(spec, "host"))
    if is_adhoc and not host:
        text = f"a cluster of your own hosts needs the new host: add {named('host')}=[user@]host[:port]"
        problems.append(Problem("", "host", text))
    for field, value in (("instance_type", instance_type), ("disk", disk)):
        if value and spec.provider != "ec2":
            text = f"{named(field)} applies to EC2, but this cluster is on {spec.provider}"
            problems.append(Problem("", field, text))
    if disk and not (disk.isdecimal() and SMALLEST_DISK <= int(disk) <= LARGEST_DISK):
        text = f"{named('disk')} must be a number of GiB from {SMALLEST_DISK} to {LARGEST_DISK}, got {disk!r}"
        problems.append(Problem("", "disk", text))
    if problems:
        raise UsageError(problems)
    data_restore.require_present(session)

    if instance_type or disk:
        ec2 = replace(spec.ec2, instance_type=instance_type or spec.ec2.instance_type)
        ec2 = replace(ec2, disk=disk or spec.ec2.disk)
        session.save_spec(replace(spec, ec2=ec2))
    if not host:
        terminate.terminate_node(session, index)
        return

    node = next((member for member in session.members() if member.index == index), None)
    if node is not None and node.running:
        if problem := quorum.loss(session, node) or storage.loss(session, node):
            raise UsageError(problem)
        data_save.check(session, [node])
        settling.require_leave(session, node)
        programs.update_if_possible(session)
        data_save.save(session, [node])
        terminate.end_node(session, node)
    adhoc.substitute(session, index, host)
