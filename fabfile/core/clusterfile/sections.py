"""The sections of a cluster file, as the parts of a specification."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ..adhoc import file as hosts_file
from ..errors import Problem, UsageError, hint, named, shown
from ..files.yaml import Document, Path
from ..spec.alerts import Alert
from ..spec.application import Application, name_problem
from ..spec.backup import Backup
from ..spec.cluster import CLUSTER_OPTIONS, MAX_INDEX, PROVIDERS, ClusterSpec
from ..spec.dns import Dns
from ..spec.ec2 import KEEP_QUORUM
from ..spec.host import Host
from ..spec.operators import Operator, public_key
from ..spec.options import Option
from ..spec.request import new_request, with_hosts
from ..spec.software import KeptFile, Need, Software
from ..spec.software import problems as software_problems
from ..spec.types import DEFAULT, type_name_problems
from ..spec.volume import Volume
from . import compose, keys
from .services import Entries, ServicesReader
from .surroundings import Surroundings
from .values import Values

# Options of machines that this tool boots.
_NOT_FOR_HOSTS = ("suite", "user")


class Reader:
    """Reads the sections of a document.  Problems of their form go to the document, others to `problems`."""

    def __init__(self, document: Document, surroundings: Surroundings) -> None:
        self.values = Values(document)
        self.top = self.values.section((), document.value, keys.TOP, "name: demo")
        self.stated: set[str] = set()
        self.problems: list[Problem] = []
        self._document = document
        self._surroundings = surroundings
        self._absolute = surroundings.absolute

    def application(self) -> Application | None:
        """The application of a file with `app`, without its entries.  Drops the keys that it cannot have."""
        if "app" not in self.top:
            if "prefix" in self.top:
                self.values.refuse(
                    ("prefix",), "prefix is for the file of an application: add app, or remove it"
                )
            return None

        for key in [key for key in self.top if key not in keys.OF_APPLICATIONS]:
            self.values.refuse((key,), f"{key} belongs in the cluster's file, not in that of an application")
            del self.top[key]
        name = self.values.text(("app",), self.top["app"])
        if predicate := name_problem(name):
            self.values.refuse(("app",), f"app {predicate}")
            name = "app"
        has_prefix = self.values.switch(("prefix",), self.top.get("prefix"))
        return Application(name=name, has_prefix=has_prefix is not False)

    def allowed(self, entries: ClusterSpec) -> tuple[tuple[str, str], ...]:
        """The section `allow`, for the entries of the file."""
        targets = list(entries.ids)
        for server in entries.databases:
            targets += [f"{server.id}/{name}" for name in server.databases or [server.default_database]]

        pairs: set[tuple[str, str]] = set()
        for target, value in self.values.mapping(("allow",), self.top.get("allow"), "db: [blog]").items():
            path = ("allow", target)
            if target not in targets:
                self.values.refuse(
                    path, f"allow names {shown(target)}, which this file lacks. {hint(target, targets)}"
                )
            else:
                pairs |= {(target, guest) for guest in self.values.texts(path, value)}
        return tuple(sorted(pairs))

    def options(self) -> ClusterSpec:
        """A specification with the name, the options and the hosts."""
        name = self.values.text(("name",), self.top.get("name"))
        if not name:
            self.values.refuse(("name",), "the cluster needs a name, such as 'name: demo'")
        ec2 = self.values.section(("ec2",), self.top.get("ec2"), keys.EC2_OPTIONS, "region: eu-central-1")
        given = self._given((), self.top, keys.OPTIONS) | self._given(("ec2",), ec2, keys.EC2_OPTIONS)
        has_hosts = bool(self.top.get("hosts"))

        if has_hosts:
            given.setdefault("provider", "adhoc")
        elif any(key.startswith("ec2.") for key in given):
            given.setdefault("provider", "ec2")
        provider = given.setdefault("provider", "local")
        if provider in PROVIDERS:
            self._refuse_unusable(given, provider, has_hosts=has_hosts)
        if given.get("puppet_master") == "own" and provider != "adhoc":
            del given["puppet_master"]
        self.stated = set(given)
        spec = new_request(name or "unnamed", given).wanted
        return self._with_hosts(spec) if provider == "adhoc" else spec

    def _given(self, path: Path, section: Mapping[str, Any], options: Mapping[str, Option]) -> dict[str, Any]:
        """The values of the options that a section sets, by their keys in a specification."""
        given = {}
        for key, option in options.items():
            value = self._option((*path, key), option, section.get(key))
            if value not in (None, "", ()):
                given[option.key] = value
        return given

    def _option(self, path: Path, option: Option, value: Any) -> Any:
        if option.name == "spot" and value == KEEP_QUORUM:
            return value
        if option.name == "tags":
            return self._tags(path, value)
        if option.name == "pem":
            return self._path(path, value)
        return self.values.option(path, option, value)

    def _tags(self, path: Path, value: Any) -> tuple[str, ...]:
        """A mapping, a list of KEY=VALUE, or one such text, which may have spaces."""
        if isinstance(value, dict):
            return tuple(f"{key}={self.values.text((*path, key), text)}" for key, text in value.items())
        return self.values.texts(path, [value] if isinstance(value, str) else value)

    def _path(self, path: Path, value: Any) -> str:
        text = self.values.text(path, value)
        return self._absolute(text) if text else ""

    def _refuse_unusable(self, given: dict[str, Any], provider: str, *, has_hosts: bool) -> None:
        """Refuse and remove what a cluster of that provider would ignore."""
        for key in list(given):
            option = CLUSTER_OPTIONS[key]
            is_usable = option.applies_to(provider) and not (provider == "adhoc" and key in _NOT_FOR_HOSTS)
            if not is_usable and given.pop(key) != option.default:
                text = f"{named(option.name)} does not apply to the provider {provider}: leave it out"
                self.problems.append(Problem("", option.name, text))
        if has_hosts and provider != "adhoc":
            self.values.refuse(("hosts",), f"hosts do not apply to the provider {provider}: leave one out")
        defaults = self.top.get("defaults")
        if provider != "adhoc" and (any(defaults.values()) if isinstance(defaults, dict) else defaults):
            self.values.refuse(("defaults",), "defaults are settings of your own hosts: add hosts")

    def _with_hosts(self, spec: ClusterSpec) -> ClusterSpec:
        section = {key: self.top[key] for key in ("hosts", "defaults") if self.top.get(key)}
        document = Document(value=section, lines=self._document.lines)
        definition, found = hosts_file.entries(document, Host(host="any"))
        self._document.problems += found

        hosts = [self._with_absolute_paths(host) for host in definition.hosts]
        if found:  # their problems are listed already
            hosts = [Host(host=f"host{index}") for index in range(len(hosts) or spec.size)]
        size = spec.size if "size" in self.stated else len(hosts)
        return replace(with_hosts(spec, hosts), size=size)

    def _with_absolute_paths(self, host: Host) -> Host:
        host = replace(host, key=self._absolute(host.key) if host.key else "")
        if host.fence is None:
            return host
        files = {name: self._absolute(path) for name, path in host.fence.files.items()}
        return replace(host, fence=replace(host.fence, files=files))

    def types(self) -> tuple[str, ...]:
        by_index = {}
        for key, value in self.values.mapping(("node-types",), self.top.get("node-types"), "0: web").items():
            path = ("node-types", key)
            number = key.removeprefix("node")
            kind = self.values.text(path, value) or DEFAULT
            if not (number.isascii() and number.isdecimal() and len(number) < 4 and int(number) <= MAX_INDEX):
                self.values.refuse(path, f"{shown(key)} is not the index of a node, such as 0")
            elif problems := type_name_problems(kind):
                self.values.refuse(path, problems[0])
            elif kind != DEFAULT:
                by_index[int(number)] = kind
        return tuple(by_index.get(index, DEFAULT) for index in range(max(by_index, default=-1) + 1))

    def software(self) -> Software:
        needs = []
        for key, kind in keys.NEEDS.items():
            for path, item in self.values.items((key,), self.top.get(key)):
                entry = {"name": item}
                if isinstance(item, dict):
                    entry = self.values.section(path, item, keys.NEED_KEYS, "name: memcached")
                name = self.values.text((*path, "name"), entry.get("name"))
                need = Need(kind, name, self.values.text((*path, "type"), entry.get("type")))
                for problem in software_problems(Software(needs=(need,))):
                    self.values.refuse(path, problem)
                needs.append(need)
        code = self._path(("puppet-code",), self.top.get("puppet-code"))
        return Software(needs=tuple(sorted(set(needs))), files=self._files(), code=code)

    def _files(self) -> tuple[KeptFile, ...]:
        listed = self.top.get("files")
        entries: list[tuple[Path, Any]]
        if isinstance(listed, dict):
            entries = []
            for target, value in listed.items():
                entry = value if isinstance(value, dict) else {"source": value}
                entries.append((("files", target), {"path": target, **entry}))
        else:
            entries = self.values.items(("files",), listed)

        files = []
        for path, item in entries:
            entry = self.values.section(path, item, keys.FILE_KEYS, "/etc/motd: ./motd")
            kept = KeptFile(
                path=self.values.text((*path, "path"), entry.get("path")),
                source=self._path((*path, "source"), entry.get("source")),
                sudo=bool(self.values.switch((*path, "sudo"), entry.get("sudo"))),
                type=self.values.text((*path, "type"), entry.get("type")),
            )
            if kept.path.startswith("/") and kept.source:
                self._document.lines["files", kept.path] = self._document.line(path)
                files.append(kept)
            elif isinstance(item, dict):
                self.values.refuse(path, "a file needs its absolute path on the nodes, and its source here")
        return tuple(sorted(files, key=lambda kept: (kept.path, kept.type)))

    def operators(self) -> tuple[Operator, ...]:
        operators = []
        section = self.values.mapping(("operators",), self.top.get("operators"), "alice: keys/alice.pub")
        for name, value in section.items():
            text = self.values.text(("operators", name), value)
            key = public_key(text)
            # Any other text is not shown, since it may be a private key.
            if not key and text.endswith(".pub"):
                try:
                    key = public_key(self._surroundings.read(self._absolute(text)))
                except UsageError as error:
                    self.values.refuse(("operators", name), str(error))
                    continue
            operators.append(Operator(name, key))
        return tuple(sorted(operators))

    def alerts(self) -> tuple[Alert, ...]:
        alerts = []
        section = self.values.mapping(("alerts",), self.top.get("alerts"), "ops: {webhook: OPS_URL}")
        for alert_id, value in section.items():
            path = ("alerts", alert_id)
            given: dict[str, Any] = {}
            for key, item in self.values.section(path, value, keys.ALERT_KEYS, "webhook: OPS_URL").items():
                read_value = self.values.texts if keys.ALERT_KEYS[key] else self.values.text
                given[key] = read_value((*path, key), item)
            alerts.append(Alert(id=alert_id, **given))
        return tuple(sorted(alerts, key=lambda alert: alert.id))

    def backup(self) -> Backup:
        value = self.top.get("backup")
        section = {"to": value} if isinstance(value, str) else value
        backup = Backup(**self.values.options(("backup",), section, keys.BACKUP_OPTIONS, "to: /mnt/backups"))
        return replace(backup, to=backup.to.rstrip("/") or backup.to)

    def dns(self) -> Dns:
        example = "provider: cloudflare"
        return Dns(**self.values.options(("dns",), self.top.get("dns"), keys.DNS_OPTIONS, example))

    def volumes(self) -> tuple[Volume, ...]:
        volumes = []
        for name, value in self.values.mapping(("volumes",), self.top.get("volumes"), "media:").items():
            own = self._without_compose_keys(name, value) if isinstance(value, dict) else value
            given = self.values.options(("volumes", name), own, keys.VOLUME_OPTIONS, "backup: /mnt/backups")
            volume = Volume(name=name, **given)
            volumes.append(replace(volume, backup=volume.backup.rstrip("/")))
        return tuple(sorted(volumes, key=lambda volume: volume.name))

    def _without_compose_keys(self, volume_name: str, entry: dict[str, Any]) -> dict[str, Any]:
        own = {}
        for key, value in entry.items():
            if compose.is_idle_in_volume(key, value):
                continue
            refusal = compose.volume_refusal(key)
            if refusal:
                self.values.refuse(("volumes", volume_name, key), f"volume {volume_name}: {key} {refusal}")
            else:
                own[key] = value
        return own

    def services(self) -> Entries:
        reader = ServicesReader(self.values, self._surroundings)
        entries = reader.read(self.top.get("services"))
        self.problems += reader.problems
        return entries
