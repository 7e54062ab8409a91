"""The folders that an image declares by VOLUME, and that no volume keeps."""

from ..errors import Problem, named
from ..releases import history
from ..report import listed
from ..spec import mounts
from ..spec.cluster import ClusterSpec
from ..spec.release import Image
from ..spec.service import Service, own_name, release_owner, writable_paths


def unmounted(service: Service, image: Image) -> list[str]:
    """The paths of each VOLUME that is in none of the service's volumes, scratch folders and `data`."""
    folders = [path for _, path in writable_paths(service)]
    if service.data:
        folders.append(service.data_mount or service.data)
    return [path for path in image.volumes if not any(mounts.contains(folder, path) for folder in folders)]


def problems(spec: ClusterSpec, service: Service, image: Image) -> list[Problem]:
    """The refusal of a service that would lose the files of a VOLUME at each restart.

    A saved service may go on as it is, since the refusal would not save its files.
    """
    paths = unmounted(service, image)
    if service.local_volumes or not paths:
        return []
    saved = spec.service(service.id)
    is_deployed = saved and saved.release == service.release and not saved.local_volumes
    if saved and is_deployed and unmounted(saved, image) == paths:
        return []
    text = (
        f"its image keeps data in {listed(paths)}, which each restart would delete. {remedy(service, paths)}."
        f" If the files may be lost, name the folder in {named('scratch')}, which starts empty, or set"
        f" {named('local_volumes')}, which keeps them on one node"
    )
    return [Problem(service.id, "image", text)]


def unprotected(spec: ClusterSpec) -> dict[Service, list[str]]:
    """The deployed services with files in a VOLUME that only one node has, with those paths."""
    paths = {}
    for service in spec.services:
        current = history.with_status(spec, release_owner(service), "current")
        image = current.content.image if current and service.image else None
        if image and (service.local_volumes or not service.extends):
            paths[service] = unmounted(service, image)
    return {service: folders for service, folders in paths.items() if folders}


def saving_problems(spec: ClusterSpec) -> list[Problem]:
    """The files that would be deleted with the machines, since nothing saves them."""
    problems = []
    for service, paths in unprotected(spec).items():
        text = (
            f"its files in {listed(paths)} would be deleted with the machines. {remedy(service, paths)};"
            f" or, to delete all data: fab down {spec.name} {named('delete_data')}"
        )
        problems.append(Problem(service.id, "delete_data", text))
    return problems


def remedy(service: Service, paths: list[str]) -> str:
    """A sentence with the lines that give a service a volume at each of those paths."""
    first = f"{own_name(service, service.id)}-data"
    names = [first, *(f"{first}{number}" for number in range(2, len(paths) + 1))]
    declared = ", ".join(f"{name}: {{}}" for name in names)
    mounted = ", ".join(f"{name}:{path}" for name, path in zip(names, paths, strict=True))
    return f"Add 'volumes: [{mounted}]' to the service, and 'volumes: {{{declared}}}' to the top of its file"
