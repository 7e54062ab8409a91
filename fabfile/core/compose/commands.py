"""Keeps passwords out of the command lines of the cluster file."""

import re
from typing import Any

from ...node.shared import words
from . import syntax, values
from .draft import Draft

_SHELLS = ("sh", "bash", "ash", "dash")
_URL_WITH_PASSWORD = re.compile(r"://[^\s/:]*:[^\s/$]+@")
# A shell reads these as they stand, with or without quotes.
_PLAIN = re.compile(r"[\w.,:@%+=/-]+")


def remove_passwords(draft: Draft, name: str) -> None:
    """Let a service's scripts read their passwords from variables, and refuse other commands with one."""
    entry = draft.entries[name]
    for key in ("command", "entrypoint", "ready"):
        command = words.split(entry[key]) if isinstance(entry.get(key), str) else syntax.texts(entry.get(key))
        if _is_script(command, entry if key == "command" else {}):
            script = _with_variables(draft, name, command[-1])
            if script != command[-1]:
                command[-1] = script
                entry[key] = command

        line = " ".join(command)
        if not (draft.passwords.occur_in(line) or _URL_WITH_PASSWORD.search(line)):
            continue
        if key == "ready":
            del entry[key]
            draft.project.note("left out", f"{name}: healthcheck, which has a password. Set 'ready' instead")
        else:
            text = f"its {key} has a password. Put that into a variable, and write sh -c '… $$VARIABLE'"
            draft.project.refuse(name, key, text)


def _is_script(command: list[str], entry: dict[str, Any]) -> bool:
    """Whether the last word of a command, after the entrypoint of that entry, is a script for a shell."""
    entrypoint = entry.get("entrypoint", [])
    whole = [*(words.split(entrypoint) if isinstance(entrypoint, str) else entrypoint), *command]
    if not command or len(whole) != 3:
        return False
    return whole[0].rpartition("/")[2] in _SHELLS and whole[1].endswith("c")


def _with_variables(draft: Draft, name: str, script: str) -> str:
    """A shell replaces no variable within single quotes, so such a password stays."""
    entry = draft.entries[name]
    passwords = draft.passwords.within(script)
    for password in sorted(filter(_PLAIN.fullmatch, passwords), key=lambda text: (-len(text), text)):
        parts = re.split(values.as_word(password), script)
        if len(parts) == 1 or any(part.count("'") % 2 for part in parts) or "<<" in script:
            continue
        own = [secret for secret in entry.get("secret", ()) if draft.secrets[secret] == password]
        secret = own[0] if own else draft.add_secret(name, "script.password", password)
        entry["secret"] = list(dict.fromkeys([*entry.get("secret", ()), secret]))
        script = f"${{{secret}}}".join(parts)
    return script
