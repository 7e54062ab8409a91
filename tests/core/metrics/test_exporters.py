"""Which exporters a cluster has, where they listen, and how Prometheus is told."""

from dataclasses import replace

import pytest
import yaml

from fabfile.core.metrics import exporters, scrape
from fabfile.core.spec.database import Database
from tests.builders import node, nodes, spec

DB = Database(id="db", address="198.18.0.100", version=17)


def test_a_cluster_has_no_exporters_by_default() -> None:
    assert exporters.wanted(spec(databases=(DB,))) == []


@pytest.mark.parametrize(("port", "exported"), [(5432, 9187), (5433, 9188), (15432, 9262), (5431, 9583)])
def test_the_port_of_a_databases_exporter_depends_only_on_that_database(port: int, exported: int) -> None:
    database = replace(DB, port=port)
    other = replace(DB, id="other", port=6000)
    for databases in ((database,), (other, database)):
        assert exporters.wanted(spec(metrics=True, databases=databases))[-1].port == exported


@pytest.mark.parametrize(("address", "host"), [("10.0.0.7", "10.0.0.7"), ("fd00::7", "[fd00::7]")])
def test_every_exporter_listens_on_the_nodes_address_alone(address: str, host: str) -> None:
    wanted = exporters.wanted(spec(metrics=True, databases=(DB,)))
    units = [text for text, _ in exporters.files(wanted, address).values()]
    listening = [word for text in units for word in text.split() if word.startswith("--web.listen-address")]
    assert listening == [f"--web.listen-address={host}:{port}" for port in (9100, 9664, 9187)]


@pytest.mark.parametrize(
    ("databases", "words"),
    [
        ((DB, replace(DB, id="two", port=5433)), []),
        ((replace(DB, port=9100),), ["port 9100, which the exporter node needs, belongs to the database db"]),
        ((DB, replace(DB, id="two", port=5829)), ["belongs to the exporter postgresql-db"]),
        ((replace(DB, port=9664, roles=("prometheus",)),), ["port 9664", "db: its role 'prometheus'"]),
    ],
)
def test_databases_in_the_way_of_exporters_are_problems(
    databases: tuple[Database, ...], words: list[str]
) -> None:
    problems = exporters.problems(spec(metrics=True, databases=databases))
    assert len(problems) == len(words)
    assert all(word in problem for word, problem in zip(words, problems, strict=True))


def test_the_scrape_configuration_has_each_exporter_of_each_node() -> None:
    targets = scrape.targets(spec(metrics=True, databases=(DB,)), nodes())
    [job] = yaml.safe_load(scrape.configuration("demo", targets))["scrape_configs"]
    assert job["job_name"] == "sirikata-demo"
    assert len(job["static_configs"]) == 9
    assert job["static_configs"][-1] == {
        "targets": ["198.18.0.12:9187"],
        "labels": {"job": "sirikata-postgresql", "cluster": "demo", "instance": "node2", "database": "db"},
    }


def test_names_and_addresses_that_yaml_could_misread_stay_texts() -> None:
    targets = scrape.targets(spec("no", metrics=True), [node(address="fd00::7")])
    [job] = yaml.safe_load(scrape.configuration("no", targets))["scrape_configs"]
    assert job["static_configs"][0]["targets"] == ["[fd00::7]:9100"]
    assert job["static_configs"][0]["labels"]["cluster"] == "no"
