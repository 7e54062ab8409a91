"""Which values must stay out of the cluster file."""

import posixpath
import re
from collections.abc import Collection, Mapping
from typing import Any

from ..services.typed import TRUTH
from . import images
from .draft import Draft
from .values import SHORTEST, Values

_SECRET_NAME = re.compile(
    r"pass(w|phrase|$|_)|pwd|_sk$|_pw$|secret|token|key(s?$|_)|salt|pepper|credential|dsn|auth$|webhook", re.I
)
_ABOUT_A_SECRET = re.compile(
    r"_(file|path|length|lifetime|timeout|ttl|limit|prefix|expir(es|y|ation))$", re.IGNORECASE
)
# Frameworks hand these to every browser.
_PUBLIC_NAME = re.compile(r"(^|_)(public|publishable)_|^(vite|react_app)_", re.IGNORECASE)
_PLAIN_NAME = re.compile(
    r"(^|_)(host|hostname|domain|port|url|uri|origins?|tz|time_?zone|lang|locale|version|tag|image|name|user"
    r"|username|db|database|env|environment|mode|level|p?[ug]id|path|dir|location|email|from|scheme|protocol)s?$",
    re.IGNORECASE,
)
# Keys that their issuers mark, and any word with a long run of letters and digits.
_LIKE_A_KEY = re.compile(
    r"""
    (?:[sr]k_(?:live|test)_|sk-|whsec_|gh[pousr]_|github_pat_|glpat-|xox[a-z]-|SG\.|AKIA|AIza|eyJ)
      [\w.+/=-]{8,}
    | (?!/) (?=.*[A-Za-z]) (?=.*[0-9].*[0-9]) (?=.*[A-Za-z0-9]{16}) [\w+/=-]{20,}
    """,
    re.VERBOSE | re.ASCII,
)
# Their values look just as random.
_IDENTIFYING_NAME = re.compile(r"(^|_)(id|uuid|sha\d*|(check|md5)sum|digest|commit|rev(ision)?|ref)$", re.I)
_WITH_PASSWORD = re.compile(r"://[^\s/:]*:[^\s/]+@|password=\S", re.IGNORECASE)
_URL = re.compile(r"(?P<start>[\w+]+://[^\s/:]*):[^\s/]+@(?P<host>[\w.-]+)(?P<rest>(?:[:/?]\S*)?)")
# A name with its value in YAML, JSON, INI or Ruby, or among the options of a command.
_INNER_SETTING = re.compile(
    r"""
    (?<![\w./@-]) (?P<name>[\w.-]+) ['"]? \]?
    (?: [ ]?=>?[ ]? | :[ ] | (?<="): )  # but not the colon of HOST:PORT
    ['"]? (?P<value>[^\s'",;&{}]+)
    """,
    re.VERBOSE,
)
_SWITCHES = (*TRUTH, "null")
# Their arguments are a user, and then a program.
_USER_SWITCHERS = ("gosu", "su-exec", "setuidgid", "s6-setuidgid")


def is_secret(name: str, value: str) -> bool:
    """Whether a variable is a secret by its own name or form, or has one among the settings in its value."""
    settings = [(name, value), *_INNER_SETTING.findall(value)]
    return any(_is_secret_setting(*setting) for setting in settings)


def _is_secret_setting(name: str, value: str) -> bool:
    has_secret_name = _SECRET_NAME.search(name) and not _ABOUT_A_SECRET.search(name)
    if _PUBLIC_NAME.search(name) and "secret" not in name.lower():
        has_secret_name = False
    is_switch = value.lower() in _SWITCHES
    has_secret_form = _WITH_PASSWORD.search(value) or _is_like_a_key(name, value)
    return bool(value and not is_switch and (has_secret_name or has_secret_form))


def _is_like_a_key(name: str, value: str) -> bool:
    is_explained = any(kind.search(name) for kind in (_PUBLIC_NAME, _PLAIN_NAME, _IDENTIFYING_NAME))
    return not is_explained and bool(_LIKE_A_KEY.fullmatch(value))


def may_be_private(name: str, value: str) -> bool:
    """Whether a value from a file that git may ignore is anything but an ordinary setting."""
    is_trivial = len(value) < SHORTEST or value.lower() in _SWITCHES or (value.isdecimal() and len(value) < 6)
    return is_secret(name, value) or not (is_trivial or _PLAIN_NAME.search(name))


def passwords(draft: Draft) -> Values:
    """The secret values of a project.  One that is also a name in it cannot be told from that name."""
    project = draft.project
    variables = set(project.substituted)
    for service in project.services.values():
        variables.update(service["environment"].items())
    values = {value for name, value in variables if is_secret(name, value)}

    public = {*draft.ids, *(images.program(project, name) for name in project.services)}
    # What a variable has put there may be a token for the image's entrypoint.
    substituted = {value for _, value in project.substituted}
    for service in project.services.values():
        public |= set(_programs_and_users(service)) - substituted
    public.update(value for name, value in variables if not may_be_private(name, value))
    for server in draft.servers.values():
        values |= server.passwords
        public.update(server.logins, server.options.get("databases", ()))
    return Values(values - public)


def _programs_and_users(service: Mapping[str, Any]) -> list[str]:
    """The words of a service that stand in the place of a program or a user."""
    names = [service.get("user", "").partition(":")[0]]
    line = [*service.get("entrypoint", ()), *service.get("command", ())]
    if line and posixpath.basename(line[0]) in _USER_SWITCHERS:
        return [*names, *line[1:3]]
    return [*names, *line[:1]]


def without_password(url: str, hosts: Collection[str]) -> str:
    """A URL of one of those hosts without its password.  Any other text stays as it is."""
    parts = _URL.fullmatch(url)
    if parts is None or parts["host"] not in hosts:
        return url
    return f"{parts['start']}@{parts['host']}{parts['rest']}"


def private_values(draft: Draft) -> Values:
    """The passwords, and what else the project has taken from `.env` and the environment."""
    substituted = {value for name, value in draft.project.substituted if may_be_private(name, value)}
    return Values(draft.passwords.all | substituted)
