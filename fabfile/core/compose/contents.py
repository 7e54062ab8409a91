"""Whether a mount holds code or a database.  Plain volumes are too slow for both, and unsafe."""

import posixpath
import re
from typing import Final

from ..services import sqlite_files
from ..spec.mounts import contains
from . import images, roles, settings, sources
from .project import Project
from .sources import SQLITE_FILE
from .syntax import Mount

DATABASE: Final = "a database"
CODE: Final = "code"
SQLITE: Final = "an SQLite database"
LIKELY_DATABASE: Final = "files that may be a database"
UNKNOWN: Final = "files of an unknown kind"

_PHP_ROOT = "/var/www/html"
# These copy their code into that folder at their first start, and add plugins and uploads to it.
_SELF_INSTALLING = ("wordpress", "nextcloud", "matomo", "joomla")
_CODE_FOLDER = re.compile(
    rf"^{_PHP_ROOT}$|^/bitnami/(wordpress|moodle|drupal)$|/wp-content(/plugins|/themes)?$"
)
_CODE_FILES = ("index.php", "composer.json", "package.json", "manage.py", "pyproject.toml", "Gemfile")
_DATA_WORD = re.compile(r"data|\bdb\b|\bconfig\b")
FILES_WORD: Final = re.compile(
    r"upload|media|static|public|asset|attachment|photo|picture|image|video|avatar|document|download|export"
    r"|(?<![a-z])(files|logs?|certs?|ssl|dumps?|tmp|run)(?![a-z])|backup|letsencrypt|sock|storage/app"
)
_ONLY_DATA = re.compile(r"/(data|storage|state)$|^/var/lib/[^/]+$")


def all_mounts(project: Project, name: str) -> list[Mount]:
    """Those of a service, and the folder that Docker keeps for a well-known image without being asked."""
    mounts = sources.mounts_of(project, name)
    folder = roles.data_folder(project, name)
    if images.program(project, name) in _SELF_INSTALLING and "bitnami" not in images.origin(project, name):
        folder = _PHP_ROOT

    if not roles.store_folder(project, name):
        folder = folder or roles.usual_store_folder(project, name)

    taken = [mount.target for mount in mounts]
    taken += [item.partition(":")[0] for item in project.services[name].get("tmpfs", ())]
    if folder and folder not in taken:
        mounts.append(Mount("volume", "", folder, is_read_only=False))
        taken.append(folder)
    for path in sqlite_files.unkept(settings.variables(project, name).items(), taken).values():
        parent = posixpath.dirname(posixpath.normpath(f"/{path.lstrip('/')}"))
        # Any other folder may have the code of the image, which a volume would freeze.
        if path.startswith("/") and _ONLY_DATA.search(parent) and parent not in taken:
            mounts.append(Mount("volume", "", parent, is_read_only=False))
            taken.append(parent)
    return mounts


def unfit_for_volume(project: Project, name: str, mount: Mount) -> str:
    """What a container writes to a mount, in words; empty if a plain volume suits it."""
    if mount.kind == "tmpfs" or sources.is_settings(mount) or sources.problem(project, mount):
        return ""
    is_file = mount.kind == "bind" and project.has_file(mount.source)
    if is_file or images.program(project, name) in sources.WEB_SERVERS:
        return ""

    files = project.files_in(mount.source) if mount.kind == "bind" else []
    own_folders = (roles.data_folder, roles.store_folder, roles.usual_store_folder)
    if any(mount.target == folder_of(project, name) for folder_of in own_folders):
        return DATABASE
    if _CODE_FOLDER.search(mount.target) or any(file in _CODE_FILES for file in files):
        return CODE
    if any(map(SQLITE_FILE.search, files)) or _names_sqlite_file(project, name, mount):
        return SQLITE
    return _unknown_content(project, name, mount)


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


def _unknown_content(project: Project, name: str, mount: Mount) -> str:
    """An application may have SQLite or an index anywhere, even beside a database server.

    A plain volume needs a sign: a name such as `uploads`, or replicas, which shared the folder before.
    """
    names = f"{mount.target} {posixpath.basename(mount.source)}".lower()
    service = project.services[name]
    deploy = service.get("deploy", {})
    has_replicas = deploy.get("replicas", service.get("scale", "1")) != "1" or deploy.get("mode") == "global"
    if FILES_WORD.search(names) or has_replicas or roles.is_store(project, name):
        return ""
    is_main_folder = _DATA_WORD.search(posixpath.basename(mount.target)) or contains("/var/lib", mount.target)
    return LIKELY_DATABASE if is_main_folder else UNKNOWN
