"""The scripts that the image of PostgreSQL runs once, as its superuser.

Their databases, extensions and roles become options.  The rest is left for the owner of the database.
"""

import re
from dataclasses import dataclass, field

from ..errors import UsageError
from .project import Project

FOLDER = "/docker-entrypoint-initdb.d"
# A comment, a command of psql, rows for COPY, or any other statement: PostgreSQL, "Lexical Structure".
_STATEMENT = re.compile(
    r"""\s*(?: --[^\n]* | /\*.*?\*/ | \\[^\n]* | copy\s[^;]*\sstdin[^;]*;.*?\n\\\.
      | (?: --[^\n]* | /\*.*?\*/ | \bE'(?:[^'\\]|\\.)*+' | '[^']*' | "[^"]*"
          | (?P<tag>\$\w*\$).*?(?P=tag) | [^;] )* ;? )""",
    re.IGNORECASE | re.DOTALL | re.VERBOSE,
)
_CREATED = re.compile(r'(?i)\s*create\s+(extension|database|role|user)\s+(?:if\s+not\s+exists\s+)?"?([\w-]+)')
# The application logs in as the owner, who needs no privileges from anybody.
_PRIVILEGES = re.compile(
    r"(?is)\s*(grant|revoke|alter\s+(role|user|default)|alter\s[^']*\sowner\s+to|comment\s+on\s+extension)\s"
)
_HERE_DOCUMENT = re.compile(r"""psql\b[^<]*<<-?\s*['"]?(\w+)['"]?\n(.*?)\n\s*\1\b""", re.DOTALL)
_SWITCH = re.compile(r'\s*\\c(?:onnect)?\s+"?([\w-]+)')


@dataclass
class Scripts:
    databases: list[str] = field(default_factory=list)
    extensions: list[str] = field(default_factory=list)
    users: list[str] = field(default_factory=list)
    passwords: list[str] = field(default_factory=list, repr=False)
    rest: str = ""


def read(project: Project, name: str) -> Scripts:
    """The scripts of a service, in the order of their names."""
    sql = "\n".join(_sql(project, name, path) for _, path in sorted(_paths(project, name).items()))
    scripts = Scripts()
    rest = []
    has_work = False
    for match in _STATEMENT.finditer(sql):
        statement = match[0]
        if created := _CREATED.match(statement):
            names = {"database": scripts.databases, "extension": scripts.extensions}
            names.get(created[1].lower(), scripts.users).append(created[2])
            scripts.passwords += re.findall(r"(?i)password\s+'([^']*)'", statement)
        elif _PRIVILEGES.match(statement):
            project.note("left out", f"{name}: the privileges in its scripts. Each database has one owner")
        elif switch := _SWITCH.match(statement):
            rest.append(f'\n\\connect "{switch[1]}"\nset role "{switch[1]}";')
        elif statement.strip():
            rest.append(statement)
            has_work = has_work or not statement.lstrip().startswith(("--", "/*"))

    if scripts.users:
        project.note("replaced", f"{name}: the roles of its scripts by the owner of each database")
    if has_work:
        scripts.rest = "".join(rest).strip() + "\n"
    return scripts


def _paths(project: Project, name: str) -> dict[str, str]:
    """Each file in the project, by its path in the container."""
    paths: dict[str, str] = {}
    for mount in project.services[name].get("volumes", {}).values():
        if mount.kind == "bind" and mount.target.startswith(FOLDER):
            files = project.surroundings.files(project.surroundings.absolute(mount.source))
            endings = [""] if files is None else [f"/{file}" for file in files if "/" not in file]
            paths |= {mount.target + ending: mount.source + ending for ending in endings}
    return paths


def _sql(project: Project, name: str, path: str) -> str:
    try:
        text = project.surroundings.read(project.surroundings.absolute(path))
    except UsageError:
        text = ""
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
