"""Options that several tasks share, with their help texts and defaults."""

import inspect
from typing import Any

from ...core.spec.cluster import CLUSTER_OPTIONS
from ...core.spec.options import Option
from ...core.spec.service_options import OPTIONS, flag, flag_help
from .flags import Flag

# Of each task that has such an option and no text of its own for it.
COMMON = {
    "name": "the cluster's name",
    "index": "the node's index, from 0",
    "json": "print JSON",
    "force": "allow more nodes than this host has resources for",
    "region": Flag(CLUSTER_OPTIONS["ec2.region"]).help,
}


def parameter(field: Option) -> str:
    """The task's parameter for an option of a service: `no_failover`; `with_`, since `with` is a keyword."""
    name = flag(field).removeprefix("--").replace("-", "_")
    return f"{name}_" if name == "with" else name


def untyped(field: Option) -> Any:
    """The value that Invoke passes for an option of a service that was not typed."""
    if field.required:
        return inspect.Parameter.empty
    if field.is_list:
        return []
    return False if field.type is bool else None


SERVICE_HELP = {parameter(field): flag_help(field) for field in OPTIONS.values()}
REPEATABLE = [parameter(field) for field in OPTIONS.values() if field.is_list]
