"""Prepares this node to run something as a service: a program of the node, or a container."""

import os

from .. import files
from . import configs, environment, folders
from .parameters import Service, parameter
from .program import REPORTING, Program


def prepare(
    service: Service, unit: str, script: str | None = None, *, patience: float = folders.PATIENCE
) -> Program:
    """The program for that unit.  Raises Missing, Invalid.

    script     for a shell, instead of the service's command; empty for an interactive shell
    patience   seconds to wait for its volumes
    """
    if service.is_container:
        from . import container  # slow to load

        return container.prepare(service, unit, script, patience)

    service.provide_account()
    folders.close_data(service)
    folders.prepare(service, patience)
    variables = service.variables()
    properties = {"User": service.user, **folders.properties(service), **folders.disk_properties(service)}
    properties |= environment.restrictions(service.user, variables)
    if parameter("low_ports") == "true":
        properties["AmbientCapabilities"] = "CAP_NET_BIND_SERVICE"
    if service.cwd:
        properties["WorkingDirectory"] = service.cwd
    if service.release_folder:
        # Releases share their files, and root could change them.
        properties["ReadOnlyPaths"] = service.release_folder
    if service.configs():
        properties |= configs.make_unit_folder(unit)
        paths = _config_paths(service, unit)
        binds = [f"{source}:{path}" for source, path in paths.items()]
        properties["BindReadOnlyPaths"] = " ".join([*properties.get("BindReadOnlyPaths", "").split(), *binds])
        # A host's /run is mounted with noexec, which the mount of a script would inherit.
        properties["ExecPaths"] = " ".join(paths.values())
    return Program(_command(service, script), properties, variables)


def _command(service: Service, script: str | None) -> list[str]:
    if script is None:
        return [*REPORTING, *service.command] if parameter("schedule") else service.command
    return [*REPORTING, "/bin/sh", "-c", script] if script else [*REPORTING, "/bin/bash"]


def _config_paths(service: Service, unit: str) -> dict[str, str]:
    """Write the `configs`, and make their mount points.  Returns these by the written files."""
    paths = {}
    for source, path in configs.write(service, unit).items():
        path = folders.absolute(service, "configs", path)
        if not (os.path.exists(path) or folders.covers(service, path)):
            folders.make_mount_point(os.path.dirname(path))
            files.replace(path, b"")
        paths[source] = path
    return paths
