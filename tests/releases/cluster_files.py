"""The cluster files in the pages of a release, as that release reads them, and its schema."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path
from typing import Any

from fabfile.core.clusterfile.read import Surroundings, read
from fabfile.core.clusterfile.schema import schema
from fabfile.core.errors import UsageError

_BLOCK = re.compile(r"^```yaml\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def specification(text: str) -> dict[str, Any]:
    """The cluster that a file describes.  Its variables and other files are made up.  Raises UsageError."""
    variables = dict.fromkeys(re.findall(r"\$\{?(\w+)", text), "/srv")
    surroundings = Surroundings(environment=variables, read=lambda path: "")
    return asdict(read("cluster.yaml", text, surroundings).spec)


def record(root: Path) -> dict[str, Any]:
    """The schema, and each example that is a cluster file or some lines of one."""
    files = []
    for page, example in _examples(root):
        text = example if re.search("^name:", example, re.MULTILINE) else f"name: demo\n{example}"
        with suppress(UsageError):  # a Compose file, or lines that need others
            files.append({"page": page, "text": text, "specification": _without_blanks(specification(text))})
    return {"schema": _without_descriptions(schema()), "files": files}


def _examples(root: Path) -> Iterator[tuple[str, str]]:
    yield "docs/examples/cluster.yaml", (root / "docs/examples/cluster.yaml").read_text()
    for page in [root / "README.md", *sorted(root.glob("docs/**/*.md"))]:
        for block in _BLOCK.findall(page.read_text()):
            yield str(page.relative_to(root)), block


def _without_blanks(value: Any) -> Any:
    """Most fields are empty, since a file sets few keys."""
    if isinstance(value, dict):
        return {key: _without_blanks(item) for key, item in value.items() if item not in ("", (), {}, None)}
    if isinstance(value, list | tuple):
        return [_without_blanks(item) for item in value]
    return value


def _without_descriptions(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    return {key: _without_descriptions(item) for key, item in value.items() if key != "description"}
