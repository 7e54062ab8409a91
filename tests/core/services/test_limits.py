"""Large files of services are checked in linear time, or refused at a limit."""

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import pytest

from fabfile.core.errors import UsageError
from fabfile.effects.files.text import read_text
from tests.core.clusterfile.files import services_of

# The options of the service with that number.
SHAPES: dict[str, Callable[[int], str]] = {
    "unrelated": lambda n: "monitor: 5",
    "one address": lambda n: "address: 10.0.0.9",
    "a chain": lambda n: f"with: s{n + 1}, after: s{n + 1}",
    "bound": lambda n: f"on: {n % 3}, failover: no, apart-from: s{n + 1}",
    "crowds": lambda n: f"apart-from: [s{n + 1}, s{n + 2}, s{n + 3}]",
    "conflicts": lambda n: f"after: [s{n ^ 1}, unknown], with: s{n + 1}, apart-from: s0",
}


def seconds_to_check(count: int, options: Callable[[int], str]) -> float:
    text = "".join(f"s{n}: {{command: /bin/true, {options(n)}}}\n" for n in range(count))
    started = time.process_time()
    with suppress(UsageError):
        services_of(text)
    return time.process_time() - started


@pytest.mark.parametrize("shape", SHAPES)
def test_the_time_of_a_check_grows_with_the_services_and_not_with_their_square(shape: str) -> None:
    assert seconds_to_check(2000, SHAPES[shape]) < 4 * 20 * seconds_to_check(100, SHAPES[shape])


def nested_aliases() -> str:
    levels = [f"x-{n + 1}: &a{n + 1} [{f'*a{n},' * 30}]\n" for n in range(5)]
    return "".join(["x-0: &a0 [x]\n", *levels])


@pytest.mark.parametrize(
    ("text", "limit"),
    [
        (nested_aliases, "200,000 keys and values"),
        (lambda: f"x-a: &a [{'*a,' * 99}]", "the limit is 32 levels"),
        (lambda: f"x-a: [{'x,' * 2_000_000}]", "200,000 keys and values"),
        (lambda: f"x-a: [&a {'x' * 100_000}, {'*a,' * 50}]", "4 MiB"),
        (lambda: "\n" * 4_000_000, "200,000 lines"),
        (lambda: "[" * 1_000_000, "nested too deeply"),
        (lambda: "".join(f"s{n}: /bin/true\n" for n in range(10_000)), "5,000 services"),
    ],
)
def test_a_file_beyond_a_limit_is_refused_in_one_sentence(text: Callable[[], str], limit: str) -> None:
    with pytest.raises(UsageError, match=limit) as raised:
        services_of(text())
    assert len(raised.value.problems) == 1


def test_a_huge_file_is_refused(tmp_path: Path) -> None:
    with (tmp_path / "huge").open("wb") as file:
        file.truncate(100 << 20)
    with pytest.raises(UsageError, match="larger than the limit of 4 MiB"):
        read_text(file.name)
