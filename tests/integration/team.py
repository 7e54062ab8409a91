"""Operators who share a cluster with a service that has data, and the files that it must never lose."""

import os
import random
import shutil
from dataclasses import dataclass, field
from pathlib import Path

from .lab import Done, Home, Machine, machine

FOLDER = "/srv/files"
# What a refusal says when another home has the data, and when an edit would leave them behind.
ELSEWHERE = "are saved in"
STAYS_BEHIND = "would stay behind"


@dataclass
class Team:
    """Two homes, `alice` and `bob`; `ci` is a new one for each command."""

    name: str
    folder: Path
    written: set[str] = field(default_factory=set)
    log: list[str] = field(default_factory=list)

    def home(self, operator: str) -> Home:
        return Home(self.folder / operator)

    def archives(self, operator: str) -> list[Path]:
        return sorted((self.folder / operator / "clusters" / self.name / "secrets").glob("data-*"))

    def file(self, *, service: str = "files", on: int = 1, data: str = FOLDER, monitor: int = 10) -> str:
        """The option with a cluster file."""
        lines = [f"name: {self.name}", "size: 2", "services:", f"  {service}:"]
        lines += ["    command: /usr/bin/sleep infinity", f"    on: {on}", "    failover: no"]
        lines.append(f"    monitor: {monitor}")
        if data:
            lines.append(f"    data: {data}")
        path = self.folder / "cluster.yaml"
        path.write_text("\n".join(lines) + "\n")
        return f"--file={path}"

    def fab(self, operator: str, *arguments: str) -> Done:
        if operator == "ci":
            shutil.rmtree(self.home(operator).path, ignore_errors=True)
        done = self.home(operator).fab(*arguments)
        self.log.append(f"{operator}: fab {' '.join(arguments)}: exit {done.exit}, {done.seconds:.0f} s")
        print(self.log[-1], flush=True)
        return done

    def ok(self, operator: str, *arguments: str) -> Done:
        done = self.fab(operator, *arguments)
        assert done.exit == 0, done
        return done

    def refused(self, operator: str, *arguments: str) -> str:
        """The reason of a command that must refuse, and leave the machines as they are."""
        before = self.machines()
        done = self.fab(operator, *arguments)
        assert (done.exit, self.machines()) == (2, before), done
        return done.err

    def cluster_ids(self, verb: str = "clusters") -> list[str]:
        known = [line.split("\t")[0] for line in machine(verb).out.splitlines()]
        return [cluster_id for cluster_id in known if cluster_id.rpartition("-")[0] == self.name]

    def machines(self) -> list[Machine]:
        """Those of all clusters of this name."""
        found = []
        for cluster_id in self.cluster_ids():
            for line in machine("list", cluster_id).out.splitlines():
                found.append(Machine(cluster_id, line.split("\t")[0]))
        return found

    def server(self) -> Machine | None:
        """The machine on which the service runs; None if it does not."""
        is_active = "systemctl is-active 'sirikata-service-files*'"
        servers = [found for found in self.machines() if found.sudo(is_active).exit == 0]
        assert len(servers) <= 1, servers
        return servers[0] if servers else None

    def check_and_write(self) -> None:
        """The service runs with every file that it was ever given; give it another one."""
        server = self.server()
        assert server, "\n".join(self.log)
        assert set(server.said(f"mkdir -p {FOLDER} && ls {FOLDER}").split()) == self.written, "\n".join(
            self.log
        )
        name = f"file{len(self.log)}"
        server.said(f"echo {name} >{FOLDER}/{name}")
        self.written.add(name)

    def start(self) -> None:
        self.ok("alice", "up", self.file())
        self.ok("bob", "cluster.adopt", self.name)
        self.check_and_write()

    def end(self) -> None:
        for cluster_id in {*self.cluster_ids(), *self.cluster_ids("notes")}:
            machine("purge", cluster_id)


def new_team(folder: Path) -> Team:
    return Team(f"data{os.getpid()}", folder)


def play(team: Team, seed: int, steps: int) -> None:
    """Random commands of random operators.  Each keeps all files, or refuses for the reason that applies."""
    chance = random.Random(seed)
    holder = ""  # whose home has the archive, while the service has no machine

    for _ in range(steps):
        operator = chance.choice(["alice", "bob", "ci"])
        starts = [("up", team.name), ("cluster.nodes.replace", team.name, "1")]
        ends = [("down", team.name), ("cluster.nodes.terminate", team.name, "--index=1")]
        edits = [{}, {"monitor": chance.randint(11, 19)}, {"on": 0}, {"data": ""}, {"data": "/srv/other"}]
        # A job has nothing but the file.  While the service runs, ending it is what leads somewhere new.
        commands = [("file",)] if operator == "ci" else [("file",), *starts, *ends * (1 if holder else 3)]
        command: tuple[str, ...] = chance.choice(commands)
        edit = chance.choice(edits) if command == ("file",) else {}
        if command == ("file",):
            command = ("up", team.file(**edit))  # type: ignore[arg-type]

        if edit.keys() & {"on", "data"}:
            reason = team.refused(operator, *command)
            assert STAYS_BEHIND in reason or (holder and ELSEWHERE in reason), reason
        elif command in ends:
            team.ok(operator, *command)
            assert team.server() is None
            holder = holder or operator
        elif holder in ("", operator):
            team.ok(operator, *command)
            holder = ""
        else:
            reason = team.refused(operator, *command)
            assert team.archives(holder)[0].name in reason, reason
            if operator != "ci" and chance.random() < 0.5:
                _hand_over(team, holder, operator)
                holder = operator
        if not holder:
            team.check_and_write()

    if holder:
        team.ok(holder, "up", team.name)
    team.check_and_write()


def _hand_over(team: Team, holder: str, operator: str) -> None:
    """Move the archive to another home."""
    [archive] = team.archives(holder)
    shutil.move(archive, team.folder / operator / "clusters" / team.name / "secrets")
    team.log.append(f"{holder} gives {archive.name} to {operator}")
