"""The reader notices a page that is wrong."""

import os
import sys
from pathlib import Path

import pytest

from tests.pages import examples

from .reader import open_shell

PAGE = """# Title
```yaml
# notes.yaml
key: value
```
```sh
# A comment.
line=$(tail -n 1 \\
  notes.yaml)
cat <<'END'
no command
END
false   # fails on purpose
```
```console
$ echo "$line" | tee result
key:   value
```
"""


def follow(page: str, folder: Path) -> None:
    # Debian has `python` only in a virtual environment, which need not be activated.
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    with open_shell(folder, os.environ | {"PATH": path}) as reader:
        for example in examples(page):
            reader.follow(example)


def test_the_examples_of_a_page_share_files_and_variables(tmp_path: Path) -> None:
    follow(PAGE, tmp_path)
    assert (tmp_path / "result").read_text() == "key: value\n"


@pytest.mark.parametrize(
    ("language", "block", "message"),
    [
        ("sh", "false\ntrue", "exit 1"),
        ("sh", "false | cat", "exit 1"),
        ("sh", "true # fails", "it succeeded"),
        ("console", "$ echo one\ntwo", "the page\n *two"),
        ("console", "$ echo one", "the output\n *one"),
        ("python", "raise SystemExit(4)", "exit 4"),
    ],
)
def test_a_wrong_example_fails(language: str, block: str, message: str, tmp_path: Path) -> None:
    with pytest.raises(AssertionError, match=message):
        follow(f"```{language}\n{block}\n```\n", tmp_path)


def test_a_job_in_the_background_has_cleaned_up_when_the_shell_is_closed(tmp_path: Path) -> None:
    with open_shell(tmp_path, os.environ) as reader:
        reader.run("mkfifo ready")
        reader.run("(trap 'sleep 0.2; touch cleaned; exit' TERM; sleep 60 & echo >ready; wait) &")
        reader.run("cat ready")
    assert (tmp_path / "cleaned").exists()
