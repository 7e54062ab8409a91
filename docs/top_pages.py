"""MkDocs hooks that add the README and the other pages at the top of the repository to the site."""

from pathlib import Path

from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parent.parent
TOP_PAGES = ("README.md", "CHANGELOG.md", "CONTRIBUTING.md")


def on_files(files: Files, **event) -> Files:
    for name in TOP_PAGES:
        files.append(File.generated(event["config"], name, abs_src_path=str(ROOT / name)))
    return files


def on_page_markdown(markdown: str, page: Page, **_event) -> str:
    """Adapt the links into and out of docs/, which is the top folder of the site."""
    markdown = markdown.replace("](docs/", "](")
    to_docs = "../" * page.file.src_uri.count("/")
    return markdown.replace(f"]({to_docs}../", f"]({to_docs}")
