"""Refuse a secret as a variable of the file: the specification and the CIB would get its value."""

from collections.abc import Sequence

from ..alerts import settings as alerts
from ..spec.cluster import ClusterSpec
from ..spec.service import needed_secrets

Located = tuple[int, str]  # a line, and a text


def with_refusals(errors: Sequence[Located], inserted: Sequence[Located], spec: ClusterSpec) -> list[Located]:
    """The errors of a file's variables, and one for each `inserted` variable that is a secret.

    Those replace the other errors of their lines, which would advise exporting the variable.
    """
    names = _names(spec)
    refusals = [(line, _refusal(name)) for line, name in dict.fromkeys(inserted) if name in names]
    return [*refusals, *(error for error in errors if error[0] not in dict(refusals))]


def _names(spec: ClusterSpec) -> set[str]:
    names = {name for service in spec.services for name in needed_secrets(service)}
    names.update(name for database in spec.databases for name in database.login_secrets)
    names.update(name for _, _, name in alerts.needed_secrets(spec))
    return {*names, *spec.certificates, spec.dns.token, spec.backup.key, spec.backup.secret_key}


def _refusal(name: str) -> str:
    return (
        f"${name} would put that secret into logs and exports. For a shell on the nodes, write $${name}."
        f" For another variable, write 'env-from: {{VARIABLE: secret.{name}}}'"
    )
