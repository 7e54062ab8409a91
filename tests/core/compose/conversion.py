"""Converts a project in the current folder."""

from pathlib import Path
from typing import Any

import yaml

from fabfile.library.clusterfile import convert, read_cluster_file

from .shop import FILES, lay_out


def converted(files: dict[str, str] = FILES) -> tuple[Any, dict[str, str]]:
    lay_out(Path(), files)
    notes = convert("cluster.yaml", "shop").notes
    return read_cluster_file("cluster.yaml"), {heading: "\n".join(lines) for heading, lines in notes.items()}


def variables(file: Any, service_id: str) -> dict[str, str]:
    """Those that its container gets."""
    service = file.spec.service(service_id)
    aliased = {name: reference.removeprefix("secret.") for name, reference in service.env_from}
    names = {name: name for name in service.secrets if name not in aliased.values()} | aliased
    return dict(service.env) | {name: file.secrets[secret] for name, secret in names.items()}


def compose(**services: Any) -> dict[str, str]:
    return {"compose.yaml": yaml.safe_dump({"services": services}, sort_keys=False)}
