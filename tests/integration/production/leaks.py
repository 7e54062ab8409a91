"""Marked secrets of each kind, and a search for them wherever the manual says that they are not."""

import json
import os
import re
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatch

from fabfile.node.shared.contract import RELEASES_FOLDER

from ..lab import ROOT, Machine
from ..stores import Stores

# All folders of a node, except those of the kernel and of Debian's packages.
_FOLDERS = "/etc /home /opt /root /run /srv /tmp /usr/local /usr/lib/sirikata-cluster /var /dev/shm"
_FILES = f"grep -rsoaF -D skip --exclude-dir=apt --exclude-dir=dpkg -f - {_FOLDERS}"
_STRANGER = "setpriv --reuid=nobody --regid=nogroup --clear-groups"
_PUBLIC_TEXTS = {
    "command lines": "cat /proc/[0-9]*/cmdline",
    "systemd's units": "systemctl show '*'",
    "the journal": "journalctl --output=export",
    "the CIB or an earlier one": "cibadmin --query; find /var/lib/pacemaker -name '*.bz2' -exec bzcat {} +",
}
_READS = (
    ("cluster.export",),
    ("cluster.show",),
    ("cluster.status", "--json"),
    ("cluster.timeline",),
)
_VARIABLE = "variable-of-the-env-file"


def plant(site: Stores, webhook_url: str) -> None:
    """Add a receiver, and a service that gets secrets in every way.  Their files lie in its source."""
    source = site.folder / "desk"
    source.mkdir()
    secrets_file = (site.folder / site.document["secrets-file"]).rename(source / "live.txt")
    with secrets_file.open("a") as file:
        file.write(f"FILED_KEY={_mark()}\n")
    (source / "settings.txt").write_text(f"PRIVATE={_VARIABLE}\n")
    (source / "desk.ini").write_text("key = {secret.FILED_KEY}\npassword = {database.password}\n")
    site.cluster.home.environment |= {"EXPORTED_KEY": _mark(), "OPS_URL": f"{webhook_url}/{_mark()}"}

    site.document |= {"secrets-file": "desk/live.txt", "alerts": {"ops": {"webhook": "OPS_URL"}}}
    site.document["services"]["desk"] = {
        "source": "./desk",
        "command": "/bin/sleep infinity",
        "migrate": 'test -n "$$EXPORTED_KEY"',
        "secret": ["FILED_KEY", "EXPORTED_KEY"],
        "env-file": "desk/settings.txt",
        "configs": {"/etc/desk.ini": {"template": "desk/desk.ini"}},
        "database": "db",
        "redis": "queue",
    }


def _mark() -> str:
    return os.urandom(12).hex()


def marks(site: Stores) -> dict[str, str]:
    """The name of each secret by its value: the user's, and those that the cluster has generated."""
    home = site.cluster.home
    folder = home.path / "clusters" / site.cluster.name / "secrets"
    values = {
        name: home.environment[name]
        for name in ("EXPORTED_KEY", "BACKUP_KEY", "AWS_SECRET_ACCESS_KEY", "OPS_URL", "DNS_TOKEN")
    }
    values["REGISTRY_LOGIN"] = home.environment["REGISTRY_LOGIN"].partition(":")[2]
    values["FILED_KEY"] = (folder / "secret-FILED_KEY").read_text()
    values["the container login"] = "quince77"
    values["Puppet's token"] = (folder / "token").read_text().strip()
    for file in ("postgresql-db.json", "redis.queue.json"):
        values |= {
            f"{login} in {file}": word for login, word in json.loads((folder / file).read_text()).items()
        }
    for path in folder.iterdir():
        if key := re.search(rb"PRIVATE KEY-----\n.*\n(.{40})", path.read_bytes()):
            values[path.name] = key[1].decode()
    return {value: name for name, value in values.items()}


def documented_places() -> list[str]:
    """The paths on nodes in the manual's table, as patterns."""
    section = (ROOT / "docs/guides/secrets.md").read_text().partition("## Where values are stored")[2]
    return [re.sub("[A-Z]{2,}", "*", path) + "*" for path in re.findall("`(/[^`]+)`", section)]


def search(site: Stores, others: Mapping[str, str]) -> list[str]:
    """A sentence for each leak on the nodes, on this computer, or in the `others`, texts by name."""
    with ThreadPoolExecutor() as pool:
        here = pool.submit(_on_this_computer, site, others)
        return _on_nodes(site) + here.result()


def _on_nodes(site: Stores) -> list[str]:
    """A sentence for each secret that is outside the documented places, or that any account can read."""
    names = marks(site)
    with ThreadPoolExecutor() as pool:
        by_node = pool.map(lambda node: list(_on_node(site.machine(node), names)), site.nodes)
    return sorted({sentence for sentences in by_node for sentence in sentences})


def _on_node(machine: Machine, names: Mapping[str, str]) -> Iterator[str]:
    def grep(script: str, values: Mapping[str, str]) -> set[tuple[str, str]]:
        """Each path with the name of a secret in it.  The values stay out of the command line."""
        lines = machine.ask(script, "\n".join(values).encode()).out.splitlines()
        return {
            (line.partition(":")[0], name)
            for line in lines
            for value, name in values.items()
            if value in line
        }

    with_variable = {**names, _VARIABLE: "the env-file"}
    stored = grep(_FILES, with_variable)
    assert {"FILED_KEY", "BACKUP_KEY", "DNS_TOKEN"} <= {name for _, name in stored}, "the search is blind"
    places = documented_places()
    for path, name in stored:
        is_documented = any(fnmatch(path, place) for place in places)
        # The manual says that variables are in Pacemaker's files.
        if not (is_documented or (name == "the env-file" and not path.startswith(RELEASES_FOLDER))):
            yield f"{name} is in {path}"

    for path, name in grep(f"{_STRANGER} {_FILES} /proc/[0-9]*/environ", with_variable):
        yield f"any account reads {name} in {path}"

    for subject, command in _PUBLIC_TEXTS.items():
        done = machine.ask(command)
        assert done.out, f"{subject}: {done}"
        yield from (f"{name} is in {subject}" for value, name in names.items() if value in done.out)


def _on_this_computer(site: Stores, others: Mapping[str, str]) -> list[str]:
    """A sentence for each secret in an output, in a file of the home outside `secrets/`, or in `others`."""
    cluster = site.cluster
    with ThreadPoolExecutor(2) as pool:
        results = pool.map(lambda words: cluster.ok(*words), _READS)
    texts = {words[0]: done.out + done.err for words, done in zip(_READS, results, strict=True)}
    leaks = [f"the env-file is in {subject}" for subject, text in texts.items() if _VARIABLE in text]

    for path in cluster.home.path.rglob("*"):
        if path.is_file() and "secrets" not in path.relative_to(cluster.home.path).parts:
            texts[str(path)] = path.read_bytes().decode("latin-1")
    for value, name in marks(site).items():
        leaks += [f"{name} is in {subject}" for subject, text in {**texts, **others}.items() if value in text]
    return leaks
