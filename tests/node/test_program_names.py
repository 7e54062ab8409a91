"""Installed units and other versions of the tool launch the nodes' programs by their names."""

import re
from importlib import import_module

import pytest

from fabfile.node import MODULES
from tests.paths import ROOT


def launched_names() -> list[str]:
    names = set(MODULES)
    for folder in ("fabfile", "templates", "data"):
        for path in (ROOT / folder).rglob("*"):
            if path.is_file() and path.suffix != ".pyc":
                text = path.read_text(errors="replace")
                names.update(re.findall(r'(?:/launch|LAUNCH)[}", ]+([a-z0-9]+\.[a-z_.]+)', text))
    return sorted(names)


@pytest.mark.parametrize("name", launched_names())
def test_each_launched_name_leads_to_a_program(name: str) -> None:
    assert callable(import_module(f"fabfile.node.{MODULES.get(name, name)}").main)
