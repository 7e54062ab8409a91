"""Which edits of this checkout make a part run again."""

import pytest

from tests.paths import ROOT

from . import content


@pytest.mark.parametrize(
    ("part", "file"),
    [
        ("volumes", "fabfile/__init__.py"),
        ("volumes", "docs/examples/cluster.yaml"),
        ("volumes", "docs/operations/volume-failures.md"),
        ("volumes", "tests/conftest.py"),
        ("volumes", "tests/integration/conftest.py"),
        ("volumes", "tests/integration/stores.py"),
        ("volumes", "tests/integration/ledgers/files.py"),
        ("restore", "tests/integration/test_postgresql.py"),
        ("nodes", "tests/integration/relay.py"),
        ("ec2", "tests/ec2lab/firewall.py"),
        ("tour", "docs/guides/tour.md"),
        ("pages-storage", "docs/guides/redis.md"),
        ("pages-storage", "tests/manual/plans.py"),
        ("slow", "tests/test_scripts.py"),
    ],
)
def test_a_part_depends_on_the_product_and_on_what_its_tests_use(part: str, file: str) -> None:
    assert ROOT / file in content.files_of(part, ROOT)


@pytest.mark.parametrize("file", ["README.md", "docs/guides/redis.md", "tests/integration/test_redis.py"])
def test_it_does_not_depend_on_other_tests_and_pages(file: str) -> None:
    assert ROOT / file in content.all_files(ROOT) - content.files_of("volumes", ROOT)
