"""Remember which files a cluster file names as private, so that no deployment or export gives them away."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from ...core.clusterfile.read import ClusterFile
from ...core.spec.cluster import ClusterSpec
from ...core.spec.images import is_path
from ...core.spec.service import Service
from ...core.spec.service_checks import is_url


def remembered(spec: ClusterSpec, file: ClusterFile) -> ClusterSpec:
    """The specification with the private files of a file.  Their paths hold in any checkout."""
    named = [Path(path) for path in file.private_paths]
    # A link and its target both give the secrets away.
    paths = {path.parent.resolve() / path.name for path in named} | {path.resolve() for path in named}

    pairs = {pair for pair in spec.private_files if pair[0] not in file.spec.ids}
    for service in file.spec.services:
        pairs.update((service.id, path) for path in _inside_source(service, paths))
    names = {*spec.private_names, *(path.name for path in paths)}
    others = [files for files in spec.env_files if files.service not in file.spec.ids]
    env_files = sorted([*others, *file.env_files], key=lambda files: files.service)
    return replace(
        spec,
        private_files=tuple(sorted(pairs)),
        private_names=tuple(sorted(names)),
        env_files=tuple(env_files),
    )


def _inside_source(service: Service, paths: set[Path]) -> Iterator[str]:
    """Those that lie in the folder of a service's source or build, relative to that folder."""
    location = service.image if is_path(service.image) else service.source
    if not location or is_url(location) or service.extends:
        return
    folder = Path(location).resolve()
    for path in paths:
        if path.is_relative_to(folder):
            yield path.relative_to(folder).as_posix()
