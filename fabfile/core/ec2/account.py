"""What a cluster needs of an AWS account beside its instances, and the names of what it creates there."""

from collections.abc import Iterable
from dataclasses import replace

from ..backups.places import in_use
from ..errors import Problem, named
from ..spec.cluster import ClusterSpec
from ..spec.database import Database
from ..spec.proxy import NONE

# The region of a repository without one.
DEFAULT_REGION = "us-east-1"


def own_name(spec: ClusterSpec) -> str:
    """The name of the cluster's own security group, and of its own instance profile."""
    return f"sirikata-{spec.id}"


def needs_profile(spec: ClusterSpec) -> bool:
    """Whether its nodes call AWS: to move an address, or for backups."""
    has_address = any(service.address for service in spec.services) or spec.proxy_address not in ("", NONE)
    return has_address or any(database.ip for database in spec.databases) or bool(buckets(in_use(spec)))


def with_profile(spec: ClusterSpec, final: ClusterSpec, *, to_fence: bool) -> ClusterSpec:
    """The specification with its own instance profile, if it names none and will need one.

    `to_fence`: fencing is reason enough.
    """
    is_needed = needs_profile(final) or (to_fence and final.fencing)
    if spec.provider != "ec2" or spec.ec2.instance_profile or not is_needed:
        return spec
    return replace(spec, ec2=replace(spec.ec2, instance_profile=own_name(spec)))


def buckets(of_backups: Iterable[str]) -> list[str]:
    """The places of backups in Amazon's S3, each as BUCKET or BUCKET/FOLDER."""
    places = set()
    for text in of_backups:
        place, _, query = text.partition("?")
        if place.startswith("s3://") and "endpoint=" not in query:
            places.add(place.removeprefix("s3://"))
    return sorted(places)


def bucket_statements(places: Iterable[str], partition: str) -> list[dict[str, object]]:
    """The statements of IAM for those places (pgBackRest's user guide, "S3 policy"), also for restic."""
    statements: list[dict[str, object]] = []
    for place in places:
        bucket = f"arn:{partition}:s3:::{place.partition('/')[0]}"
        objects = f"arn:{partition}:s3:::{place}/*"
        actions = ["s3:DeleteObject", "s3:GetObject", "s3:PutObject"]
        statements.append({"Effect": "Allow", "Action": "s3:ListBucket", "Resource": bucket})
        statements.append({"Effect": "Allow", "Action": actions, "Resource": objects})
    return statements


def backup_problems(spec: ClusterSpec, database: Database) -> list[Problem]:
    """Why the nodes could not use a new place for the backups of a database."""
    text = _place_problem(spec, database.backup)
    return [Problem(database.id, "to", f"{named('to')}: {text}")] if text else []


def file_problems(existing: ClusterSpec, final: ClusterSpec) -> list[Problem]:
    """The same for all places of a cluster file."""
    problems = []
    if text := _place_problem(existing, final.backup.to):
        problems.append(Problem("", "backup/to", f"backup: {text}"))
    for database in final.databases:
        if database.backup != final.backup.to:
            problems += backup_problems(existing, database)
    for volume in final.volumes:
        text = _place_problem(existing, volume.backup)
        if text and volume.backup != final.backup.to:
            problems.append(Problem(volume.subject, "backup", f"{named('backup')}: {text}"))
    return problems


def _place_problem(spec: ClusterSpec, place: str) -> str:
    if spec.provider != "ec2" or place in in_use(spec) or not place.startswith("s3://"):
        return ""
    if not buckets([place]):
        return "nodes on EC2 log in with their role, which only AWS knows: use a bucket of AWS"
    if "region=" not in place and spec.ec2.region != DEFAULT_REGION:
        return f"name the region of the bucket, as in {place}?region={spec.ec2.region}"
    return ""
