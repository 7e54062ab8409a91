"""The examples on the pages about images and Compose."""

import pytest

from tests.manual import plans
from tests.manual.reader import Reader

from ..lab import Home
from .examples import follow_page


@pytest.mark.parametrize("plan", plans.IMAGES_PAGES, ids=lambda plan: plan.page)
def test_the_examples_work(plan: plans.Plan, reader: Reader, home: Home) -> None:
    home.ok("local.prepare", "--outbound")
    follow_page(plan, reader, home)
