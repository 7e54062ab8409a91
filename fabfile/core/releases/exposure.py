"""Files of a source that look like secrets or like a developer's database.  Every account reads a release."""

import posixpath
import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from ..files import ignore
from ..report import listed
from ..spec.cluster import ClusterSpec

_SECRETS, _ = ignore.parse(
    """
.env
.env.*
*.env
.envrc
.netrc
.npmrc
.pgpass
.pypirc
.git-credentials
**/.aws/credentials
credentials.json
secrets.json
secrets.toml
secrets.yaml
secrets.yml
id_dsa
id_ecdsa
id_ed25519
id_rsa
*.key
*key*.pem
*.p12
*.pfx
*.tfstate
!*example*
!*sample*
!*template*
!*.dist
!*pub*.key
!*pub*.pem
"""
)
_DATABASES, _ = ignore.parse(
    """
*.sqlite
*.sqlite3
*.db
*.rdb
*.dump
*dump*.sql
*backup.sql
backup*.sql
*.sql.gz
!Thumbs.db
"""
)
# All patterns at once, since a source may have 100,000 files.  None names more than a file and its folder.
_NAMES = [rule.paths.pattern.removeprefix(ignore.ANY_FOLDERS) for rule in (*_SECRETS, *_DATABASES)]
_CANDIDATE = re.compile(f"(?:[^/]*/)?(?:{'|'.join(_NAMES)})", re.DOTALL)
# Packages bring keys and databases for their own tests.
_PACKAGES = {"node_modules", "site-packages", "vendor"}
# The copies that editors and people leave beside a file, with its name as a group.
_COPY = re.compile(r"(.+?)(?:~|\.bak|\.old|\.orig|\.save)|\.(.+)\.sw[op]|#(.+)#")


@dataclass(frozen=True)
class Private:
    """The files that a cluster file has named as private, such as its `secrets-file` or an `env-file`.

    paths  those in one source, which never leave this computer
    names  the names of all; another file with such a name is a suspect
    """

    paths: Collection[str] = ()
    names: Collection[str] = ()


NOTHING: Final = Private()


def private_of(spec: ClusterSpec, service_id: str) -> Private:
    return Private([path for owner, path in spec.private_files if owner == service_id], spec.private_names)


def suspects(files: Iterable[str], private: Private) -> list[str]:
    """The paths that look like secrets or databases."""
    paths = []
    for path in files:
        parts = path.split("/")
        is_candidate = _CANDIDATE.fullmatch("/".join(parts[-2:])) or _COPY.fullmatch(parts[-1])
        if (
            (is_candidate or parts[-1] in private.names)
            and _PACKAGES.isdisjoint(parts)
            and _kind(path, private)
        ):
            paths.append(path)
    return paths


def _kind(path: str, private: Private) -> str:
    if posixpath.basename(path) in private.names:
        return "secrets"
    for kind, rules in (("secrets", _SECRETS), ("a database", _DATABASES)):
        rule = ignore.deciding(rules, path, is_folder=False)
        if rule and not rule.keeps:
            return kind
    folder, name = posixpath.split(path)
    if copy := _COPY.fullmatch(name):
        return _kind(posixpath.join(folder, copy[1] or copy[2] or copy[3]), private)
    return ""


def refusal(
    paths: Sequence[str], private: Private, ignore_file: str, ignored_by_git: Sequence[str] = ()
) -> str:
    """The sentences about these suspects, of which git ignores some."""
    kinds = " or ".join(sorted({_kind(path, private) for path in paths}, reverse=True))
    text = f"{listed(paths)} may hold {kinds}, which must not reach the nodes by mistake."
    if ignored_by_git:
        text += f" .gitignore excludes {listed(ignored_by_git)}, but only {ignore_file} counts here."
    lines = f"the line '{paths[0]}' leaves that file out, and '!{paths[0]}' ships it"
    return f"{text} Decide for each in {ignore_file}: {lines}"
