"""Remaining EC2 resources of this tool, of known and unknown clusters: list and delete them."""

from collections.abc import Mapping, Sequence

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

    Empty: the user's region and the regions of known clusters.  The regions are queried at once.  Raises
    ClusterError if no region responds.
    """
    known = _known_specs(report)
    names = _regions(region, known)
    apis = {name: Api(name) for name in names}
    for api in apis.values():
        _ = api.region, api.credentials_source  # boto3 creates its clients one at a time

    def look(name: str) -> Holdings | ClusterError:
        try:
            return instances.holdings(apis[name])
        except ClusterError as error:
            return error

    with report.step(f"check {plural(len(names), 'region')}"):
        answers = at_once(names, look)

    resources: list[Remainder] = []
    errors = {}
    for name, answer in zip(names, answers, strict=True):
        if isinstance(answer, ClusterError):
            errors[name] = answer
        else:
            resources += remainders(answer, known)
    if len(errors) == len(names):
        raise errors[names[0]]
    return Audit(
        regions=tuple(name for name in names if name not in errors),
        remainders=tuple(resources),
        unasked={name: str(error) for name, error in errors.items()},
    )


def _regions(region: str, known: Mapping[str, ClusterSpec]) -> list[str]:
    """The regions that audit() searches."""
    if region == EVERYWHERE:
        return allowed_regions(Api())
    if region:
        return [in_region(region).region]
    regions = {spec.ec2.region for spec in known.values() if spec.ec2.region}
    default_api = Api()
    if default_api.has_region or not regions:
        regions.add(default_api.region)
    return sorted(regions)


def remove(ids: Sequence[str], region: str, report: Report) -> list[Remainder]:
    """Delete orphaned resources by their ids; returns them.

    Deleted ids are recorded, so that an interrupted command can be repeated.  Raises UsageError with every
    resource that belongs to a cluster, or that this tool did not create.
    """
    if not ids:
        text = f"{named('ids')} is empty. To list the remains of deleted clusters: fab ec2.audit --region=all"
        raise UsageError([Problem("", "ids", text)])
    api = in_region(region)
    known = _known_specs(report)
    holdings = instances.holdings(api)
    final_states = ended(holdings)
    resources = {resource.id: resource for resource in remainders(holdings, known)}

    targets = []
    gone = {}
    missing = []
    for resource_id in dict.fromkeys(ids):
        if resource_id in final_states:
            gone[resource_id] = final_states[resource_id]
        elif resource_id in resources:
            targets.append(resources[resource_id])
        elif traces.find(_KIND, resource_id):
            gone[resource_id] = "removed"
        else:
            missing.append(resource_id)

    problems = _refusals(targets)
    if missing:
        problems.append(
            f"{', '.join(missing)}: not created by this tool, or not in {api.region}. To list its resources:"
            " fab ec2.audit --region=all"
        )
    if problems:
        raise UsageError(problems)

    for resource_id, state in gone.items():
        report.note(f"{resource_id} is {state}: nothing to do")
    changes.begin(*(Step(target.id, f"delete the {target.kind}") for target in targets))
    for target in targets:
        traces.leave(_KIND, target.id, target.id)
        instances.remove(api, target)
    return targets


def _refusals(targets: Sequence[Remainder]) -> list[str]:
    """A sentence for each resource that another command has to delete."""
    problems = []
    for target in targets:
        if target.kind == "security group":
            problems.append(f"{target.id} is a security group. To delete it: {target.end}")
        elif not target.orphaned:
            problems.append(
                f"{target.id} belongs to the cluster {target.cluster}. To delete it: {target.end}"
            )
    return problems


def _known_specs(report: Report) -> dict[str, ClusterSpec]:
    """The specifications on this machine that are on EC2, by their cluster's id."""
    specs = {}
    for name in home.names():
        try:
            spec = Store(name).spec()
        except ClusterError as error:
            report.warn(f"{name} is treated as unknown: {error}")
            continue
        if spec.provider == "ec2":
            specs[spec.id] = spec
    return specs
