"""The runs that a contributor can wait for: some for any change, and those that its folders name."""

import re
import subprocess
from collections.abc import Iterable, Sequence
from functools import cache
from itertools import chain, zip_longest
from pathlib import Path

from tests import parts
from tests.paths import ROOT

from .results import Run

# Minutes from the start to the end, with two parts at a time.
LIMIT = 90
# They run on the default release.
ALWAYS = ("services", "faults", "postgresql", "upgrade")
# The parts for each name of a folder or a file, such as fabfile/flows/redis/.  The most telling is the first.
SUBJECTS = {
    "acme": ("certificates", "dns"),
    "adhoc": ("rented-hosts", "own-hosts", "host-habits", "lost-hosts"),
    "alerts": ("alerts", "incidents"),
    "application": ("applications",),
    "applications": ("applications",),
    "backups": ("backups", "disaster", "data-backups"),
    "cloud-init": ("lifecycle", "own-hosts", "ec2"),
    "clusterfile": ("cluster-file", "teams", "applications"),
    "compose": ("compose", "compose-project", "disk-hosts"),
    "containers": ("images", "compose-project", "images-hosts"),
    "corosync": ("nodes", "lifecycle", "node-programs"),
    "dashboard": ("dashboard",),
    "data": ("data", "data-backups"),
    "depot": ("deploy", "outages"),
    "disks": ("replicated-disks", "production-faults", "disk-hosts"),
    "dns": ("dns", "dns-ec2", "dns-families", "production-faults"),
    "dns_providers": ("dns", "dns-ec2"),
    "ec2": ("ec2", "ec2-file"),
    "etcd": ("postgresql-troubles", "postgresql-membership", "rotation"),
    "events": ("alerts", "incidents"),
    "facts": ("nodes",),
    "fencing": ("node-programs", "own-hosts"),
    "files": ("nodes",),
    "firewall": ("rented-hosts", "own-hosts"),
    "quorum": ("splits",),
    "guard": ("small-hosts",),
    "images": ("images", "images-hosts"),
    "local": ("lifecycle", "node-programs"),
    "logs": ("everyday",),
    "machines": ("lifecycle", "rented-hosts", "own-hosts"),
    "membership": ("lifecycle", "postgresql-membership", "lost-hosts", "storage-nodes"),
    "metrics": ("metrics", "debian-12"),
    "nodes": ("nodes", "lifecycle", "upkeep"),
    "pacemaker": ("starts", "neighbours"),
    "patroni": ("postgresql", "production-faults", "postgresql-returns", "postgresql-troubles"),
    "postgresql": ("postgresql", "postgresql-returns", "backups", "restore", "postgresql-settings"),
    "postgresql_agent": ("conversion",),
    "proxy": ("proxy", "handovers", "certificates", "visitors"),
    "puppet": ("nodes", "own-hosts", "upkeep", "debian-12"),
    "redis": ("redis", "production-faults", "storage-nodes"),
    "releases": ("deploy", "outages", "power-cuts"),
    "replicas": ("volumes", "redis", "storage-nodes"),
    "rotation": ("rotation",),
    "schedule": ("jobs",),
    "service": ("node-programs", "starts", "neighbours"),
    "services": ("starts", "deploy", "jobs", "neighbours"),
    "sh": ("nodes",),
    "shared": ("node-programs",),
    "sirikata": ("types", "sirikata"),
    "software": ("types", "debian-12"),
    "spec": ("cluster-file",),
    "ssh": ("nodes", "own-hosts"),
    "store": ("teams", "upgrade"),
    "suspension": ("interruptions",),
    "survival": ("cluster-file",),
    "team": ("teams", "everyday", "data"),
    "upgrades": ("upgrade",),
    "volumes": (
        "volumes",
        "production-faults",
        "volume-replicas",
        "replicated-disks",
        "volume-losses",
        "volume-direct",
    ),
}
PRODUCT = ("fabfile", "data", "templates")


def changed_files(root: Path, base: str) -> list[str]:
    """The files that differ from the last commit in common with `base`, committed or not.

    Raises ValueError with Git's message.
    """
    commands = (
        ["git", "diff", "-z", "--name-only", "--no-renames", "--merge-base", "--end-of-options", base, "--"],
        ["git", "ls-files", "-z", "--others", "--exclude-standard"],
    )
    names = []
    for command in commands:
        done = subprocess.run(command, cwd=root, capture_output=True, check=False, text=True)
        if done.returncode:
            raise ValueError(done.stderr.strip())
        names += filter(None, done.stdout.split("\0"))
    return names


def named_by(file: str) -> list[str]:
    """The parts that a file names.  Those of its innermost folder come first."""
    top, *names = Path(file).with_suffix("").parts
    if top in PRODUCT:
        return [part for name in reversed(names) for part in SUBJECTS.get(name, ())]
    part = parts.part_of(ROOT / file)
    return [part] if part else []


@cache
def minutes() -> dict[str, int]:
    """The duration of one run of each part, from the table in CONTRIBUTING.md."""
    page = (ROOT / "CONTRIBUTING.md").read_text()
    table = page.partition("| part | subject | minutes |")[2].partition("\n\n")[0]
    rows = re.findall(r"^\| (`.*?`) \|.* (\d+) \|$", table, re.MULTILINE)
    return {part: int(number) for names, number in rows for part in re.findall("`(.+?)`", names)}


def duration(runs: Iterable[Run]) -> int:
    """The minutes that they take two at a time, if the longest start first."""
    lanes = [0, 0]
    for run in longest_first(runs):
        lanes[lanes.index(min(lanes))] += minutes()[run.part]
    return max(lanes)


def longest_first(runs: Iterable[Run]) -> list[Run]:
    """In this order, no long part runs alone at the end."""
    return sorted(runs, key=lambda run: -minutes()[run.part])


def select(files: Sequence[str]) -> tuple[list[Run], list[Run]]:
    """The runs that end within LIMIT, and those that the files name but that do not fit.

    Each file gets its first part before any gets its second, and Debian 12 comes after Debian 13.
    """
    turns = zip_longest(*map(named_by, files))
    named = [part for part in chain.from_iterable(turns) if part and part not in parts.IN_CI]
    wanted = [Run(part, parts.releases(part)[-1]) for part in (*ALWAYS, *named)]
    wanted += [Run(part, release) for part in named for release in parts.releases(part)]

    selected: list[Run] = []
    left_out = []
    for run in dict.fromkeys(wanted):
        if duration([*selected, run]) <= LIMIT:
            selected.append(run)
        else:
            left_out.append(run)
    return selected, left_out
