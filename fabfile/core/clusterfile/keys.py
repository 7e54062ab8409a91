"""The keys of a cluster file.  Those of options follow from their declarations."""

from collections.abc import Mapping
from dataclasses import fields
from typing import Final

from ..spec import backup, database, dns, redis, volume
from ..spec.alerts import Alert
from ..spec.cluster import CLUSTER_OPTIONS
from ..spec.options import Option
from ..spec.software import Kind


def word(field: str) -> str:
    """The key that sets a field."""
    return field.replace("_", "-")


def _options(section: str) -> dict[str, Option]:
    return {option.word: option for option in CLUSTER_OPTIONS.values() if option.section == section}


OPTIONS: Final[Mapping[str, Option]] = _options("")
EC2_OPTIONS: Final[Mapping[str, Option]] = _options("ec2")
DATABASE_OPTIONS: Final[Mapping[str, Option]] = {option.word: option for option in database.DATABASE_OPTIONS}
BACKUP_OPTIONS: Final[Mapping[str, Option]] = {option.word: option for option in backup.BACKUP_OPTIONS}
DNS_OPTIONS: Final[Mapping[str, Option]] = {option.word: option for option in dns.DNS_OPTIONS}
VOLUME_OPTIONS: Final[Mapping[str, Option]] = {option.word: option for option in volume.VOLUME_OPTIONS}
REDIS_OPTIONS: Final[Mapping[str, Option]] = {option.word: option for option in redis.REDIS_OPTIONS}
# The key that makes an entry of `services` a Redis.  In a service, it names one.
REDIS: Final = "redis"
NEEDS: Final[Mapping[str, Kind]] = {"packages": "package", "users": "user", "classes": "class"}
# The other keys at the top, each with its description.
SECTIONS: Final[Mapping[str, str]] = {
    "name": "the cluster's name: lower-case letters, digits, dashes",
    "app": "makes this the file of one application, which shares the cluster with others",
    "prefix": "whether the application's name starts its ids and secrets in the cluster (default: true)",
    "allow": "the other applications that may use an entry of this file, by its id",
    "ec2": "the options of machines on EC2",
    "hosts": "your own hosts, each as [user@]host[:port] or with its settings",
    "defaults": "default settings for all hosts",
    "node-types": "the type of a node, by its index",
    "operators": "the public SSH key of each operator, or the path of its file, by name",
    "packages": "Debian packages of the nodes",
    "users": "system users of the nodes",
    "classes": "Puppet classes of the nodes",
    "puppet-code": "the folder with your Puppet modules and Hiera data",
    "files": "files and folders to install on the nodes",
    "volumes": "the folders that services share, with a replica on three nodes, by name",
    "services": "the services, databases and Redis servers, by id",
    "secrets-file": (
        "a private file of NAME=VALUE lines; it supplies the secrets that are not in your environment"
    ),
    "backup": "where all databases, volumes, Redis, data folders, secrets and certificates are backed up",
    "dns": "the DNS provider at which the cluster keeps the records of its domains",
    "alerts": "the receivers of alerts, by id",
    "heartbeat": "the name of the secret with a URL that the cluster requests each minute",
}
TOP: Final = ("name", *OPTIONS, *(key for key in SECTIONS if key != "name"))
# Those that the file of an application may have.
OF_APPLICATIONS: Final = (
    *("name", "app", "prefix", "allow"),
    *("packages", "users", "volumes", "services", "secrets-file"),
)
NEED_KEYS: Final = ("name", "type")
FILE_KEYS: Final = ("path", "source", "sudo", "type")
# The keys of a receiver, each with whether it is a list.
ALERT_KEYS: Final[Mapping[str, bool]] = {
    field.name: field.default == () for field in fields(Alert) if field.name != "id"
}
# The key of a service that is no option: the reader turns it into `env`.
ENV_FILE: Final = "env-file"
# The folder in which `init` keeps secrets.  It is part of no source and no build.
SECRETS_FOLDER: Final = ".cluster-secrets"
