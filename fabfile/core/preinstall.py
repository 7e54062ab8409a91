"""The packages that local nodes have before they boot: data/local/packages.bash."""

import shlex

from .look import Question
from .postgresql import patroni
from .spec import replicas
from .spec.cluster import ClusterSpec
from .spec.database import NO_ADDRESS, VERSIONS
from .templates import script


def installation(spec: ClusterSpec) -> str:
    """A script that installs what every node of a cluster needs beyond its image; empty if that is nothing.

    Clusters with the same packages get the same script, and so share its result.
    """
    version = VERSIONS[spec.suite]
    databases = [database for database in spec.databases if database.version in (0, version)]
    packages = _users_packages(spec)
    has_routes = any(service.domains or service.publish or service.image for service in spec.services)
    storage = replicas.packages(spec)
    is_proxied = (
        has_routes or bool(spec.redis) or any(database.address == NO_ADDRESS for database in spec.databases)
    )
    if not (databases or packages or storage or is_proxied):
        return ""

    files = ["local/preinstall.sh"]
    if databases:
        files = ["puppet/applied.sh", "postgresql/install.sh", *files]
    return script(
        *files,
        version=version,
        locales=sorted({locale for database in databases for locale in patroni.locales(database)}),
        backup="yes" if any(database.backup for database in databases) else "",
        proxied="yes" if is_proxied else "",
        packages=",".join(packages),
        storage=storage,
        images="yes" if any(service.image for service in spec.services) else "",
    )


def has_database_packages(spec: ClusterSpec) -> Question[bool]:
    """Whether a node has the packages of a database, and those of the user, which may be extensions."""
    packages = [f"postgresql-{VERSIONS[spec.suite]}", "patroni", "etcd-server", *_users_packages(spec)]
    query = shlex.join(["dpkg-query", "--show", "--showformat=${db:Status-Status} ", *packages])
    return Question(query, lambda done: done.ok and set(done.out.split()) == {"installed"}, checked=False)


def _users_packages(spec: ClusterSpec) -> list[str]:
    return sorted(need.name for need in spec.software.needs if need.kind == "package" and not need.type)
