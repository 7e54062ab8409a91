"""Generates from the code: the reference, and the copies of the options of services and clusters.

.venv/bin/python -m docs.reference            write them
.venv/bin/python -m docs.reference --check    exit with 1 and name those that are stale
"""

import inspect
import json
import re
import sys
from pathlib import Path
from xml.sax.saxutils import escape

from fabfile import ns
from fabfile.core.spec.cluster import CLUSTER_OPTIONS
from fabfile.core.spec.options import Form
from fabfile.core.spec.service_options import FIELDS, markdown

DOCS = Path(__file__).resolve().parent
AGENT = DOCS.parent / "data/puppet/modules/sirikata_cluster/files/agents/service"
DECLARED = DOCS.parent / "fabfile/node/service/declared.py"
KEYWORDS = DOCS.parent / "fabfile/library/options.py"
BEGIN, END = "<!-- options: written by `python -m docs.reference` -->\n", "<!-- end of options -->\n"

HEAD = """\
# Tasks

This page lists all tasks and their options, as `fab --help TASK` shows them. Arguments in capitals are
required, in the order shown, and `NAME` is the cluster's name. Options with `…` can be repeated.

<!-- written by `python -m docs.reference` -->
"""
KEYWORDS_HEAD = '''\
"""Keywords for type checkers and editors.  Generated from Specification by `python -m docs.reference`."""

from typing import TypedDict


class Options(TypedDict, total=False):
    """The options of Cluster.create() and Cluster.up(); Specification describes them."""

'''
# The headings, by the first word of the tasks' names.
GROUPS = {
    "": "Up and down, and the cluster file",
    "adhoc": "Your own hosts",
    "alerts": "Alerts",
    "classes": "Puppet classes",
    "cluster": "Clusters and their nodes",
    "corosync": "Corosync",
    "ec2": "EC2",
    "fencing": "Fencing",
    "files": "Kept files",
    "local": "Local machines",
    "operators": "Operators",
    "metrics": "Metrics",
    "packages": "Packages",
    "postgresql": "PostgreSQL",
    "puppet": "Puppet",
    "quorum": "Quorum",
    "resource": "Resource agents",
    "secrets": "Secrets",
    "service": "Services",
    "sirikata": "Sirikata",
    "users": "System users",
    "volume": "Volumes",
}


def pages() -> dict[Path, str]:
    """The text of every file that depends on the code."""
    services = DOCS / "reference/services.md"
    before, _, rest = services.read_text().partition(BEGIN)
    return {
        DOCS / "reference/tasks.md": reference(),
        services: f"{before}{BEGIN}\n{markdown()}\n{END}{rest.partition(END)[2]}",
        AGENT: agent(AGENT.read_text()),
        DECLARED: declared(),
        KEYWORDS: keywords(),
    }


def keywords() -> str:
    """The module that lists the options of a cluster for type checkers, which cannot run the declarations."""
    text = KEYWORDS_HEAD
    for option in CLUSTER_OPTIONS.values():
        is_parameter = option.section or option.name in ("size", "provider")
        if option.tasks and not is_parameter:
            kind = "str" if option.choices and not option.is_list else inspect.formatannotation(option.type)
            text += f"    {option.name}: {kind}\n"
    return text


def declared() -> str:
    """The module with the defaults and the checks of the agent's parameters.  Nodes lack the declarations."""
    defaults = ""
    forms = ""
    for option in FIELDS.values():
        if not option.parameter:
            continue
        if default := option.agent_default or option.default:
            defaults += f'    "{option.name}": {json.dumps(str(default))},\n'
        if form := option.agent_check or (_NUMBER if option.type is int else None):
            forms += f'    "{option.name}": ({json.dumps(form.pattern)}, {json.dumps(form.wanted)}),\n'
    return _DECLARED.format(defaults=defaults, forms=forms)


_NUMBER = Form("[0-9]+", "a number")
_DECLARED = '''\
"""The agent's parameters.  `python -m docs.reference` writes this file from the options of a service."""

DEFAULTS = {{
{defaults}}}

# A regular expression for the whole value, and the valid values in words.
FORMS = {{
{forms}}}
'''


def agent(text: str) -> str:
    """The resource agent with the parameters of its meta-data as the options declare them.

    A long description stays as it is written there; a new parameter starts with the short one.
    """
    before, _, rest = text.partition("<parameters>\n")
    old, _, after = rest.partition("</parameters>\n")
    known = {found["name"]: found.group("unique", "long") for found in _PARAMETER.finditer(old)}
    new = ""
    for option in (option for option in FIELDS.values() if option.parameter):
        short = escape(option.help[0].upper() + option.help[1:])
        unique, long = known.get(option.name, ("0", f"{short}.\n"))
        kind = {int: "integer", bool: "boolean"}.get(option.type, "string")
        # A default in several words, or `none`, says what happens without one.
        default = (
            "" if " " in option.shown_default or option.shown_default == "none" else option.shown_default
        )
        content = f' default="{default}"' if default else ""
        new += (
            f'<parameter name="{option.name}" unique="{unique}" required="{int(option.required)}">\n'
            f'<longdesc lang="en">\n{long}</longdesc>\n<shortdesc lang="en">{short}</shortdesc>\n'
            f'<content type="{kind}"{content}/>\n</parameter>\n'
        )
    return f"{before}<parameters>\n{new}</parameters>\n{after}"


_PARAMETER = re.compile(
    r'<parameter name="(?P<name>\w+)" unique="(?P<unique>[01])" required="[01]">\n'
    r'<longdesc lang="en">\n(?P<long>.*?)</longdesc>',
    re.DOTALL,
)


def reference() -> str:
    """All tasks with their arguments and options, in Markdown."""
    text, heading = HEAD, None
    for group, name in sorted((name.rpartition(".")[0].partition(".")[0], name) for name in ns.task_names):
        if group != heading:
            text, heading = f"{text}\n## {GROUPS[group]}\n", group
        words, rows = ["fab", name], []
        for argument in ns[name].get_arguments():
            spelled = f"--{argument.names[0]}"
            if argument.positional and argument.kind is not list:
                spelled = argument.names[0].upper().replace("-", "_")
                words.append(spelled)
            elif argument.kind is not bool:
                spelled += "=…" if argument.kind is list else "="
            meaning = argument.help.replace("|", "\\|").replace("<", "&lt;").replace("*", "\\*")
            if (spelled, meaning) != ("NAME", "the cluster's name"):
                rows.append(f"| `{spelled}` | {meaning} |\n")
        summary, _, more = (inspect.getdoc(ns[name]) or "").partition("\n")
        about = "\n".join([summary, *more.strip().splitlines()])
        text += f"\n### {name}\n\n`{' '.join(words)}`: {about}\n"
        if rows:
            text += "\n| option | meaning |\n|---|---|\n" + "".join(rows)
    return text


if __name__ == "__main__":
    stale = {path: text for path, text in pages().items() if not path.exists() or path.read_text() != text}
    if "--check" in sys.argv[1:]:
        sys.exit("\n".join(f"stale: {path.relative_to(DOCS.parent)}" for path in stale) or 0)
    for path, text in stale.items():
        path.write_text(text)
