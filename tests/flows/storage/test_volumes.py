"""The plan and the status of volumes, for what the nodes say."""

from dataclasses import replace
from datetime import datetime

import pytest

from fabfile.core.adhoc.requirements import storage_problems
from fabfile.core.adhoc.survey import Survey
from fabfile.core.errors import UsageError
from fabfile.core.preview import Step
from fabfile.core.spec.volume import Volume
from fabfile.core.volumes import backups, state
from fabfile.flows.phase import steps_of
from fabfile.flows.volumes import phase, storage
from fabfile.node.shared.contract import MOUNT_UNIT
from fabfile.node.shared.messages import VolumeState
from fabfile.node.shared.volumes import layout
from fabfile.node.shared.volumes.state import State
from tests import builders

MEDIA = Volume(name="media", created=True)
SPEC = builders.spec(volumes=(MEDIA,))
CURRENT = State(
    is_formatted=True,
    has_data=True,
    works=True,
    connected=(0, 1, 2),
    comparison="done",
    volumes={"media": VolumeState(size=1)},
)
WITHOUT_LAST = replace(CURRENT, connected=(0, 1), blamed=(2,))


def by_node(*states: State) -> dict[str, State]:
    return {f"node{index}": found for index, found in enumerate(states)}


def steps(*states: State, volume: Volume = MEDIA, archived: tuple[str, ...] = ()) -> list[Step]:
    facts = phase.Facts(states=by_node(*states), archived=archived)
    return steps_of(phase.plan(replace(SPEC, volumes=(volume,)), facts))


@pytest.mark.parametrize(
    ("states", "word", "last"),
    [
        ([CURRENT] * 3, "protected", "current"),
        ([replace(CURRENT, blamed=(2,)), CURRENT, CURRENT], "healing", "healing"),
        ([replace(CURRENT, comparison="due"), CURRENT, CURRENT], "healing", "current"),
        (
            [replace(CURRENT, comparison="due", comparison_error="full"), CURRENT, CURRENT],
            "degraded",
            "current",
        ),
        ([replace(CURRENT, disputed=("volumes/media/files/a",)), CURRENT, CURRENT], "degraded", "current"),
        ([CURRENT, CURRENT, replace(CURRENT, weakness="its file system is btrfs")], "degraded", "current"),
        ([WITHOUT_LAST] * 2, "degraded", "unknown"),
        ([WITHOUT_LAST] * 3, "degraded", "unreachable"),
        ([WITHOUT_LAST, WITHOUT_LAST, State()], "degraded", "empty"),
        ([replace(CURRENT, volumes={})] * 3, "missing", "current"),
        ([State(is_formatted=True)] * 3, "unavailable", "unreachable"),
        ([replace(CURRENT, works=False, blamed=(0, 1, 2))] * 3, "unavailable", "healing"),
    ],
)
def test_a_volume_is_protected_only_by_three_current_replicas(
    states: list[State], word: str, last: str
) -> None:
    [view] = state.views(SPEC, by_node(*states))
    assert (view.state, view.replicas["node2"]) == (word, last)


def test_current_replicas_need_no_step() -> None:
    assert steps(CURRENT, CURRENT, CURRENT) == []


def test_replicas_that_were_never_compared_are_compared_before_any_of_them_restarts() -> None:
    earlier = replace(CURRENT, comparison="", active=(MOUNT_UNIT,))
    facts = phase.Facts(
        states=by_node(earlier, earlier, earlier), outdated={"node1": [f"{layout.ETC}/mount.vol"]}
    )
    assert [step.action.split()[0] for step in steps_of(phase.plan(SPEC, facts))] == [
        "compare",
        "mount",
        "wait",
    ]
    assert "a power cut can damage the volumes" in state.warnings(SPEC, facts.states)[0]


def test_no_replica_is_formatted_while_a_node_that_may_have_the_files_is_silent() -> None:
    assert [step.action for step in steps(State(), State())] == ["wait until its nodes reach the volumes"]


def test_a_single_surviving_replica_is_copied_only_with_consent_to_lose_data() -> None:
    first, *_ = steps(State(is_formatted=True, has_data=True), State(), State())
    assert (first.subject, first.consent) == ("node0", "delete_data")


def test_an_outdated_replica_is_deleted_without_consent_only_if_a_majority_is_left() -> None:
    outdated = State(is_outdated=True)
    [replacement] = steps(WITHOUT_LAST, WITHOUT_LAST, outdated)
    assert (replacement.action, replacement.consent) == ("replace its outdated replica of the volumes", "")
    assert steps(State(is_formatted=True, has_data=True), outdated, outdated)[0].consent == "delete_data"
    assert steps(outdated, State(), State(), archived=("media",))[0].consent == "delete_data"


def test_a_lost_volume_returns_from_its_archive_or_its_backups_and_empty_only_with_consent() -> None:
    blank = [State()] * 3
    assert steps(*blank, archived=("media",))[-1].action == "restore its files"
    assert "restore its last backup" in steps(*blank, volume=replace(MEDIA, backup="/srv/b"))[-2].action
    assert steps(*blank)[-1].consent == "delete_data"
    assert steps(*blank, volume=replace(MEDIA, created=False))[-1] == Step("volume media", "create it")


def test_a_restore_takes_no_backup_of_an_earlier_restore_unless_it_is_asked_to() -> None:
    tags = {100: [], 200: [], 300: [backups.BEFORE_RESTORE]}
    listed = backups.parse(
        [{"id": str(time), "time": time, "cluster": "c", "tags": tags[time]} for time in tags]
    )

    def chosen(seconds: int | None) -> str:
        moment = None if seconds is None else datetime.fromisoformat(backups.iso_time(seconds))
        backup = backups.choose(listed, moment)
        return backup.id if backup else ""

    assert [chosen(seconds) for seconds in (None, 99, 100, 199, 300)] == ["200", "", "100", "100", "300"]


@pytest.mark.parametrize(
    ("file_system", "cause"),
    [
        ("btrfs rw,relatime", "its file system is btrfs. Give /var/lib/sirikata-volumes a disk with ext4"),
        ("ext4 rw\nzfs rw", "its file system is zfs"),
        ("xfs rw,attr2", "its XFS lacks the mount option wsync"),
    ],
)
def test_a_first_volume_is_refused_where_a_power_cut_could_undo_its_writes(
    file_system: str, cause: str
) -> None:
    new = replace(MEDIA, created=False)
    with pytest.raises(UsageError, match=f"on node1, since {cause}"):
        storage.plan(SPEC, {"node0": "ext4 rw", "node1": file_system}, [new])

    survey = Survey(storage=file_system)
    [problem] = storage_problems("host", survey, replace(SPEC, volumes=(new,)), 1)
    assert cause in problem
    assert storage_problems("host", survey, SPEC, 1) == []


@pytest.mark.parametrize("file_system", ["ext4 rw", "xfs rw,wsync,attr2", "overlay rw"])
def test_a_first_volume_is_accepted_on_other_file_systems(file_system: str) -> None:
    assert storage.plan(SPEC, {"node0": file_system}, [MEDIA]) == []


def test_no_mount_loses_its_cache_while_a_plain_volume_has_sqlite() -> None:
    with_sqlite = replace(CURRENT, volumes={"media": VolumeState(size=3 << 30, databases=("a.db",))})
    [problem] = state.remount_problems(by_node(with_sqlite, replace(CURRENT, is_cached=True)))
    assert "Add 'disk: 7G'" in problem
    assert state.remount_problems(by_node(with_sqlite, CURRENT)) == []
