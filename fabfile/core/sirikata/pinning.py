"""Why a service of a world stays on its node, in the words of the task that has made it."""

from ..spec.service import Service

# By its program, the option of `sirikata.world` with which it is not `pinned` in data/sirikata/presets.yaml.
_OPTIONS = {
    "cppoh": "--storage=cassandra --cassandra=HOST:PORT",
    "space": "--servermap=http",
    "cseg": "--cseg=uniform",
}


def is_preset(service: Service) -> bool:
    """Whether a preset has written its command: templates/sirikata/run.j2."""
    return f"/run --as={service.id} " in service.command


def remedy(cluster: str, service: Service) -> str:
    """How to let a service of a world fail over; empty for any other service."""
    for program, option in _OPTIONS.items():
        if is_preset(service) and f"/bin/{program} " in service.command:
            return f"Add {option} to the options of fab sirikata.world {cluster}"
    return ""
