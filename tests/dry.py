"""`fab --dry` with every task: how each is typed, and `fab` in this process."""

import contextlib
import io
import sys
from collections.abc import Iterator
from pathlib import Path
from subprocess import CompletedProcess

from fabric.main import make_program

from fabfile.core.report import Silent
from fabfile.effects.ssh import config, connection
from fabfile.flows.sirikata import packages
from fabfile.tasks.show import dry_run

# Each task as it is typed for the cluster {name}.  Those before it in its row make what it needs, in the same
# dry run.  Some rows name a service `job`, a database `db` or a volume `media` that exists.
_SERVICE = "service.add {name} web /bin/sleep&1d"
_KEY = "ssh-ed25519&AAAAC3NzaC1lZDI1NTE5AAAAIGz0Qe3S8oYc0m3yVq1P0lq9b7Jm3b5cO8mP1rT2uV4w"
_FENCING = "hosts: [{host: db0, fence: {agent: fence_ipmilan, ip: 192.0.2.9}}]\n"
ROWS: dict[str, str] = {
    "adhoc.create": "adhoc.create other --host=192.0.2.7",
    "adhoc.fence": "adhoc.fence {name} --file={folder}/fencing.yaml",
    "adhoc.forget": "adhoc.forget {name} 0",
    "adhoc.replace": "adhoc.replace {name} 0 192.0.2.8",
    "alerts.add": "alerts.add {name} --command=true",
    "alerts.list": "alerts.list {name}",
    "alerts.remove": "alerts.add {name} --command=true alerts.remove {name} command",
    "alerts.test": "alerts.add {name} --command=true alerts.test {name}",
    "classes.add": "classes.add {name} motd",
    "classes.list": "classes.list {name}",
    "classes.remove": "classes.add {name} motd classes.remove {name} motd",
    "cluster.adopt": "cluster.adopt other",
    "cluster.create": "cluster.create other 2 own key --region=eu-central-1",
    "cluster.dashboard": "cluster.dashboard {name}",
    "cluster.destroy": "cluster.nodes.terminate {name} cluster.destroy {name}",
    "cluster.export": "cluster.export {name}",
    "cluster.list": "cluster.list",
    "cluster.maintenance": "cluster.maintenance {name} on",
    "cluster.members.address-list": "cluster.members.address-list {name}",
    "cluster.members.info": "cluster.members.info {name}",
    "cluster.nodes.add": "cluster.nodes.add {name} --count=2",
    "cluster.nodes.boot": "cluster.nodes.boot {name}",
    "cluster.nodes.get": "cluster.nodes.get {name} /etc/hosts {folder}",
    "cluster.nodes.import": "cluster.nodes.import {name} {instance}",
    "cluster.nodes.list": "cluster.nodes.list {name}",
    "cluster.nodes.power-off": "cluster.nodes.power-off {name} 1",
    "cluster.nodes.power-on": "cluster.nodes.power-off {name} 1 cluster.nodes.power-on {name} 1",
    "cluster.nodes.put": "cluster.nodes.put {name} README.md /etc/dry",
    "cluster.nodes.reboot": "cluster.nodes.reboot {name} 1",
    "cluster.nodes.release": "cluster.nodes.release {name} 1",
    "cluster.nodes.remove": "cluster.nodes.remove {name} 1",
    "cluster.nodes.replace": "cluster.nodes.replace {name} 1",
    "cluster.nodes.run": "cluster.nodes.run {name} reboot",
    "cluster.nodes.set-type": "cluster.nodes.set-type {name} 1 redis",
    "cluster.nodes.ssh": "cluster.nodes.ssh {name} 0",
    "cluster.nodes.standby": "cluster.nodes.standby {name} 1",
    "cluster.nodes.terminate": "cluster.nodes.terminate {name} --index=1 cluster.nodes.terminate {name}",
    "cluster.roll": "cluster.roll {name} --restart",
    "cluster.show": "cluster.show {name}",
    "cluster.status": "cluster.status {name}",
    "cluster.timeline": "cluster.timeline {name}",
    "cluster.watch": "cluster.watch {name} --repair",
    "corosync.distribute": "corosync.distribute {name}",
    "corosync.keygen": "corosync.keygen {name}",
    "corosync.render": "corosync.render {name}",
    "corosync.rotate-key": "corosync.rotate-key {name}",
    "corosync.status": "corosync.status {name}",
    "down": "down {name} up {name}",
    "ec2.audit": "ec2.audit --region=eu-central-1",
    "ec2.check": "ec2.check {name}",
    "ec2.profile-create": "ec2.profile-create {name} --region=eu-central-1",
    "ec2.profile-delete": "ec2.profile-delete spare --region=eu-central-1",
    "ec2.policy": "ec2.policy",
    "ec2.puppet-master-boot": "ec2.puppet-master-boot {name}",
    "ec2.remove": "ec2.remove {instance} --region=eu-central-1",
    "ec2.security-create": "ec2.security-create other --ssh-from=192.0.2.0/24 --region=eu-central-1",
    "ec2.security-delete": "ec2.security-delete spare --region=eu-central-1",
    "fencing.confirm": "fencing.confirm {name} 1",
    "fencing.history": "fencing.history {name}",
    "fencing.off": "fencing.off {name}",
    "fencing.on": "fencing.off {name} fencing.on {name}",
    "fencing.status": "fencing.status {name}",
    "fencing.test": "fencing.test {name} 1",
    "files.list": "files.list {name}",
    "files.remove": "cluster.nodes.put {name} README.md /etc/dry --keep files.remove {name} /etc/dry",
    "init": "init --file={folder}/cluster.yaml",
    "local.create": "local.create other 2",
    "local.image": "local.image",
    "local.list": "local.list",
    "local.prepare": "local.prepare",
    "local.purge": "local.purge {id}",
    "operators.add": f"operators.add {{name}} alice {_KEY}",
    "operators.list": "operators.list {name}",
    "operators.remove": f"operators.add {{name}} alice {_KEY} operators.remove {{name}} alice",
    "metrics.config": "metrics.on {name} metrics.config {name}",
    "metrics.off": "metrics.on {name} metrics.off {name}",
    "metrics.on": "metrics.on {name}",
    "metrics.rules": "metrics.rules",
    "packages.add": "packages.add {name} hello",
    "packages.list": "packages.list {name}",
    "packages.remove": "packages.add {name} hello packages.remove {name} hello",
    "plan": "plan --file=docs/examples/cluster.yaml",
    "postgresql.add": "postgresql.add {name} new --port=5433",
    "postgresql.backup": "postgresql.backup {name} db --to=/srv/backups",
    "postgresql.check-backup": "postgresql.check-backup {name} db",
    "postgresql.convert": "postgresql.convert {name} db",
    "postgresql.promote": "postgresql.promote {name} db 1",
    "postgresql.remove": "postgresql.remove {name} db --delete-data",
    "postgresql.restart": "postgresql.restart {name} db",
    "postgresql.restore": "postgresql.restore {name} db",
    "postgresql.rotate-password": "postgresql.rotate-password {name} db",
    "postgresql.status": "postgresql.status {name} db",
    "postgresql.switch": "postgresql.switch {name} db",
    "puppet.agents.restart": "puppet.agents.restart {name}",
    "puppet.code": "puppet.code {name} {folder}/puppet",
    "puppet.master.config": "puppet.master.config {name}",
    "puppet.update": "puppet.update {name}",
    "quorum.device": "quorum.device {name}",
    "schema": "schema",
    "secrets.list": "secrets.list {name}",
    "secrets.remove": "secrets.set {name} HOME secrets.remove {name} HOME",
    "secrets.set": "secrets.set {name} HOME",
    "service.add": _SERVICE,
    "service.apply": "service.apply {name} {services}",
    "service.cleanup": f"{_SERVICE} service.cleanup {{name}} web",
    "service.deploy": f"{_SERVICE} service.deploy {{name}} web {{build}}",
    "service.export": "service.export {name}",
    "service.list": "service.list {name}",
    "service.logs": "service.logs {name} job",
    "service.migrate": f"{_SERVICE} --source={{build}} --migrate=true service.migrate {{name}} web",
    "service.move": f"{_SERVICE} service.move {{name}} web 1",
    "resource.add": "resource.add {name} dummy ocf:pacemaker:Dummy&fake=1",
    "resource.agents": "resource.agents {name}",
    "service.run": "service.run {name} job --command=true",
    "service.open": "service.open {name} job --print",
    "service.releases": f"{_SERVICE} --source={{build}} service.releases {{name}} web",
    "service.remove": f"{_SERVICE} service.remove {{name}} web",
    "service.remove-all": f"{_SERVICE} service.remove-all {{name}}",
    "service.restart": f"{_SERVICE} service.restart {{name}} web",
    "service.rollback": "service.rollback {name} job",
    "service.start": "service.start {name} job",
    "service.stop": f"{_SERVICE} service.stop {{name}} web",
    "service.status": "service.status {name} job",
    "sirikata.cdn": "sirikata.cdn {name}",
    "sirikata.cseg": "sirikata.cseg {name}",
    "sirikata.oh": "sirikata.oh {name}",
    "sirikata.package": "sirikata.package {build} --output={folder}/sirikata.tar.bz2",
    "sirikata.pinto": "sirikata.pinto {name}",
    "sirikata.presets": "sirikata.presets",
    "sirikata.redis": "sirikata.redis {name}",
    "sirikata.rollback": "sirikata.rollback {name}",
    "sirikata.servermap": "sirikata.servermap {name}",
    "sirikata.space": "sirikata.space {name} --pinto=node0:6789 --redis=node0:6379",
    "sirikata.sync": "sirikata.sync {name} {folder}/archive.tar.bz2",
    "sirikata.world": "sirikata.world {name}",
    "up": "up {name}",
    "users.add": "users.add {name} app",
    "users.list": "users.list {name}",
    "users.remove": "users.add {name} app users.remove {name} app",
    "volume.backup": "volume.backup {name} media",
    "volume.backups": "volume.backups {name} media",
    "volume.restore": "volume.restore {name} media",
}


def typed(
    task: str, folder: Path, name: str, uid: str = "0000", instance: str = "i-0123456789abcdef0"
) -> list[str]:
    """The words of the row of a task, with files of that folder, which `prepare` made."""
    services, build = folder / "services.yaml", folder / "build"
    values = {
        "name": name,
        "instance": instance,
        "id": f"{name}-{uid}",
        "folder": folder,
        "services": services,
        "build": build,
    }
    return [word.replace("&", " ") for word in ROWS[task].format(**values).split()]


def prepare(folder: Path) -> None:
    """Make the files that rows name."""
    (folder / "services.yaml").write_text("web: { command: /bin/sleep 1d }\n")
    for name in ("bin", "lib", "share"):
        (folder / "build" / name).mkdir(parents=True)
    (folder / "puppet/data").mkdir(parents=True)
    (folder / "puppet/data/common.yaml").write_text("{}\n")
    program = folder / "build" / "bin" / "space"
    program.write_text("#!/bin/sh\n")
    program.chmod(0o755)
    packages.pack(str(folder / "build"), str(folder / "archive.tar.bz2"), Silent())
    (folder / "fencing.yaml").write_text(_FENCING)


def fab(*arguments: str) -> CompletedProcess[str]:
    """Run `fab` in this process, to its end, whatever its exit code."""
    out, err, code = io.StringIO(), io.StringIO(), 0
    package = sys.modules["fabfile"]
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err), invocation():
        try:
            make_program().run(["fab", *arguments])
        except SystemExit as end:
            code = int(end.code or 0)
        finally:
            # Invoke runs the package's file again, as a module that lacks the subpackages as attributes.
            sys.modules["fabfile"] = package
    return CompletedProcess(arguments, code, out.getvalue(), err.getvalue())


@contextlib.contextmanager
def invocation() -> Iterator[None]:
    """What runs in the block is one invocation, whose dry runs end with it."""
    try:
        yield
    finally:
        dry_run.invocation().close()
        dry_run.invocation.cache_clear()


def close() -> None:
    """Close the connections to nodes and forget the SSH configuration, as the end of a process does."""
    connection.close_all()
    config._resolved.cache_clear()


def files(folder: Path) -> dict[str, tuple[int, int, bytes]]:
    """Every file and folder below a folder: its inode, the time of its last change, its content."""
    return {
        str(path): (
            path.lstat().st_ino,
            path.lstat().st_mtime_ns,
            path.read_bytes() if path.is_file() else b"",
        )
        for path in [folder, *folder.rglob("*")]
        if path.exists()
    }
