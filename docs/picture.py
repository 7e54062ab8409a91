"""Draws the first commands of the tour and their output as a terminal shows them: docs/tour.svg.

.venv/bin/python -m docs.picture
"""

import re
from collections.abc import Iterator
from pathlib import Path
from xml.sax.saxutils import escape

DOCS = Path(__file__).resolve().parent
PICTURE = DOCS / "tour.svg"

BLOCKS = 3  # of the page: up to the node without power
COLUMNS = 100
# Pixels.
CHARACTER, LINE, MARGIN = 8.4, 19, 22

HEAD = """\
<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width:.0f} {height}" role="img">
<title>fab up demo, a service, and a node without power</title>
<style>
  text {{ font: 14px ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre }}
  .typed {{ fill: #7ee787 }} .printed {{ fill: #d1d5da }}
</style>
<rect width="100%" height="100%" rx="10" fill="#161b22"/>
"""


def picture() -> str:
    """The picture, from the page as it is now."""
    lines = list(_lines((DOCS / "guides/tour.md").read_text()))
    head = HEAD.format(width=COLUMNS * CHARACTER + 2 * MARGIN, height=len(lines) * LINE + 2 * MARGIN)
    body = [
        f'<text class="{kind}" x="{MARGIN}" y="{MARGIN + (number + 0.75) * LINE:.0f}"'
        f' textLength="{len(text) * CHARACTER:.0f}" xml:space="preserve">{escape(text)}</text>\n'
        for number, (kind, text) in enumerate(lines)
        if text
    ]
    return f"{head}{''.join(body)}</svg>\n"


def _lines(page: str) -> Iterator[tuple[str, str]]:
    """The lines on the screen, each with what it is."""
    blocks = re.findall(r"^```console\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)[:BLOCKS]
    for line in "".join(blocks).splitlines():
        kind = "typed" if line.startswith("$ ") else "printed"
        for start in range(0, max(len(line), 1), COLUMNS):
            yield kind, line[start : start + COLUMNS]


if __name__ == "__main__":
    PICTURE.write_text(picture())
