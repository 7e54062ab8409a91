"""Every example of the documentation either runs (tests/integration/pages) or has a reason not to."""

import re

import pytest

from tests.pages import PAGES, examples

from .plans import PLANS, SKIPPED_PAGES, TYPED_ELSEWHERE, Plan, matches

_FOREIGN = re.compile(
    r"\w\.(example|edu|com|org|net|io)\b|s3://|--outbound"
    # An address that is neither a network, nor of this host or its machines.
    r"|(?<![\d.])(?!127\.|198\.18\.|0\.0\.0\.0)\d+(\.\d+){3}(?!/?\d)"
)
each_plan = pytest.mark.parametrize("plan", PLANS, ids=lambda plan: plan.page)


def test_every_page_with_examples_runs_or_is_listed_with_its_reason() -> None:
    with_examples = {page.stem for page in PAGES if examples(page.read_text())}
    planned = {page for plan in PLANS for page in plan.pages}
    assert with_examples - {*SKIPPED_PAGES, *TYPED_ELSEWHERE} == planned, "update tests/manual/plans.py"


@pytest.mark.parametrize("page", TYPED_ELSEWHERE)
def test_a_page_that_another_test_types_has_only_console_blocks(page: str) -> None:
    untyped = [example.text for example in Plan(page).examples() if example.output is None]
    assert untyped == [], f"{TYPED_ELSEWHERE[page]} would not run them"


@each_plan
def test_every_example_can_run_or_is_listed_with_its_reason(plan: Plan) -> None:
    assert plan.steps()
    for step in plan.steps():
        assert step.language in ("sh", "python") or step.file_name, f"no file name in line 1:\n{step.text}"


@each_plan
def test_no_example_that_runs_can_reach_a_foreign_host(plan: Plan) -> None:
    # The cluster only answers to its own domains.
    texts = [re.sub(r"(--domain=| domain: )\S+", "", step.text) for step in plan.steps()]
    assert [text for text in texts if _FOREIGN.search(text)] == []


@each_plan
def test_a_plan_names_only_examples_that_exist(plan: Plan) -> None:
    for key in [*plan.values, *plan.before, *plan.skipped]:
        assert any(matches(key, example) for example in plan.examples()), key
