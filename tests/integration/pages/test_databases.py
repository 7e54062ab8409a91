"""The pages about PostgreSQL."""

import pytest

from tests.manual import plans
from tests.manual.reader import Reader

from ..lab import Home
from .examples import follow_page


@pytest.mark.parametrize("plan", plans.DATABASES_PAGES, ids=lambda plan: plan.page)
def test_the_examples_work(plan: plans.Plan, reader: Reader, home: Home) -> None:
    follow_page(plan, reader, home)
