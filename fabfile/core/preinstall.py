"""The packages that local nodes have before they boot: data/local/packages.bash."""

from .postgresql import patroni
from .spec.cluster import ClusterSpec
from .spec.database import NO_ADDRESS, VERSIONS
from .templates import script


def installation(spec: ClusterSpec) -> str:
    """A script that installs what every node of a cluster needs beyond its image; empty if that is nothing.

    Clusters with the same packages get the same script, and so share its result.
    """
    version = VERSIONS[spec.suite]
    databases = [database for database in spec.databases if database.version in (0, version)]
    packages = sorted(need.name for need in spec.software.needs if need.kind == "package" and not need.type)
    has_domains = any(service.domains for service in spec.services)
    is_proxied = has_domains or any(database.address == NO_ADDRESS for database in spec.databases)
    if not (databases or packages or is_proxied):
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
    )
