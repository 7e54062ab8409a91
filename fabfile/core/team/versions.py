"""The order of this tool's versions."""


def is_newer(version: str, other: str) -> bool:
    """Whether one version, such as 2.10.0, is later than another.  An empty one is the earliest."""
    return _numbers(version) > _numbers(other)


def _numbers(version: str) -> list[int]:
    """A suffix such as .dev0 does not count."""
    return [int(part) for part in version.split(".") if part.isdecimal()]
