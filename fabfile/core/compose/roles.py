"""What a container is for, as its image, its mounts, its variables and its command tell."""

import re

from ..spec.mounts import contains
from . import images, syntax
from .project import Project, remembered

# The key by which a server stays the container that it is.
KEEP = "x-keep-container"
POSTGRESQL = ("postgres", "postgresql", "pgvector", "postgis")
_POSTGRESQL_FOLDERS = ("/var/lib/postgresql", "/bitnami/postgresql")
# Words in the names of images whose extensions Debian lacks.
_OTHER_POSTGRESQL = re.compile("timescale|supabase|citus|paradedb|vectorchord|pgvecto[-.]rs")
_REDIS = ("redis", "valkey")
# The folder of each database whose files are unsafe in a volume, and too slow there.
_DATA_FOLDERS = {
    **dict.fromkeys(("mysql", "mysql-server", "mariadb", "percona", "percona-server"), "/var/lib/mysql"),
    **dict.fromkeys(("mongo", "mongodb", "mongodb-community-server"), "/data/db"),
    **dict.fromkeys(("clickhouse", "clickhouse-server"), "/var/lib/clickhouse"),
    "elasticsearch": "/usr/share/elasticsearch/data",
    "opensearch": "/usr/share/opensearch/data",
    "influxdb": "/var/lib/influxdb2",
    "couchdb": "/opt/couchdb/data",
    "cassandra": "/var/lib/cassandra",
}
# The cluster's Redis lacks their modules.  Their folder says nothing, since many applications have it.
_OTHER_REDIS = ("redis-stack", "redis-stack-server", "redismod", "redisearch", "keydb", "dragonfly")
_FURTHER_DATA_FOLDERS = (
    *("/var/lib/influxdb", "/home/postgres/pgdata", *_POSTGRESQL_FOLDERS),
    *("/bitnami/mysql", "/bitnami/mariadb", "/bitnami/mongodb", "/bitnami/elasticsearch"),
)
# Servers that many projects run without a mount, since they can do without their files.
_STORES = ("rabbitmq", "minio", "meilisearch", "typesense", "solr", "qdrant", "nats", "kafka", "redpanda")
_STORE_FOLDERS = {
    "rabbitmq": "/var/lib/rabbitmq",
    "meilisearch": "/meili_data",
    "solr": "/var/solr",
    "qdrant": "/qdrant/storage",
}
_DASHBOARD_FOLDERS = ("/var/lib/grafana", "/prometheus")
_STORE_VARIABLES = ("MINIO_ROOT_USER", "TYPESENSE_DATA_DIR")
# For developers and administrators, often without a login.
_TOOLS = re.compile(
    "mailpit|mailhog|maildev|mailcatcher|smtp4dev|inbucket|adminer|pgadmin|pgweb|phpmyadmin|mongo-express"
    "|redis-?(commander|insight)|flower|kibana|opensearch-dashboards|prometheus|jaeger"
    "|logstash|fluentd|fluent-bit|opentelemetry-collector"
)
# They look after Docker, or after certificates.
_CARETAKERS = (
    "watchtower",
    "autoheal",
    "portainer",
    "portainer-ce",
    "dozzle",
    "docker-socket-proxy",
    "certbot",
)
_PREPARATION = re.compile(r"migrat|\binit\b|set-?up|seed|prepare|prestart|upgrade|create-?bucket")


def is_postgresql(project: Project, name: str) -> bool:
    """Whether the cluster's PostgreSQL can replace a container."""
    if _is_kept(project, name) or _OTHER_POSTGRESQL.search(images.origin(project, name)):
        return False
    if images.program(project, name) in POSTGRESQL:
        return _runs(project, name, "postgres")
    has_variables = any(key.startswith("POSTGRES") for key in project.services[name]["environment"])
    return has_variables and bool(_written_folder(project, name, _POSTGRESQL_FOLDERS))


def is_redis(project: Project, name: str) -> bool:
    """Whether the cluster's Redis can replace a container."""
    if _is_kept(project, name):
        return False
    return images.program(project, name) in _REDIS and _runs(project, name, "(redis|valkey)-server")


def _is_kept(project: Project, name: str) -> bool:
    return syntax.is_true(project.services[name].get(KEEP))


def _runs(project: Project, name: str, server: str) -> bool:
    """Whether a container runs the server of its image, and not one of the clients in it."""
    words = images.command_line(project, name)
    if not words or words[0].startswith("-") or re.search(r"entrypoint\.sh( -|$)", " ".join(words)):
        return True
    start_of_command = r"(^|[\n;&]|\bexec|-\w*c|entrypoint\.sh)\s*(\S*/)?"
    return bool(re.search(rf"{start_of_command}({server}|run\.sh)(\s|$)", " ".join(words)))


@remembered
def data_folder(project: Project, name: str) -> str:
    """Where a database that the cluster does not replace has its files; empty for any other container."""
    service = project.services[name]
    program = images.program(project, name)
    is_other_redis = program in _OTHER_REDIS or (program in _REDIS and _is_kept(project, name))
    if is_other_redis and _runs(project, name, r"[\w-]+-server|dragonfly"):
        return "/data"
    usual = _DATA_FOLDERS.get(program, "")
    if program in POSTGRESQL or _OTHER_POSTGRESQL.search(program):
        usual = _postgresql_folder(project, name)
    stated = re.findall(r"--(?:datadir|dbpath)[= ](\S+)", " ".join(service.get("command", ())))
    folders = (*stated, *_DATA_FOLDERS.values(), *_FURTHER_DATA_FOLDERS)
    if mounted := _written_folder(project, name, folders):
        return mounted
    is_server = _runs(project, name, "mysqld|mariadbd|mongod|postgres|influxd")
    return (stated or [usual])[0] if usual and is_server else ""


def _postgresql_folder(project: Project, name: str) -> str:
    """From version 18 on, the official image has its data in a folder that is named after the version."""
    service = project.services[name]
    if stated := service["environment"].get("PGDATA"):
        # A mount above it has the data already.
        mounted = [target for target in service.get("volumes", {}) if contains(target, stated)]
        return str(max(mounted, key=len, default=stated))
    version = re.search(r"(?::|pg)(9|[1-9][0-9])\b", images.origin(project, name))
    is_recent = int(version[1]) >= 18 if version else images.program(project, name) == "postgres"
    return "/var/lib/postgresql" if is_recent else "/var/lib/postgresql/data"


def _written_folder(project: Project, name: str, folders: tuple[str, ...]) -> str:
    """The first path in one of those folders at which a container has a writable mount."""
    for mount in project.services[name].get("volumes", {}).values():
        is_writable = mount.kind != "tmpfs" and not mount.is_read_only and not project.has_file(mount.source)
        if is_writable and any(contains(folder, mount.target) for folder in folders):
            return str(mount.target)
    return ""


def is_store(project: Project, name: str) -> bool:
    service = project.services[name]
    has_variable = not set(_STORE_VARIABLES).isdisjoint(service["environment"])
    return (
        images.program(project, name) in _STORES
        or bool(_written_folder(project, name, (*_STORE_FOLDERS.values(),)))
        or (has_variable and service.get("command", [])[:1] == ["server"])
    )


def store_folder(project: Project, name: str) -> str:
    """The mount in which a queue, an index or the like keeps its files; empty if it has none."""
    if mounted := _written_folder(project, name, (*_STORE_FOLDERS.values(), *_DASHBOARD_FOLDERS)):
        return mounted
    usual = ("/data", "/export", "/storage", "/bitnami", "/var/lib")
    stated = [*project.services[name].get("command", ()), *project.services[name]["environment"].values()]
    folders = (*usual, *re.findall(r"(?<![^\s=])/[\w./-]+", " ".join(stated)))
    return _written_folder(project, name, folders) if is_store(project, name) else ""


def usual_store_folder(project: Project, name: str) -> str:
    """Where a store without a mount has its files; empty if that is unknown."""
    program = images.program(project, name)
    if program == "minio":
        stated = re.search(r"\bserver\s(?:.*\s)?(/[\w./-]+)", " ".join(images.command_line(project, name)))
        return stated[1] if stated else ""
    return _STORE_FOLDERS.get(program, "")


def is_application(project: Project, name: str) -> bool:
    """Whether a container is neither a tool nor a well-known server of data."""
    is_tool = _TOOLS.search(f"{images.program(project, name)} {name}")
    return not (is_tool or is_store(project, name) or data_folder(project, name))


def is_caretaker(project: Project, name: str) -> bool:
    return images.program(project, name) in _CARETAKERS


def is_awaited_to_complete(project: Project, name: str) -> bool:
    return name in _awaited_to_complete(project)


@remembered
def _awaited_to_complete(project: Project) -> set[str]:
    awaited = set()
    for service in project.services.values():
        for name, options in service.get("depends_on", {}).items():
            if options.get("condition") == "service_completed_successfully":
                awaited.add(name)
    return awaited


def seems_to_run_once(project: Project, name: str) -> bool:
    """Whether a container that Compose does not restart is a preparation, which serves nothing."""
    service = project.services[name]
    if is_restarted(project, name) or service.get("ports") or service.get("healthcheck"):
        return False
    if _restart_condition(project, name) == "none":
        return True
    return bool(_PREPARATION.search(name.lower().replace("_", "-")))


def is_restarted(project: Project, name: str) -> bool:
    """Whether Compose starts a container again after it has succeeded."""
    return _restart_condition(project, name) in ("always", "unless-stopped", "any")


def _restart_condition(project: Project, name: str) -> object:
    service = project.services[name]
    policy = service.get("deploy", {}).get("restart_policy")
    return policy.get("condition", "any") if isinstance(policy, dict) else service.get("restart")
