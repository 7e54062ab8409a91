"""Checks requests against botocore's model of EC2.  Nodes build theirs by hand, and moto accepts anything."""

from functools import cache
from typing import Any

import botocore.session

from .wire import Call, Refused


def check_request(call: Call) -> None:
    """Refuse an unknown action, an unknown parameter, or a missing one."""
    if call.action not in _model().operation_names:
        raise Refused("InvalidAction", f"The action {call.action} is not valid for this web service.")

    shape = _model().operation_model(call.action).input_shape
    names = call.form.keys() - {"Action", "Version"}
    for name in sorted(names):
        if not _has_parameter(shape, name):
            raise Refused("UnknownParameter", f"The parameter {name} is not recognized")

    given = {name.partition(".")[0] for name in names}
    for member in shape.required_members:
        if _query_name(shape, member) not in given:
            raise Refused("MissingParameter", f"The request must contain the parameter {member}")


def _has_parameter(shape: Any, name: str) -> bool:
    """Whether a name such as `Filter.1.Value.2` leads to a scalar."""
    for part in name.split("."):
        if shape.type_name == "list" and part.isdecimal():
            shape = shape.member
        elif shape.type_name == "structure":
            members = {_query_name(shape, member): value for member, value in shape.members.items()}
            if part not in members:
                return False
            shape = members[part]
        else:
            return False
    return shape.type_name not in ("list", "structure")


def _query_name(structure: Any, member: str) -> str:
    serialization = structure.members[member].serialization
    name: str = serialization.get("queryName") or serialization.get("name") or member
    return name[0].upper() + name[1:]


@cache
def _model() -> Any:
    return botocore.session.get_session().get_service_model("ec2")
