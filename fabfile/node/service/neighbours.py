"""The copies of one service that share this node."""

import os

from ..shared.contract import INSTANCE_SEPARATOR, SERVICE_UNIT_PREFIX
from .parameters import Service

_RUNS = ".service.runs"  # the end of Service.running_file


def neighbours(service: Service) -> list[Service]:
    """Its numbered copies that run here, except itself."""
    start = f"{SERVICE_UNIT_PREFIX}{service.name}{INSTANCE_SEPARATOR}"
    names = os.listdir(service.state_folder) if os.path.isdir(service.state_folder) else []
    running = [name for name in names if name.startswith(start) and name.endswith(_RUNS)]
    instances = {name.removeprefix(SERVICE_UNIT_PREFIX).removesuffix(_RUNS) for name in running}
    return [Service(instance) for instance in sorted(instances - {service.instance})]
