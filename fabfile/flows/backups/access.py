"""The keys that the environment offers for the places of a cluster file."""

from collections.abc import Mapping
from dataclasses import replace

from ...core.backups.places import Access, in_use, is_bucket
from ...core.errors import Problem, UsageError, named
from ...core.spec.backup import NO_KEY, Backup, located
from ...core.spec.cluster import ClusterSpec
from ...effects import keys, web_certificates
from ..facts import places as facts
from ..releases import secrets
from ..replicas import places
from ..session import Session
from ..storage import entries

# pgBackRest derives its key by a single hash, so a short passphrase can be guessed.
_SHORTEST_KEY = 16


def read(
    session: Session, final: ClusterSpec, filed: Mapping[str, str], *, only_new: bool = False
) -> tuple[dict[str, Access], list[Problem]]:
    """The access to each place of a file, and every problem of that.

    `filed`: values for the secrets that the environment lacks.
    `only_new`: the places in use keep their access, whatever the environment has.
    """
    by_place = {}
    problems = _unused_key_problems(final)
    passphrase = facts.access(session, final.backup.to).passphrase
    # The cluster's place comes first, since the others get its key.
    own = {entry.place: entry.subject for entry in entries(final) if entry.place != final.backup.to}
    subjects = {final.backup.to: "", **own}
    subjects.pop("", None)
    for place, subject in subjects.items():
        if only_new and place in in_use(session.spec):
            continue
        access = facts.access(session, place)
        try:
            access = places.offered(session, place, subject, "backup", final.backup)
        except UsageError as error:
            problems += error.problems
        if place == final.backup.to:
            access = _with_secrets(session, final.backup, access, filed)
            problems += _problems(session, final.backup, access)
            passphrase = access.passphrase
        else:
            access = _of_entry(session, place, access, passphrase)
            # A restore knows only the key of the file.
            if access.passphrase not in ("", passphrase) and session.spec.writable(place):
                text = f"the backups in {place} are encrypted with another key. Name a new folder for them"
                problems.append(Problem(subject, "backup", text))
        by_place[place] = access
    return by_place, list(dict.fromkeys(problems))


def _of_entry(session: Session, place: str, access: Access, passphrase: str) -> Access:
    """The access to an entry's own place.  A new bucket gets the cluster's key, unless it has had another."""
    if place not in in_use(session.spec):
        kept = access.passphrase or passphrase
        return Access(key=access.key, passphrase=kept if is_bucket(place) else "")
    if passphrase and is_bucket(place) and not access.passphrase:
        session.report.warn(f"the backups in {place} are not encrypted. To encrypt them, name a new folder")
    return access


def encryption_problems(existing: ClusterSpec, final: ClusterSpec) -> list[Problem]:
    """A problem for each new bucket that would get backups which its provider can read."""
    backup = final.backup
    if backup.key:
        return []
    new = [place for place in in_use(final) if is_bucket(place) and place not in in_use(existing)]
    otherwise = f"or write 'key: {NO_KEY}' for backups that are not encrypted"

    problems = []
    if backup.to in new:
        text = f"anybody who can read {backup.to} could read your data. Add 'key: BACKUP_KEY', {otherwise}"
        problems.append(located("to", text))
    for entry in entries(final):
        if entry.place in new and entry.place != backup.to:
            remedy = f"In the cluster's 'backup', add 'to' and 'key', {otherwise}"
            text = f"no key encrypts its own repository {entry.place}. {remedy}"
            problems.append(Problem(entry.subject, "backup", text))
    return problems


def _unused_key_problems(final: ClusterSpec) -> list[Problem]:
    if not final.backup.key_variables:
        return []
    both = f"{named('access_key')} and {named('secret_key')}"
    if final.provider == "ec2":
        return [located("access_key", f"nodes on EC2 use their instance profile: leave {both} out")]
    if not any(is_bucket(place) for place in in_use(final)):
        return [located("access_key", f"{both} apply only to S3: leave them out")]
    return []


def _with_secrets(session: Session, backup: Backup, access: Access, filed: Mapping[str, str]) -> Access:
    """A secret that is neither exported nor set keeps its value at the cluster's present place."""
    saved = session.spec.backup
    present = facts.access(session, saved.to)

    def value(name: str, saved_name: str, saved_value: str) -> str:
        if not name:
            return ""
        kept = saved_value if name == saved_name else ""
        return keys.of_environment(name) or filed.get(name) or secrets.value(session, name) or kept

    passphrase = value(backup.key, saved.key, present.passphrase).strip()
    access = replace(access, passphrase=passphrase, ca=value(backup.ca, saved.ca, present.ca))
    facts.conceal(access)
    return access


def _problems(session: Session, backup: Backup, access: Access) -> list[Problem]:
    texts = {"key": _key_problem(session, backup, access.passphrase), "ca": _ca_problem(backup, access.ca)}
    return [located(field, text) for field, text in texts.items() if text]


def _key_problem(session: Session, backup: Backup, passphrase: str) -> str:
    generate = "To generate a new one: openssl rand -hex 32"
    if backup.key and not passphrase:
        return f"key names {backup.key}, which is unknown. Export that variable. {generate}"
    if backup.key and (len(passphrase) < _SHORTEST_KEY or not passphrase.isprintable()):
        return f"the secret {backup.key} must be one line of {_SHORTEST_KEY} characters or more. {generate}"
    stored = facts.access(session, backup.to).passphrase
    if backup.to in in_use(session.spec) and passphrase != stored:
        state = "are encrypted with another key" if stored else "are not encrypted"
        return f"the backups in {backup.to} {state}, which cannot change. For a new key, name a new folder"
    return ""


def _ca_problem(backup: Backup, certificate: str) -> str:
    if not backup.ca:
        return ""
    if not certificate:
        return f"ca names {backup.ca}, which is unknown. Export that variable"
    if "PRIVATE KEY" in certificate:
        return f"the secret {backup.ca} has a private key. Export only the certificate"
    try:
        web_certificates.read_chain(certificate.encode())
    except ValueError as error:
        return f"the secret {backup.ca} {error}"
    return ""
