"""A service that runs from an image.  Its options replace the image's settings, as in `docker run`."""

import json
import os
import re
import signal
import stat

from .. import files, ocf
from ..actions import Failure
from ..containers import layout, podman, storage
from ..containers.image import Image, opened
from ..shared import words
from ..shared.contract import ALL_CAPABILITIES, CAPABILITIES, LAUNCH
from ..volumes import contents
from . import completion, configs, environment, folders, signals
from .parameters import Invalid, Missing, Service, megabytes, parameter, unit_folder
from .program import STRICT, Program

_RUNNER = [LAUNCH, "containers.runner"]
_DEFAULT_VARIABLES = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "PYTHONUNBUFFERED": "1",
}
_LONGEST_HOST_NAME = 63


def prepare(service: Service, unit: str, script: str | None, patience: float) -> Program:
    """The program of a container's unit: see runtime.prepare()."""
    with opened(service.release_folder) as image:
        return _prepare(service, image, unit, script, patience)


def _prepare(service: Service, image: Image, unit: str, script: str | None, patience: float) -> Program:
    user = ocf.parameter("user") or image.user
    command = _own_command(service, image) if script is None else _script_command(image, script)
    stop_signal = _stop_signal(image) if script is None else signal.SIGTERM
    try:
        owner = image.ids(user)
        storage.prepare()
        mounts = _volume_mounts(service, image, owner, patience)
        if parameter("local_volumes") == "true":
            mounts += _local_volume_mounts(service, image, mounts)
    except KeyError as error:
        raise Missing(f"user: the image has no user or group {error.args[0]}") from error
    except Failure as error:
        raise Missing(str(error)) from error

    properties = configs.make_unit_folder(unit) | folders.disk_properties(service)
    # A host's /run is mounted with noexec, which the mount of a script would inherit.
    mounts += [f"{source}:{path}:ro,exec" for source, path in configs.write(service, unit).items()]
    variables = _DEFAULT_VARIABLES | image.variables | service.variables()
    own_name = f"{service.instance}-{parameter('CRM_meta_on_node')}".replace(":", "-")[-_LONGEST_HOST_NAME:]
    # For a command beside the service, the service's names lead to the running container.
    names = [own_name]
    if script is None:
        in_its_file = service.name.removeprefix(parameter("prefix"))
        names = [parameter("hostname") or own_name, *dict.fromkeys([service.name, in_its_file])]
    is_run_once = script is None and parameter("run_once") == "true"
    container = podman.Container(
        service=service.name,
        image_root=image.lowerdir,
        names=names,
        command=command,
        user=user,
        cwd=os.path.join(image.cwd, parameter("cwd")),
        variables=variables,
        stop_signal=stop_signal,
        mounts=mounts,
        scratch={path: _scratch_options(owner, mode) for path, mode in folders.scratch(service).items()},
        is_run_once=is_run_once,
        is_completed=is_run_once and completion.is_recorded(service.name),
        has_probe=bool(service.port or parameter("ready") or parameter("health") or image.health_check),
        is_script=script is not None,
        reaches_metadata=environment.needs_metadata(service.variables()),
        reaches=parameter("reaches").split(),
        is_internal=parameter("internal") == "true",
        restrictions=_restrictions(),
    )
    files.replace(f"{unit_folder(unit)}/{layout.REQUEST}", json.dumps(container).encode(), 0o600)

    properties["BindPaths"] = f"{unit_folder(unit)}:{layout.RUNTIME}"
    properties["TemporaryFileSystem"] = f"/run/crun {layout.RESOLVER}"
    # The runner passes the right signal on, and the container keeps its network until it has ended.
    properties["KillMode"] = "mixed"
    properties["KillSignal"] = "SIGTERM"
    return Program(_RUNNER, properties, {})


def _own_command(service: Service, image: Image) -> list[str]:
    entrypoint = service.command_line("entrypoint")
    if entrypoint:
        return entrypoint + service.command
    command = image.entrypoint + (service.command or image.command)
    if not command:
        raise Missing("command: the image has none, so the service needs one")
    return command


def _script_command(image: Image, script: str) -> list[str]:
    """As with `docker exec`, the entrypoint does not run."""
    if not script:
        return ["/bin/bash" if image.has_file("/bin/bash") else "/bin/sh"]
    if image.has_file("/bin/sh"):
        return ["/bin/sh", "-c", script]

    command = script.removeprefix(STRICT)
    if words.shell_syntax(command):
        raise Missing(f"the image has no /bin/sh for {words.shell_syntax(command)!r}: give a single command")
    try:
        return words.split(command)
    except ValueError as error:
        raise Invalid(f"the command {error}") from error


def _stop_signal(image: Image) -> int:
    name = ocf.parameter("stop_signal") or image.stop_signal
    number = signals.number(name)
    if not number:
        raise Missing(f"stop_signal: the image names no signal of this node: {name}")
    return number


def _restrictions() -> list[str]:
    """Podman gets no --cap-add, which unlike Docker's would also give the capability to ordinary users."""
    dropped = set(parameter("cap_drop").split())
    if ALL_CAPABILITIES in dropped:
        dropped = set(CAPABILITIES)
    options = [f"--cap-drop={name}" for name in sorted(dropped.difference(parameter("cap_add").split()))]
    if parameter("read_only") == "true":
        options.append("--read-only")
    if parameter("no_new_privileges") == "true":
        options.append("--security-opt=no-new-privileges")
    return options


def _scratch_options(owner: tuple[int, int], mode: str) -> str:
    """By default any user may write there, since many images start as root and then become another user."""
    size = f"{megabytes(parameter('scratch_size')):.0f}M" if parameter("scratch_size") else "10%"
    return f"mode={mode or 1777},uid={owner[0]},gid={owner[1]},size={size}"


def _volume_mounts(service: Service, image: Image, owner: tuple[int, int], patience: float) -> list[str]:
    mounts = []
    data = parameter("data")
    data_mount = parameter("data_mount") or data
    folders.await_volumes(service, patience)
    for volume, path, is_read_only, root in folders.mounts(service):
        folder = folders.source(volume, root)
        if data and path == os.path.normpath(data_mount):
            # The volume takes the place of that folder.
            folders.make_mount_point(data)
            contents.fill_once(volume, data)
            data = ""
        elif os.path.isdir(_local_volume(service, path)):
            contents.fill_once(volume, _local_volume(service, path))
        elif os.path.isdir(image.locate(path)):
            contents.fill_once(volume, image.locate(path))
        if not is_read_only:
            _hand_over(folder, image.locate(path), owner)
        mounts.append(f"{folder}:{path}:nodev,{'ro' if is_read_only else 'rw'}")

    if data:
        folders.make_mount_point(data)
        if contents.is_empty(data):
            os.chown(data, *owner)
        folders.close_data(service)
        mounts.append(f"{data}:{data_mount}")
    return mounts


def _local_volume_mounts(service: Service, image: Image, others: list[str]) -> list[str]:
    """As Docker does, keep each VOLUME that has no mount in a folder that starts with the image's files."""
    mounted = [mount.split(":")[1] for mount in others] + list(folders.scratch(service))
    mounts = []
    for path in map(os.path.normpath, image.volumes):
        is_mounted = any(f"{path}/".startswith(f"{folder}/") for folder in mounted)
        if is_mounted or not re.fullmatch("/[^:,]+", path):
            continue
        folder = _local_volume(service, path)
        storage.create_volume(folder, image.locate(path))
        mounts.append(f"{folder}:{path}:nodev")
    return mounts


def _local_volume(service: Service, path: str) -> str:
    """The folder in which this node keeps a VOLUME of the image."""
    return f"{layout.LOCAL_VOLUMES}/{service.name}/{path[1:].replace('/', '+')}"


def _hand_over(folder: str, original: str, owner: tuple[int, int]) -> None:
    """A new volume gets the owner and the mode of its folder in the image, and the user can write there."""
    if os.stat(folder).st_uid == 0 and os.path.isdir(original) and contents.is_empty(folder):
        model = os.stat(original)
        os.chmod(folder, model.st_mode)
        os.chown(folder, model.st_uid, model.st_gid)

    uid, gid = owner
    present = os.stat(folder)
    is_shared = present.st_mode & stat.S_IWOTH or (present.st_mode & stat.S_IWGRP and present.st_gid == gid)
    if uid and not is_shared:
        contents.give_to_ids(folder, uid, gid)


def entering_command(service: Service, script: str) -> list[str]:
    """The command that runs a script, or else a shell, in the running container.  Raises Missing."""
    if not service.container_value(layout.PID):
        raise Missing("its container does not run on this node")
    options = ["--interactive", "--detach-keys="]
    if os.isatty(0) and os.isatty(1):
        options.append("--tty")
    with opened(service.release_folder) as image:
        command = _script_command(image, script)
    return podman.exec_command(service.container_value(layout.RUNNER_PID), command, *options)


def probe_command(service: Service, command: list[str]) -> list[str]:
    """The command that runs a probe inside the running container."""
    return podman.exec_command(service.container_value(layout.RUNNER_PID), command)
