"""Whether a mount holds code or a database.  Plain volumes are too slow for both, and unsafe."""

import posixpath
import re
from typing import Final

from ..spec.mounts import contains
from . import images, roles, settings, sources
from .project import Project
from .sources import SQLITE_FILE
from .syntax import Mount

DATABASE: Final = "a database"
CODE: Final = "code"
SQLITE: Final = "an SQLite database"
LIKELY_DATABASE: Final = "files that may be a database"

_PHP_ROOT = "/var/www/html"
# These copy their code into that folder at their first start, and add plugins and uploads to it.
_SELF_INSTALLING = ("wordpress", "nextcloud", "matomo", "joomla")
_CODE_FOLDER = re.compile(
    rf"^{_PHP_ROOT}$|^/bitnami/(wordpress|moodle|drupal)$|/wp-content(/plugins|/themes)?$"
)
_CODE_FILES = ("index.php", "composer.json", "package.json", "manage.py", "pyproject.toml", "Gemfile")
_WEB_SERVERS = ("nginx", "caddy", "httpd", "traefik")
_DATA_WORD = re.compile(r"data|\bdb\b|\bconfig\b|/var/lib/")
_FILES_WORD = re.compile(
    r"upload|media|static|public|asset|attachment|photo|\bfiles\b|\blogs?\b|cache|backup"
)
_DATABASE_SERVER = re.compile(r"(?i)postgres|mysql|mariadb|mongo|(db|database|pg)_*host")


def all_mounts(project: Project, name: str) -> list[Mount]:
    """Those of a service, and the folder that Docker keeps for a well-known image without being asked."""
    mounts = sources.mounts_of(project, name)
    folder = roles.data_folder(project, name)
    if images.program(project, name) in _SELF_INSTALLING and "bitnami" not in images.origin(project, name):
        folder = _PHP_ROOT

    taken = [mount.target for mount in mounts]
    taken += [item.partition(":")[0] for item in project.services[name].get("tmpfs", ())]
    if folder and folder not in taken:
        mounts.append(Mount("volume", "", folder, is_read_only=False))
    return mounts


def unfit_for_volume(project: Project, name: str, mount: Mount) -> str:
    """What a container writes to a mount, in words; empty if a plain volume suits it."""
    if mount.kind == "tmpfs" or sources.is_settings(mount) or sources.problem(project, mount):
        return ""
    is_file = mount.kind == "bind" and project.has_file(mount.source)
    if is_file or images.program(project, name) in _WEB_SERVERS:
        return ""

    files = project.files_in(mount.source) if mount.kind == "bind" else []
    if mount.target in (roles.data_folder(project, name), roles.store_folder(project, name)):
        return DATABASE
    if _CODE_FOLDER.search(mount.target) or any(file in _CODE_FILES for file in files):
        return CODE
    if any(map(SQLITE_FILE.search, files)) or _names_sqlite_file(project, name, mount):
        return SQLITE
    return LIKELY_DATABASE if _may_be_database(project, name, mount) else ""


def _settings_text(project: Project, name: str) -> str:
    variables = [f"{variable}={value}" for variable, value in settings.variables(project, name).items()]
    return " ".join([*variables, *project.services[name].get("command", ())])


def _names_sqlite_file(project: Project, name: str, mount: Mount) -> bool:
    """The path may be relative to a working folder that only the image knows, or be a part of a URL."""
    for word in re.findall(r"[\w./-]+", _settings_text(project, name)):
        if not SQLITE_FILE.search(word):
            continue
        folder = posixpath.dirname("/" + word.lstrip("./"))
        if contains(mount.target, folder) or mount.target.endswith(folder):
            return True
    return False


def _may_be_database(project: Project, name: str, mount: Mount) -> bool:
    """An application without a database server usually has SQLite among its data."""
    names = f"{mount.target} {posixpath.basename(mount.source)}".lower()
    if not _DATA_WORD.search(names) or _FILES_WORD.search(names) or roles.is_store(project, name):
        return False
    text = _settings_text(project, name)
    if "sqlite" in text.lower():
        return True
    has_server = any(
        roles.is_postgresql(project, other) or roles.data_folder(project, other) for other in project.services
    )
    return not (has_server or _DATABASE_SERVER.search(text))
