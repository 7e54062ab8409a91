"""The values of `env` stay text, and `env-from` has those of the node."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile import UsageError, preview
from fabfile.core.pacemaker import addresses, edit
from fabfile.core.spec.service import Service, stop_seconds, validate
from fabfile.flows import loop
from fabfile.flows.services import apply, phase
from tests.builders import service
from tests.flows.deployments import Deployments, deployments


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Deployments]:
    with deployments(tmp_path / "home") as made:
        yield made


@pytest.fixture
def of_format_1(cluster: Deployments) -> Deployments:
    """A cluster with a service as version 1.3.0 has saved and configured it."""
    apply.apply(cluster.session, [service(env={"BIND": "before", "MODE": "fast"})])
    path = cluster.session.store.folder / "spec.json"
    document = json.loads(path.read_text().replace('"before"', '"ADDRESS:80"')) | {"format": 1}
    document["services"][0] |= {"user": "", "kill_mode": "control-group", "stop_timeout": 20}
    path.write_text(json.dumps(document))

    def set_variables(cib) -> None:
        [primitive] = edit.primitives(cib, ["web"])
        primitive.find(".//nvpair[@name='env']").set("value", "BIND=ADDRESS:80 MODE=fast")
        edit.erase(primitive, lambda pair: pair.get("name") == "user")

    cluster.edit(set_variables)
    return cluster


def test_a_value_is_not_given_to_the_parameter_with_placeholders(cluster: Deployments) -> None:
    wanted = service(env={"FIELDS": "NAME,ADDRESS", "PORT": "80"}, env_from={"HOST": "node.ip"})
    apply.apply(cluster.session, [wanted])
    [parameters] = cluster.running("web")
    assert (parameters["env"], parameters["text_env"]) == ("PORT=80", "FIELDS=NAME,ADDRESS")
    assert parameters["node_env"] == "HOST='{node.ip}'"

    [warning] = cluster.report.warnings
    assert "the word ADDRESS in its variable FIELDS stays text" in warning
    assert apply.apply(cluster.session, [wanted]).empty
    assert cluster.report.warnings == [warning]


def test_a_saved_service_keeps_its_meaning_and_its_process(of_format_1: Deployments) -> None:
    [saved] = of_format_1.saved.services
    assert saved == service(env={"MODE": "fast"}, env_from={"BIND": "{node.ip}:80"})
    assert loop.take(of_format_1.session, phase.PHASE) == []
    assert apply.apply(of_format_1.session, [saved]).empty


def test_its_unchanged_file_is_refused_with_the_line_to_write(of_format_1: Deployments) -> None:
    with pytest.raises(UsageError, match=r"""move it to env_from as 'BIND: "{node\.ip}:80"'"""):
        apply.apply(of_format_1.session, [service(env={"BIND": "ADDRESS:80", "MODE": "fast"})])


def test_the_plan_says_what_the_words_of_a_command_become(cluster: Deployments) -> None:
    wanted = service(command="/bin/report --fields NAME,ADDRESS")
    [step] = preview(lambda: apply.apply(cluster.session, [wanted])).steps
    assert "ADDRESS becomes its floating address, or else that of its node" in step.details


@pytest.mark.parametrize(
    ("options", "binds"), [({"env_from": {"A": "node.ip"}}, True), ({"env": {"A": "ADDRESS"}}, False)]
)
def test_a_service_waits_for_its_floating_address_only_if_it_gets_it(options: dict, binds: bool) -> None:
    assert addresses.binds(service(address="10.0.0.9", **options)) == binds


def test_one_value_cannot_come_from_both_the_node_and_the_secrets() -> None:
    [problem] = validate(service(secrets=["KEY"], env_from={"URL": "{secret.KEY}@{node.ip}"}), [0])
    assert "use a variable for each" in problem


@pytest.mark.parametrize(
    ("options", "seconds"),
    [
        ({}, 20),
        ({"redis": "queue"}, 60),
        ({"extends": "web"}, 60),
        ({"redis": "queue", "stop_timeout": 20}, 20),
        ({"redis": "queue", "port": 8000}, 20),
        ({"extends": "web", "schedule": "0 3 * * *"}, 20),
    ],
)
def test_a_worker_has_more_time_to_stop(options: dict, seconds: int) -> None:
    assert stop_seconds(Service("worker", "/bin/work", **options)) == seconds
