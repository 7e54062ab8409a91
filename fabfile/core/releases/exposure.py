"""Files of a source that look like secrets or like a developer's database.  Every account reads a release."""

from collections.abc import Iterable, Sequence

from ..files import ignore
from ..report import listed

_SECRETS, _ = ignore.parse(
    """
.env.*
*.env
.envrc
.netrc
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
!Thumbs.db
"""
)
# Packages bring keys and databases for their own tests.
_PACKAGES = {"node_modules", "site-packages", "vendor"}


def suspects(files: Iterable[str]) -> list[str]:
    """The paths that look like secrets or databases."""
    return [path for path in files if _PACKAGES.isdisjoint(path.split("/")) and _kind(path)]


def _kind(path: str) -> str:
    for kind, rules in (("secrets", _SECRETS), ("a database", _DATABASES)):
        rule = ignore.deciding(rules, path, is_folder=False)
        if rule and not rule.keeps:
            return kind
    return ""


def warning(paths: Sequence[str], ignored_by_git: Sequence[str]) -> str:
    """The sentences about these suspects, of which git ignores some."""
    kinds = " or ".join(sorted({_kind(path) for path in paths}, reverse=True))
    text = f"{listed(paths)} may hold {kinds}, and every account on the nodes can read a release."
    if ignored_by_git:
        text += f" .gitignore excludes {listed(ignored_by_git)}, but only .deployignore counts here."
    return f"{text} To leave a file out, name it in .deployignore; to ship it without this warning, as !NAME"
