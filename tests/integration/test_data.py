"""The data of a service survive whatever several operators do, or the command refuses and names a way out."""

import os
import shutil
from collections.abc import Iterator

import pytest

from .lab import machine, next_step
from .team import ELSEWHERE, FOLDER, STAYS_BEHIND, Team, new_team, play

STEPS = int(os.environ.get("CAMPAIGN_ROUNDS", "10"))
# With the default number of steps, this seed has every command and every kind of home.
SEED = int(os.environ.get("CAMPAIGN_SEED", "40"))


@pytest.fixture(scope="module")
def team(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Team]:
    """Each test leaves the service running, and no archive."""
    made = new_team(tmp_path_factory.mktemp("team"))
    try:
        made.start()
        yield made
    finally:
        made.end()


def way_out(reason: str) -> list[str]:
    """The command that a refusal names for data that are lost."""
    return next_step(reason.partition("If they are lost")[2])


def test_random_commands_of_three_homes_lose_no_file(team: Team) -> None:
    play(team, SEED, STEPS)


def test_after_down_only_the_latest_archive_starts_the_service(team: Team) -> None:
    team.ok("alice", "down", team.name)
    [first] = team.archives("alice")
    for operator, command in [("bob", team.name), ("bob", team.file()), ("ci", team.file())]:
        assert f"{ELSEWHERE} " in (reason := team.refused(operator, "up", command))
        assert str(first) in reason

    shutil.copy(first, team.folder / "bob" / first.relative_to(team.folder / "alice"))
    assert "files: restore its data" in team.ok("bob", "up", team.name).err
    team.check_and_write()
    team.ok("bob", "down", team.name)
    [second] = team.archives("bob")
    assert str(second) in team.refused("alice", "up", team.name)

    team.ok("bob", "up", team.name)
    assert f"{first} was not restored" in team.ok("alice", "up", team.file()).err
    team.check_and_write()
    first.unlink()


def test_a_lost_machine_is_replaced_only_after_its_data_were_given_up(team: Team) -> None:
    server = team.server()
    assert server
    machine("remove", server.cluster_id, server.name)
    reason = team.refused("bob", "up", team.name)
    assert "no archive of them is known" in reason

    team.ok("bob", *way_out(reason))
    assert "files: go on without its earlier data" in team.ok("alice", "up", team.name).err
    team.written.clear()
    team.check_and_write()


def test_an_archive_of_an_earlier_version_is_restored_but_replaces_no_live_data(team: Team) -> None:
    team.ok("alice", "cluster.nodes.terminate", team.name, "--index=1")
    [archive] = team.archives("alice")
    unlisted = archive.with_name("data-files.tar.gz")
    content = archive.read_bytes()
    archive.unlink()
    team.ok("alice", *way_out(team.refused("alice", "up", team.name)))

    unlisted.write_bytes(content)
    team.ok("alice", "up", team.name)
    team.check_and_write()

    unlisted.write_bytes(content)
    assert "was not restored" in team.ok("alice", "up", team.file()).err
    team.check_and_write()
    [outdated] = team.archives("alice")
    outdated.unlink()


def test_no_command_parts_the_service_from_its_data(team: Team) -> None:
    services = team.folder / "services.yaml"
    services.write_text(f"files: {{command: /usr/bin/sleep infinity, on: 0, failover: no, data: {FOLDER}}}\n")
    bound = ("--on=0", "--no-failover", f"--data={FOLDER}")
    commands = [
        ("plan", team.file(on=0)),
        ("service.apply", team.name, str(services)),
        ("service.add", team.name, "files", "/usr/bin/sleep infinity", *bound),
    ]
    for command in commands:
        assert STAYS_BEHIND in team.refused("alice", *command)
    assert "bound to node 1" in team.refused("alice", "service.move", team.name, "files", "0")
    assert "files" in team.refused("alice", "cluster.nodes.remove", team.name, "1")
    team.check_and_write()
