"""Waiting for a condition on a node."""

import pytest

from fabfile.node.polling import wait_until


@pytest.mark.parametrize("holds", [True, False])
def test_a_condition_is_tested_once_even_if_the_time_is_over(holds: bool) -> None:
    answers = [holds]
    assert wait_until(answers.pop, timeout=-1, poll=60) is holds
    assert not answers


def test_a_condition_is_tested_until_it_holds() -> None:
    answers = iter([False, False, True, "left"])
    assert wait_until(lambda: next(answers), poll=0)
    assert next(answers) == "left"
