"""Remaining EC2 resources of this tool, of known and unknown clusters: list and delete them."""

from collections.abc import Sequence

from ..core.ec2.audit import Audit, Holdings, Remainder, ended, remainders
from ..core.errors import ClusterError, Problem, UsageError, named
from ..core.preview import Step
from ..core.printable import plural
from ..core.report import Report
from ..core.spec.cluster import ClusterSpec
from ..effects import changes
from ..effects.providers.ec2 import instances
from ..effects.providers.ec2.api import Api
from ..effects.providers.ec2.catalog import allowed_regions, in_region
from ..effects.ssh.fan_out import at_once
from ..effects.store import home, traces
from ..effects.store.store import Store

# The word for every region that the account may use.
EVERYWHERE = "all"
_KIND = "ec2"  # of resources that `remove` has deleted, in removed.json


def audit(region: str, report: Report) -> Audit:
    """The remaining resources in that region, or in `all`.

    Empty: the user's region and those of known clusters.  The regions are queried at once.  Raises
    ClusterError if no region responds.
    """
    known = _known(report)
    if region == EVERYWHERE:
        names = allowed_regions(Api())
    elif region:
        names = [in_region(region).region]
    else:
        own, named = Api(), {spec.ec2.region for spec in known.values() if spec.ec2.region}
        names = sorted(named | ({own.region} if own.has_region or not named else set()))
    apis = {name: Api(name) for name in names}
    for api in apis.values():
        _ = api.region, api.credentials_source  # boto3 creates its clients one at a time

    def look(name: str) -> Holdings | ClusterError:
        try:
            return instances.holdings(apis[name])
        except ClusterError as error:
            return error

    with report.step(f"check {plural(len(names), 'region')}"):
        looked = at_once(names, look)
    failed = {
        name: error for name, error in zip(names, looked, strict=True) if isinstance(error, ClusterError)
    }
    if len(failed) == len(names):
        raise next(iter(failed.values()))
    found = [
        each for holdings in looked if isinstance(holdings, Holdings) for each in remainders(holdings, known)
    ]
    return Audit(
        regions=tuple(name for name in names if name not in failed),
        remainders=tuple(found),
        unasked={name: str(error) for name, error in failed.items()},
    )


def remove(ids: Sequence[str], region: str, report: Report) -> list[Remainder]:
    """Delete orphaned resources by their ids; returns them.

    Deleted ids are recorded, so that an interrupted command can be repeated.  Raises UsageError with every
    resource that belongs to a cluster, or that this tool did not create.
    """
    if not ids:
        text = f"{named('ids')} is empty. To list the remains of deleted clusters: fab ec2.audit --region=all"
        raise UsageError([Problem("", "ids", text)])
    api, known = in_region(region), _known(report)
    holdings = instances.holdings(api)
    gone = {each: "removed" for each in ids if traces.find(_KIND, each)} | ended(holdings)
    found = {each.id: each for each in remainders(holdings, known) if each.id not in ended(holdings)}
    missing = [each for each in ids if each not in found and each not in gone]
    wanted = [found[each] for each in dict.fromkeys(ids) if each in found]
    refused = [each for each in wanted if not each.orphaned or each.kind == "security group"]
    problems = [
        f"{each.id} is a security group. To delete it: {each.end}"
        if each.kind == "security group"
        else f"{each.id} belongs to the cluster {each.cluster}. To delete it: {each.end}"
        for each in refused
    ]
    if missing:
        problems.append(
            f"{', '.join(missing)}: not created by this tool, or not in {api.region}. To list its resources:"
            " fab ec2.audit --region=all"
        )
    if problems:
        raise UsageError(problems)
    for ended_id in (each for each in dict.fromkeys(ids) if each not in found):
        report.note(f"{ended_id} is {gone[ended_id]}: nothing to do")
    changes.begin(*(Step(each.id, f"delete the {each.kind}") for each in wanted))
    for each in wanted:
        traces.leave(_KIND, each.id, each.id)
        instances.remove(api, each)
    return wanted


def _known(report: Report) -> dict[str, ClusterSpec]:
    """The specifications on this machine that are on EC2, by their cluster's id."""
    found = {}
    for name in home.names():
        try:
            spec = Store(name).spec()
        except ClusterError as error:
            report.warn(f"{name} is treated as unknown: {error}")
            continue
        if spec.provider == "ec2":
            found[spec.id] = spec
    return found
