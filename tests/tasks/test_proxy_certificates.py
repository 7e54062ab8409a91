"""A certificate that the proxy cannot use is refused before anything changes."""

import shutil
import subprocess
from pathlib import Path

import pytest

from fabfile.core.proxy import state
from fabfile.flows.machines import boot

from .conftest import Fab

P256 = "ec -pkeyopt ec_paramgen_curve:prime256v1"
# The options of made(), and OpenSSL's reason.  SHA-1 is not among them, since Debian 13's OpenSSL loads it.
UNUSABLE = [
    ({"key": "rsa:1024"}, "ee key too small"),
    ({"issuer": "rsa:1024"}, "ca key too small"),
    (
        {"key": "ec -pkeyopt ec_paramgen_curve:secp256k1"},
        "no s",
    ),  # no shared cipher, or no suitable algorithm
]


def made(folder: Path, key: str = P256, issuer: str = P256) -> str:
    """A certificate with its chain and its key.  `key`, `issuer`: values of openssl's -newkey."""
    commands = (
        f"req -x509 -nodes -newkey {issuer} -subj /CN=company -keyout ca.key -out ca.crt",
        f"req -nodes -newkey {key} -subj /CN=shop -addext subjectAltName=DNS:a.org -keyout key -out csr",
        "x509 -req -in csr -copy_extensions copy -CA ca.crt -CAkey ca.key -sha256 -out crt",
    )
    for command in commands:
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    return "".join((folder / name).read_text() for name in ("crt", "ca.crt", "key"))


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """That of a new cluster, with the certificate in the variable SHOP."""
    monkeypatch.setattr(boot, "check", lambda session, roles: None)  # this host need not be able to boot it
    path = tmp_path / "cluster.yaml"
    web = "{command: /bin/true, domain: a.org, port: 8000}"
    path.write_text(f"name: brand-new\ncertificates: [SHOP]\nservices:\n  web: {web}\n")
    return path


@pytest.mark.parametrize(("options", "reason"), UNUSABLE)
def test_a_plan_refuses_it_without_any_node(
    fab: Fab, file: Path, monkeypatch: pytest.MonkeyPatch, options: dict[str, str], reason: str
) -> None:
    monkeypatch.setenv("SHOP", made(file.parent, **options))
    done = fab("plan", f"--file={file}")
    assert done.returncode == 2
    assert f"the secret SHOP has a certificate that the proxy cannot use ({reason}" in done.stderr


@pytest.mark.parametrize("key", [P256, "rsa:2048", "ec -pkeyopt ec_paramgen_curve:secp384r1"])
def test_a_plan_accepts_the_usual_keys(
    fab: Fab, file: Path, monkeypatch: pytest.MonkeyPatch, key: str
) -> None:
    monkeypatch.setenv("SHOP", made(file.parent, key))
    done = fab("plan", f"--file={file}")
    assert done.returncode == 0, done.stderr


def test_a_wildcard_that_acme_would_have_to_certify_is_refused(fab: Fab, file: Path) -> None:
    text = file.read_text().replace("certificates: [SHOP]", "acme: letsencrypt")
    file.write_text(text.replace("a.org", '"*.a.org"'))
    done = fab("plan", f"--file={file}")
    assert (done.returncode, "ACME cannot certify *.a.org" in done.stderr) == (2, True), done.stderr


@pytest.mark.skipif(not shutil.which("/usr/sbin/haproxy"), reason="needs the package haproxy")
@pytest.mark.parametrize(("options", "is_refused"), [({}, False), ({"key": "rsa:1024"}, True)])
def test_a_node_says_why_its_haproxy_does_not_load_it(
    tmp_path: Path, options: dict[str, str], is_refused: bool
) -> None:
    pem = made(tmp_path, **options)
    done = subprocess.run(
        ["sh", "-c", state.trial_script()], input=pem, text=True, capture_output=True, check=True
    )
    assert ("SSL" in done.stdout, done.stdout.count("\n")) == (is_refused, int(is_refused))
