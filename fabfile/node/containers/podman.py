"""Podman's command lines and settings for one container: podman-run(1), containers.conf(5)."""

import json
import resource
from typing import TypedDict

from ..shared.contract import CAPABILITIES
from . import layout

ROOT = f"{layout.RUNTIME}/root"
SETTINGS_FILE = f"{layout.RUNTIME}/containers.conf"
_NAME = "container"
_PODMAN = [
    *("/usr/bin/env", "--ignore-environment", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root"),
    f"CONTAINERS_CONF={SETTINGS_FILE}",
    "/usr/bin/podman",
    "--log-level=fatal",
    "--storage-driver=vfs",
    f"--root={layout.RUNTIME}/store",
    f"--runroot={layout.RUNTIME}/run",
    f"--tmpdir={layout.RUNTIME}/tmp",
]
_SETTINGS = """
[containers]
env = {variables}
default_capabilities = {capabilities}
default_sysctls = []
keyring = false
pids_limit = 0

[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
runtime = "crun"

[network]
network_backend = "netavark"
network_config_dir = "{runtime}/networks"
"""


class Container(TypedDict):
    """What service/container.py asks for.

    image_root        the folders of the image's files, as the `lowerdir` of an overlay
    names             the names that lead to the container itself, its host name first
    mounts            values of --volume
    scratch           the options of each tmpfs, by its path
    is_run_once       whether its unit stays active after it has succeeded
    is_completed      whether it has succeeded before, so that only its unit starts
    has_probe         whether the agent learns from a probe when it listens
    is_script         whether it runs a command that does not expect to be process 1
    reaches_metadata  whether it may ask the metadata service of EC2
    reaches           the ids of the only services to which it may connect; empty: all
    is_internal       whether it reaches no host
    restrictions      the options of podman-run(1) that take rights away
    """

    service: str
    image_root: str
    names: list[str]
    command: list[str]
    user: str
    cwd: str
    variables: dict[str, str]
    stop_signal: int
    mounts: list[str]
    scratch: dict[str, str]
    is_run_once: bool
    is_completed: bool
    has_probe: bool
    is_script: bool
    reaches_metadata: bool
    reaches: list[str]
    is_internal: bool
    restrictions: list[str]


def settings(container: Container) -> str:
    """The variables are here, since anybody can read a command line, and --env-file takes no line ends."""
    variables = [f"{name}={value}" for name, value in container["variables"].items()]
    return _SETTINGS.format(
        variables=_toml(variables), capabilities=_toml(list(CAPABILITIES)), runtime=layout.RUNTIME
    )


def _toml(texts: list[str]) -> str:
    return json.dumps(texts, ensure_ascii=False).replace("\x7f", "\\u007f")


def limits() -> list[str]:
    """The hard limits of this process, for --ulimit.  Not every machine allows Podman's own defaults."""
    _, open_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    _, processes = resource.getrlimit(resource.RLIMIT_NPROC)
    return [f"nofile={open_files}:{open_files}", f"nproc={processes}:{processes}"]


def run_command(container: Container, options: list[str]) -> list[str]:
    """The command that runs a container to its end, with further options."""
    command = [*_PODMAN, "run", f"--name={_NAME}", f"--pidfile={layout.RUNTIME}/{layout.PID}", *options]
    # Its processes stay in the control group of the unit, which limits and ends them.
    command += ["--cgroups=disabled", "--cgroupns=private", "--sdnotify=ignore", "--systemd=false"]
    # Its output comes through pipes, which a program can open again as /dev/stdout.
    command += ["--log-driver=none", "--sig-proxy=false"]
    command += [f"--hostname={container['names'][0]}", "--no-hosts"]
    command.append(f"--volume={layout.RUNTIME}/{layout.HOSTS}:/etc/hosts:ro")
    command += [f"--user={container['user']}", f"--workdir={container['cwd']}"]
    command += container["restrictions"]
    command += [f"--ulimit={limit}" for limit in limits()]
    command += [f"--volume={mount}" for mount in container["mounts"]]
    if container["is_script"]:
        command += ["--init", "--init-path=/usr/bin/catatonit", "--interactive", "--detach-keys="]
    return [*command, "--rootfs", ROOT, *container["command"]]


def exec_command(runner_pid: str, words: list[str], *options: str) -> list[str]:
    """The command that runs a program in a running container, with its user and its variables."""
    podman = ["/usr/bin/nsenter", "--mount", f"--target={runner_pid}", *_PODMAN]
    return [*podman, "exec", *options, _NAME, *words]
