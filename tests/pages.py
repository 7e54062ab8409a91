"""The pages of the documentation, and what stands in them: blocks, tables, commands, links."""

import re
from dataclasses import dataclass
from pathlib import Path

from tests.paths import ROOT

README = ROOT / "README.md"
DOCS = ROOT / "docs"
TOUR = DOCS / "guides/tour.md"
PAGES = [README, ROOT / "CONTRIBUTING.md", ROOT / "CHANGELOG.md", *sorted(DOCS.rglob("*.md"))]

_BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
_HEADING_OR_BLOCK = re.compile(rf"^#+ ([^\n]+)$|{_BLOCK.pattern}", re.MULTILINE | re.DOTALL)
# A command ends with its line, unless a backslash or a here-document (<<'END') continues it.
_COMMAND = re.compile(r"^ *([^#\s](?:\\\n|<<'END'(?s:.*?)\nEND$|.)*)\n", re.MULTILINE)


@dataclass(frozen=True)
class Block:
    """A fenced block of a page: its language and its text."""

    page: Path
    language: str
    text: str


def blocks(*languages: str) -> list[Block]:
    """Every block of those languages, of all pages."""
    found = [(page, *match.groups()) for page in PAGES for match in _BLOCK.finditer(page.read_text())]
    return [Block(*block) for block in found if block[1] in languages]


@dataclass(frozen=True)
class Example:
    """One command of a page (language `sh`), or a whole block in another language."""

    heading: str
    language: str
    text: str
    # The standard output, if the page shows it.
    output: str | None = None

    @property
    def file_name(self) -> str:
        """The file that a block is meant for, if its first line is a comment such as `# services.yaml`."""
        match = re.match(r"# ([\w-]+\.\w+)\n", self.text)
        return match[1] if match else ""

    @property
    def fails(self) -> bool:
        """Whether a comment says that the command fails."""
        return self.language == "sh" and bool(re.search(r" # .*\bfails\b", self.text))


def examples(text: str) -> list[Example]:
    """The examples of a page, in order.  Blocks of plain text are output, and no examples."""
    result = []
    heading = ""
    for title, language, block in _HEADING_OR_BLOCK.findall(text):
        if title:
            heading = title
        elif language == "sh":
            result += [Example(heading, "sh", command) for command in _COMMAND.findall(block)]
        elif language == "console":
            for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                _, command, output = _COMMAND.split(step, maxsplit=1)
                result.append(Example(heading, "sh", command, output))
        elif language not in ("", "text"):
            result.append(Example(heading, language, block))
    return result


def prose(page: Path) -> str:
    """A page without its blocks."""
    return _BLOCK.sub("", page.read_text())


def rows(text: str) -> list[list[str]]:
    """The cells of all tables, without their heads."""
    lines = text.splitlines()
    body = [
        line
        for line, after in zip(lines, [*lines[1:], ""], strict=True)
        if line.startswith("|") and not line.startswith("|---") and not after.startswith("|---")
    ]
    return [[cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]] for line in body]


def code(text: str) -> list[str]:
    """What stands between backticks; `a\\|b` is a choice."""
    return [typed.replace("\\|", "|") for typed in re.findall("`([^`\n]+(?:\n[^`\n]+)?)`", text)]


def steps(heading: str, page: Path) -> list[tuple[str, str]]:
    """What typed() returns for the section below a heading."""
    section = re.split(rf"^##? {re.escape(heading)}\n", page.read_text(), maxsplit=1, flags=re.MULTILINE)[1]
    return typed(section.partition("\n## ")[0])


def typed(text: str) -> list[tuple[str, str]]:
    """Every command of the `console` blocks, with the output that follows it."""
    return [(example.text, example.output) for example in examples(text) if example.output is not None]


def anchors(page: Path) -> set[str]:
    """The fragments that a link to a page may have, as GitHub makes them of its headings."""
    headings = re.findall(r"^#+ (.+)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


# Patterns of values that differ from run to run, each with its placeholder.
_VARYING = {
    r"node\d": "node#",
    r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b": "REQUEST-ID",
    r"198\.18\.\d+\.": "198.18.#.",
    r"(198\.19\.\d+|203\.0\.113)\.\d+": "PUBLIC-ADDRESS",
    r"\d+\.\d s": "#.# s",
    r"\b[\d.]+ ([KMG]i|k)?B\b": "SIZE",
    r"\b[0-9a-f]{12}\b": "RELEASE",
    r"/\S+/guestbook\b": "FOLDER",
    r"\b(i|sg|vpc)-[0-9a-f]+": r"\1-#",
    r"\b(web|demo)-[0-9a-f]{4}\b": r"\1-#",
    r"\d{4}-\d\d-\d\dT\d\d:\d\dZ, in \d+ h \d+ min": "TIME",
    r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d": "TIME",
    r"due at \d{4}-\d\d-\d\d": "due at DAY",
    r"\d+ bytes \d+ ms": "# bytes # ms",
    r"\S+@\S+ ran ": "USER ran ",
    r"(\b[0-9a-f]{10}(-dirty)?|-) +\S+@\S+ +FOLDER": "COMMIT USER FOLDER",
    r"corosync\.conf \d+": "corosync.conf #",
    r"(postgresql://\w+):[\w-]+@": r"\1:PASSWORD@",
    r"\bsirikata-cluster ": "fab ",
}


def shape(text: str) -> list[str]:
    """The lines of an output as a reader compares them: without layout, and without values that vary."""
    for pattern, placeholder in _VARYING.items():
        text = re.sub(pattern, placeholder, text)
    lines = (" ".join(line.split()).replace("─", "") for line in text.splitlines())
    return [line for line in lines if line]
