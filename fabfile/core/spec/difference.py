"""The differences between an existing cluster and the typed options of a new one with its name."""

from collections.abc import Sequence
from dataclasses import replace

from ..errors import named, shown
from .cluster import CLUSTER_OPTIONS, Specification
from .host import Host
from .options import Option


def differences(existing: Specification, wanted: Specification) -> list[str]:
    """Each different option, with both values, `--group 'web', not 'db'`; empty: none."""
    if existing.provider != wanted.provider:  # most other options apply to one provider only
        return [_difference("provider", existing.provider, wanted.provider)]

    texts = []
    for option in CLUSTER_OPTIONS.values():
        old = option.value_in(existing)
        new = option.value_in(wanted)
        if old != new and _is_compared(option, wanted):
            texts.append(_difference(option.name, old, new))
    return texts + _host_differences(existing.adhoc.hosts, wanted.adhoc.hosts)


def _is_compared(option: Option, wanted: Specification) -> bool:
    if option.key == "size":
        return wanted.provider != "adhoc"  # its hosts are compared instead
    # A repeated command does not ask to undo what was set since its first run.
    may_be_set_since = option.in_place or option.command or option.pinned
    return not may_be_set_since or option.value_in(wanted) not in (option.default, None)


def _host_differences(existing: Sequence[Host], wanted: Sequence[Host]) -> list[str]:
    old_names = tuple(map(str, existing))
    new_names = tuple(map(str, wanted))
    if old_names != new_names:
        return [_difference("host", old_names, new_names)]

    changed = []
    for old, new in zip(existing, wanted, strict=True):
        # `adhoc.fence` may have set the fence device since.
        if replace(new, fence=new.fence or old.fence) != old:
            changed.append(str(new))
    return [f"other options of {', '.join(changed)}"] if changed else []


def _difference(name: str, old: object, new: object) -> str:
    return f"{named(name)} {_text(old)}, not {_text(new)}"


def _text(value: object) -> str:
    if not value:
        return "unset"
    if isinstance(value, tuple):
        return shown(", ".join(value))
    return shown(value)
