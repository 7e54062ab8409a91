"""The text of a plan."""

from fabfile.core.preview import Preview, Step


def test_the_later_lines_of_a_script_are_indented() -> None:
    step = Step("web", "add", ("build: ./configure\nmake\n", "user: shop"))
    text = "\n".join(Preview((step,)).lines())
    assert text == "web: add\n  build: ./configure\n    make\n  user: shop"
