"""Events from the nodes, and those of commands."""

from dataclasses import replace

from fabfile.core.alerts import commands, timeline
from fabfile.core.preview import Step
from fabfile.core.result import Result
from fabfile.core.spec.release import Content, Release
from fabfile.node.events.sharing.timeline import as_line
from fabfile.node.shared.alerts import Event
from tests.builders import service, spec


def printed(*lines: str) -> Result:
    return Result(0, "\n".join(["timeline", *lines, ""]), "")


def test_the_events_of_several_nodes_are_listed_once_in_order_with_their_sentences() -> None:
    lost = as_line(Event(1, "node-lost", "node1", "critical", id="a"))
    moved = as_line(Event(2.5, "service-moved", "web", node="node2", former="node1", id="b"))
    unknown = as_line(Event(3, "later-kind", "web", detail="{braces}", id="c"))
    timelines = [
        timeline.parse(printed(moved, '{"time":2,"ki', lost)),
        timeline.parse(printed(unknown, moved)),
    ]
    events = timeline.merged(events or [] for events in timelines)
    assert [(event.time, event.severity, event.text) for event in events] == [
        (1.0, "critical", "node1 was lost"),
        (2.5, "info", "web moved from node1 to node2"),
        (3.0, "info", "web: later-kind: {braces}"),
    ]


def test_a_node_of_an_earlier_version_has_no_timeline() -> None:
    assert timeline.parse(Result(0, "", "")) is None
    assert timeline.parse(printed()) == []


def test_a_long_up_is_summed_up_in_one_line() -> None:
    def detail(*steps: Step) -> object:
        return commands.command("up", "me", 1, steps, failed=False)["detail"]

    boots = [Step("/var/cache/image", "build this image of Debian")]
    boots += [Step(f"node{index}", "boot a machine of Debian trixie on this host") for index in range(5)]
    assert detail(boots[1]) == "node0: boot a machine of Debian trixie on this host"
    assert detail(*boots) == "6 steps for node0, node1, node2 and 2 more"
    edits = [
        Step("web", "change and restart"),
        Step("job", "add"),
        Step("old", "stop and remove", (), "delete"),
    ]
    assert detail(*boots, *edits) == "added job; changed web; removed old (9 steps)"


def test_a_deployment_is_an_event_only_when_its_outcome_changes() -> None:
    content = Content(index="", archives=(), files=0, bytes=0)
    first = Release(number=1, time="", status="current", service=service(), content=content)
    before = spec(releases=(first,))
    failed = spec(releases=(first, replace(first, number=2, status="failed")))
    assert commands.deployments(before, before, "me") == []
    assert [record["detail"] for record in commands.deployments(before, failed, "me")] == ["release 2 failed"]
