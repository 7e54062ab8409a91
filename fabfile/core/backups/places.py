"""A place of backups is a folder that all nodes have, or one in S3.  It has a repository for each entry."""

import hashlib
from dataclasses import dataclass, field
from typing import Final

from ...node.shared.backups import ETC, Repository
from ..spec.backup import Backup
from ..spec.cluster import ClusterSpec

# The repository of secrets and certificates.  No database can have this id.
SECRETS: Final = "cluster.secrets"
# restic always encrypts.  With a known password, the repository alone is enough for a restore.
_KNOWN_PASSWORD = "sirikata-cluster"


@dataclass(frozen=True, kw_only=True)
class Access:
    """What nodes need to use a place.

    key         the access key of S3 and its secret; None: they need none, or have an instance profile
    passphrase  it encrypts the repositories; empty: anyone who can read the place can read the backups
    ca          the certificate that verifies the server; empty: the system's authorities do
    """

    key: tuple[str, str] | None = field(default=None, repr=False)
    passphrase: str = field(default="", repr=False)
    ca: str = ""

    @property
    def ca_file(self) -> str:
        """Named by its content, so that a new certificate can be tried beside the one in use."""
        return f"{ETC}/{hashlib.sha256(self.ca.encode()).hexdigest()[:12]}.crt" if self.ca else ""


@dataclass(frozen=True, kw_only=True)
class Entry:
    """A database, a volume, a Redis or a data folder, as far as backups concern it.

    repository  the name of its folder at the `place`; that is empty if it has no backups
    created     whether the cluster has had its data
    command     the command that restores it alone, with `{name}` for the cluster; empty if there is none
    """

    subject: str
    repository: str
    place: str
    created: bool
    command: str = ""


def is_bucket(place: str) -> bool:
    return place.startswith("s3://")


def in_use(spec: ClusterSpec) -> list[str]:
    """All places that a cluster writes or reads."""
    places = {spec.backup.to}
    places.update(database.backup for database in spec.databases)
    places.update(volume.backup for volume in spec.volumes)
    if spec.restore:
        places.update(spec.restore.read_only)
        places.update(place for _, place in spec.restore.sources)
    return sorted(places - {""})


def repository(place: str, name: str, cluster_id: str, access: Access) -> Repository:
    """The repository of that name, as the nodes' programs take it."""
    path, _, query = place.partition("?")
    options = dict(option.split("=", 1) for option in query.split("&") if option)
    variables = {
        "RESTIC_REPOSITORY": f"{path}/{name}",
        "RESTIC_PASSWORD": access.passphrase or _KNOWN_PASSWORD,
    }
    if is_bucket(place):
        region = options.get("region", "us-east-1")
        endpoint = options.get("endpoint", f"s3.{region}.amazonaws.com")
        variables["RESTIC_REPOSITORY"] = f"s3:https://{endpoint}/{path.removeprefix('s3://')}/{name}"
        variables["AWS_DEFAULT_REGION"] = region
    if access.key:
        variables |= {"AWS_ACCESS_KEY_ID": access.key[0], "AWS_SECRET_ACCESS_KEY": access.key[1]}
    if access.ca:
        variables["SSL_CERT_FILE"] = access.ca_file
    return Repository(place=place, cluster=cluster_id, variables=variables)


def scheduled(plain: Repository, backup: Backup) -> Repository:
    """A repository with the user's choice of `every` and `keep`."""
    chosen = plain.copy()
    if backup.hours:
        chosen["hours"] = backup.hours
    if backup.days:
        chosen["days"] = backup.days
    return chosen
