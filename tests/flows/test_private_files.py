"""The files that a cluster file names as private reach neither a release, nor a build, nor an export."""

import shutil
from pathlib import Path

import pytest

from fabfile.core.errors import UsageError
from fabfile.flows.clusterfile import private, services_file, text
from fabfile.flows.releases import images
from fabfile.flows.services import deploy
from tests.core.clusterfile.files import parsed

from . import test_file
from .test_file import Project

project = test_file.project

WEB = {"command": "/bin/true", "source": "app", "secret": "API_KEY", "env-file": "app/conf/settings"}
FILE = {"secrets-file": "app/values.txt", "services": {"web": WEB}}


@pytest.fixture
def app(project: Project) -> Path:
    folder = project.folder / "app"
    (folder / "conf").mkdir(parents=True)
    (folder / "values.txt").write_text("API_KEY=quince77\n")
    (folder / "conf/settings").write_text("MAIL_LOGIN=medlar88\n")
    project.write(FILE)
    return folder


def count_of_files(project: Project) -> int:
    """In the latest release.  The source has one public file."""
    return project.cluster.saved.releases[-1].content.files


def test_a_release_lacks_them_whatever_the_ignore_file_says(project: Project, app: Path) -> None:
    (app / ".deployignore").write_text(".deployignore\n!values.txt\n")
    project.up()
    assert count_of_files(project) == 1
    assert project.plan() == []


def test_a_release_lacks_the_target_of_a_link(project: Project, app: Path) -> None:
    (app / "values.txt").rename(app / "real")
    (app / "values.txt").symlink_to("real")
    project.up()
    assert count_of_files(project) == 1


def test_a_deployment_from_another_checkout_leaves_them_out(project: Project, app: Path) -> None:
    project.up()
    other = shutil.copytree(app, project.folder / "other")
    (other / "version").write_text("second")
    deploy.deploy(project.cluster.session, "web", str(other), {})
    assert len(project.cluster.saved.releases) == 2
    assert count_of_files(project) == 1


def test_a_deployment_of_a_wider_folder_is_refused(project: Project, app: Path) -> None:
    project.up()
    shutil.copytree(app, project.folder / "wider/app")
    with pytest.raises(UsageError, match=r"app/conf/settings, app/values\.txt may hold secrets"):
        deploy.deploy(project.cluster.session, "web", str(project.folder / "wider"), {})


@pytest.mark.parametrize("name", ["values.txt~", "values.txt.bak", ".values.txt.swp", ".env~", "id_rsa.old"])
def test_the_copy_that_an_editor_leaves_is_refused(project: Project, app: Path, name: str) -> None:
    (app / name).write_text("API_KEY=quince77\n")
    with pytest.raises(UsageError, match=f"{name} may hold secrets"):
        project.up()


def test_the_password_of_a_fence_device_is_private() -> None:
    fence = {"agent": "fence_ipmilan", "ip": "10.0.1.12", "password-file": "app/ipmi"}
    web = {"command": "/bin/true", "source": "app"}
    file = parsed({"name": "demo", "hosts": [{"host": "one", "fence": fence}], "services": {"web": web}})
    assert private.remembered(file.spec, file).private_files == (("web", "ipmi"),)


def test_a_services_file_leaves_its_env_file_out(project: Project, app: Path) -> None:
    (app / "values.txt").unlink()
    path = project.folder / "services.yaml"
    path.write_text("web: {command: /bin/true, source: app, env-file: app/conf/settings}")
    services_file.apply_file(project.cluster.session, str(path))
    assert count_of_files(project) == 1


def test_a_build_lacks_them(project: Project, app: Path) -> None:
    (app / "Dockerfile").touch()
    project.write(FILE | {"services": {"web": {"image": "./app", "env-file": WEB["env-file"]}}})
    file = text.load(str(project.folder / "cluster.yaml"))
    session = project.cluster.session
    session.save_spec(private.remembered(session.spec, file))
    entries = images.build_context(session, file.spec.services[0])
    assert [entry.path for entry in entries] == ["Dockerfile", "conf", "version"]


@pytest.mark.parametrize("owner", ["", "shop"])
def test_an_export_names_an_env_file_instead_of_its_values(project: Project, app: Path, owner: str) -> None:
    services = {"web": WEB | {"env": {"MODE": "fast"}}, "worker": {"extends": "web", "command": "/bin/true"}}
    project.write(FILE | {"services": services} | ({"app": owner} if owner else {}))
    project.up()
    (app / "values.txt").unlink()

    exported = text.export(project.cluster.session, owner)
    assert "MODE: fast" in exported
    assert "medlar88" not in exported + services_file.export(project.cluster.session)
    (project.folder / "cluster.yaml").write_text(exported)
    assert project.plan() == []
