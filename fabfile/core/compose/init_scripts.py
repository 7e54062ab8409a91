"""The scripts that the image of PostgreSQL runs once, as its superuser.

Their databases, extensions and roles become options.  The first login runs the rest.
"""

import posixpath
import re
from dataclasses import dataclass, field

from ..spec.database import STAND_IN, SUPERUSER, role_of
from . import images
from .project import Project

FOLDER = "/docker-entrypoint-initdb.d"
# A comment, a command of psql, rows for COPY, or any other statement: PostgreSQL, "Lexical Structure".
_STATEMENT = re.compile(
    r"""\s*(?: --[^\n]* | /\*.*?\*/ | \\[^\n]* | copy\s[^;]*\sstdin[^;]*;.*?\n\\\.
      | (?: --[^\n]* | /\*.*?\*/ | \bE'(?:[^'\\]|\\.)*+' | '[^']*' | "[^"]*"
          | (?P<tag>\$\w*\$).*?(?P=tag) | [^;] )* ;? )""",
    re.IGNORECASE | re.DOTALL | re.VERBOSE,
)
_CREATED = re.compile(
    r'(?i)\s*(create|alter)\s+(extension|database|role|user)\s+(?:if\s+not\s+exists\s+)?("?[\w-]+"?)'
)
_PASSWORD = re.compile(r"(?i)password\s+'((?:[^']|'')*)'")
_OWNER = re.compile(r'(?i)\sowner[\s=]+("?[\w-]+"?)')
# Memberships in roles, and what else only a superuser may do.
_PRIVILEGED = re.compile(
    r"(?is)\s*((grant|revoke)\s(?!.*\son\s)|alter\s+system\s|comment\s+on\s+extension\s)"
)
_PRIVILEGES = re.compile(r"(?is)\s*(grant|revoke|alter\s+default|alter\s[^']*\sowner\s+to)\s")
_HERE_DOCUMENT = re.compile(r"""psql\b[^<]*<<-?\s*['"]?(\w+)['"]?\n(.*?)\n\s*\1\b""", re.DOTALL)
_SWITCH = re.compile(r'\s*\\c(?:onnect)?\s+"?([\w-]+)')


@dataclass
class Scripts:
    """`logins` has the password of each user, and `roles` are those without one."""

    databases: list[str] = field(default_factory=list)
    extensions: list[str] = field(default_factory=list)
    logins: dict[str, str] = field(default_factory=dict, repr=False)
    roles: list[str] = field(default_factory=list)
    rest: str = ""


def connection(database: str, user: str) -> str:
    """The commands of psql that go on in another database, as the role of that login."""
    return f'\\connect "{STAND_IN if database == SUPERUSER else database}"\nset role "{role_of(user)}";\n'


def read(project: Project, name: str, user: str) -> Scripts:
    """The scripts of a service whose superuser is `user`, in the order of their names."""
    files = images.own_files(project, name, FOLDER)
    paths = [files[path] for path in sorted(files) if posixpath.dirname(path) == FOLDER]
    sql = "\n".join(_sql(project, name, path) for path in paths)

    scripts = Scripts()
    rest = []
    for match in _STATEMENT.finditer(sql):
        statement = match[0]
        if _PRIVILEGED.match(statement):
            project.note("left out", f"{name}: the statements in its scripts that need a superuser")
        elif _PRIVILEGES.match(statement):
            rest.append(re.sub(rf'(?<![\w.])"?{SUPERUSER}"?(?![\w.])', f'"{role_of(user)}"', statement))
        elif created := _CREATED.match(statement):
            rest.append(_take(scripts, created, statement))
        elif switch := _SWITCH.match(statement):
            rest.append("\n" + connection(switch[1], user))
        else:
            rest.append(statement)

    scripts.roles = [role for role in dict.fromkeys(scripts.roles) if role not in (user, *scripts.logins)]
    if any(statement.strip() and not statement.lstrip().startswith(("--", "/*", "\\")) for statement in rest):
        scripts.rest = "".join(rest).strip() + "\n"
    return scripts


def _take(scripts: Scripts, created: re.Match[str], statement: str) -> str:
    """Note an extension, a database or a role.  Returns what remains of its statement."""
    is_new = created[1].lower() == "create"
    kind = created[2].lower()
    name = _identifier(created[3])
    if kind in ("role", "user"):
        if password := _PASSWORD.search(statement):
            scripts.logins[name] = password[1].replace("''", "'")
        elif is_new:
            scripts.roles.append(name)
        return ""
    if not is_new:
        return statement if kind == "database" else ""

    if kind == "extension":
        scripts.extensions.append(name)
        return ""
    scripts.databases.append(name)
    owner = _OWNER.search(statement)
    return f'\nalter database "{name}" owner to "{role_of(_identifier(owner[1]))}";' if owner else ""


def _identifier(text: str) -> str:
    return text.strip('"') if text.startswith('"') else text.lower()


def _sql(project: Project, name: str, path: str) -> str:
    text = project.text(path) or ""
    if text and path.endswith(".sql"):
        return text

    documents = [document for _, document in _HERE_DOCUMENT.findall(text)]
    if not documents:
        project.note(
            "to-do", f"{name}: {path} does not run. If it makes tables or rows, load them like a dump"
        )
        return ""
    project.note("left out", f"{name}: {path}, except for the SQL that it gives to psql")
    variables = project.services[name]["environment"]
    return re.sub(r"\$\{?(\w+)\}?", lambda match: variables.get(match[1], match[0]), "\n".join(documents))
