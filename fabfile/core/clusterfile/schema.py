"""The JSON Schema (draft 7) of a cluster file, from the declarations that read() follows."""

from collections.abc import Mapping
from typing import Any

from ..adhoc import file as hosts_file
from ..postgresql.file import DATABASE
from ..spec.alerts import FORMATS
from ..spec.ec2 import KEEP_QUORUM
from ..spec.options import Option
from ..spec.service import Ids, Variables
from ..spec.service_options import OPTIONS, WORDS
from . import keys

Schema = dict[str, Any]

_TEXT: Schema = {"type": "string"}
_SCALAR: Schema = {"type": ["string", "number", "boolean"]}
_VARIABLE: Schema = {"type": "string", "pattern": r"\$"}
_TEXTS: Schema = {"type": ["array", "string"], "items": _TEXT}
_SWITCH: Schema = {"anyOf": [{"type": "boolean"}, {"enum": ["yes", "no", "on", "off"]}, _VARIABLE]}
_INTEGER: Schema = {"anyOf": [{"type": "integer"}, _VARIABLE]}
_PAIRS: Schema = {"type": "object", "additionalProperties": _SCALAR}


def schema() -> Schema:
    """The schema.  It has the documented spellings; the tool accepts more, and checks more."""
    need = _object({"name": _TEXT, "type": _TEXT}, required=("name",)) | {"type": ["object", "string"]}
    file = {"path": _TEXT, "source": _TEXT, "sudo": _SWITCH, "type": _TEXT}
    alert = {key: _TEXTS if is_list else _TEXT for key, is_list in keys.ALERT_KEYS.items()}
    sections: dict[str, Schema] = {
        "name": _TEXT,
        "app": _TEXT,
        "prefix": _SWITCH,
        "allow": {"type": ["object", "null"], "additionalProperties": _TEXTS},
        "ec2": _object({key: _option(option) for key, option in keys.EC2_OPTIONS.items()}),
        "hosts": {"type": ["array", "string", "object"], "items": _host() | {"type": ["object", "string"]}},
        "defaults": _host(),
        "node-types": {"type": "object", "additionalProperties": _TEXT},
        "operators": {"type": "object", "additionalProperties": _TEXT},
        **{key: {"type": ["array", "string"], "items": need} for key in keys.NEEDS},
        "puppet-code": _TEXT,
        "files": {
            "type": ["array", "object"],
            "items": _object(file, required=("path", "source")),
            "additionalProperties": _object(file, required=("source",)) | {"type": ["object", "string"]},
        },
        "volumes": {"type": ["object", "null"], "additionalProperties": _options(keys.VOLUME_OPTIONS)},
        "services": {"type": ["object", "null"], "additionalProperties": _service()},
        "alerts": {"type": "object", "additionalProperties": _object(alert | {"format": _choice(FORMATS)})},
        "backup": _options(keys.BACKUP_OPTIONS) | {"type": ["object", "string", "null"]},
        "dns": _options(keys.DNS_OPTIONS),
        "secrets-file": _TEXT,
        "heartbeat": _TEXT,
    }
    properties = {key: _option(option) for key, option in keys.OPTIONS.items()}
    properties |= {key: {"description": text, **sections[key]} for key, text in keys.SECTIONS.items()}
    return {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "A cluster of sirikata-cluster",
        **_object({key: properties[key] for key in keys.TOP}, required=("name",)),
    }


def _object(properties: Mapping[str, Schema], required: tuple[str, ...] = ()) -> Schema:
    return {
        "type": "object",
        "properties": dict(properties),
        "patternProperties": {"^x-": {}},
        "additionalProperties": False,
        **({"required": list(required)} if required else {}),
    }


def _options(options: Mapping[str, Option]) -> Schema:
    """A mapping of declared options, which may be empty."""
    return _object({key: _option(option) for key, option in options.items()}) | {"type": ["object", "null"]}


def _choice(choices: tuple[str, ...]) -> Schema:
    return {"anyOf": [{"enum": list(choices)}, _VARIABLE]}


def _option(option: Option) -> Schema:
    if option.choices:
        kind = _choice(option.choices)
    elif option.name == "spot":
        kind = {"anyOf": [*_SWITCH["anyOf"], {"const": KEEP_QUORUM}]}
    elif option.name == "tags":
        kind = _TEXTS | _PAIRS | {"type": ["array", "string", "object"]}
    elif option.is_mapping:
        kind = _PAIRS
    elif option.is_list:
        kind = _TEXTS
    else:
        kind = {bool: _SWITCH, bool | None: _SWITCH, int: _INTEGER}.get(option.type, _SCALAR)
    default = option.unset or ("" if option.is_list else option.default)
    return {"description": f"{option.help} (default: {default})" if default else option.help, **kind}


def _host() -> Schema:
    kinds = {"port": _INTEGER, "capabilities": _TEXTS, "jump": _TEXTS, "fence": _PAIRS}
    return _object({key: kinds.get(key, _TEXT) for key in hosts_file.WORDS})


def _service() -> Schema:
    options = {word: _field(OPTIONS[name]) for name, word in WORDS.items()}
    options[keys.ENV_FILE] = {
        "description": "files of NAME=VALUE lines that set more environment variables",
        "type": ["array", "string"],
        "items": _object({"path": _TEXT, "required": _SWITCH}, required=("path",))
        | {"type": ["object", "string"]},
    }
    options[DATABASE] = _options(keys.DATABASE_OPTIONS) | {
        "description": "makes this entry a PostgreSQL database that is replicated to every node",
    }
    options[keys.REDIS] = _options(keys.REDIS_OPTIONS) | {
        "type": ["object", "null", "string", "array"],
        "items": _TEXT,
        "description": (
            "with options, makes this entry a Redis; in a service, names the Redis entries that it uses"
        ),
    }
    options["image"] |= _object({"build": _TEXT}, required=("build",)) | {"type": ["string", "object"]}
    template = _object({"template": _TEXT}, required=("template",))
    options["configs"] |= {"additionalProperties": template | {"type": ["string", "object"]}}
    for key in ("publish", "open-ports", "expose"):
        options[key] |= {"type": ["array", "string", "integer"], "items": _SCALAR}
    is_redis = {"required": [keys.REDIS], "properties": {keys.REDIS: {"type": ["object", "null"]}}}
    return _object(options) | {
        "type": ["object", "string"],
        "anyOf": [*({"required": [key]} for key in ("command", "image", "extends", DATABASE)), is_redis],
    }


def _field(field: Option) -> Schema:
    kind = _SCALAR
    if field.type == Variables:
        kind = {"type": ["object", "array"], "additionalProperties": {"anyOf": [_SCALAR, {"type": "null"}]}}
    elif field.type == Ids or field.split:
        kind = _TEXTS
    elif field.type is bool:
        kind = _SWITCH
    default = f" (default: {field.shown_default})" if field.shown_default else ""
    return {"description": field.help + default, **kind}
