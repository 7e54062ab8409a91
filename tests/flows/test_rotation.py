"""The replacement of the certificate authorities, as the servers see it in their files."""

import ssl
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.team.rotation import RETIRE, SIGN, TRUST, Rotation
from fabfile.flows import rotation
from fabfile.flows.facts import authorities
from fabfile.flows.session import Session
from tests.builders import node, spec
from tests.flows.scripted import scripted


def begin(session: Session) -> None:
    successors = {authorities.SECRETS["redis"]: authorities.generate(session).decode()}
    authorities.save_rotation(session, Rotation(stages=(TRUST, SIGN, RETIRE), successors=successors))


def deliver(session: Session, folder: Path) -> Path:
    folder.mkdir()
    for name, text in authorities.node_files(session, "redis", "node0").items():
        (folder / name).write_text(text)
    return folder


def accepts(verifier: Path, peer: Path) -> bool:
    """Whether a node with the files of one folder accepts the certificate in another."""
    serving = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    serving.load_cert_chain(peer / "node.pem")
    verifying = ssl.create_default_context(cafile=verifier / "ca.crt")
    requests = ssl.MemoryBIO()
    responses = ssl.MemoryBIO()
    client = verifying.wrap_bio(responses, requests, server_hostname="node0")
    for side in (client, serving.wrap_bio(requests, responses, server_side=True)):
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()
    try:
        client.do_handshake()
    except ssl.SSLCertVerificationError:
        return False
    return True


def test_neighbouring_stages_accept_each_other_and_the_last_one_refuses_the_first(tmp_path: Path) -> None:
    session, _ = scripted(spec(), [])
    folders = [deliver(session, tmp_path / "before")]
    begin(session)
    while pending := authorities.rotation(session):
        folders.append(deliver(session, tmp_path / pending.stage))
        authorities.save_rotation(session, pending.advanced())

    for earlier, later in pairwise(folders):
        assert accepts(earlier, later)
        assert accepts(later, earlier)
    assert not accepts(folders[-1], folders[0])
    last_files = {path.name: path.read_text() for path in folders[-1].iterdir()}
    assert authorities.node_files(session, "redis", "node0") == last_files


def test_a_cluster_without_machines_gets_new_authorities_at_once() -> None:
    session, _ = scripted(spec(), [])
    former = {kind: authorities.trusted(session, kind) for kind in authorities.SECRETS}
    assert rotation.rotate(session) is None

    assert session.store.secret("postgresql-ca.crt") == authorities.trusted(session, "postgresql")
    for kind, certificate in former.items():
        assert certificate not in authorities.trusted(session, kind)


def test_the_authorities_can_be_kept() -> None:
    session, _ = scripted(spec(), [])
    former = authorities.trusted(session, "proxy")
    rotation.rotate(session, keep_authorities=True)
    assert authorities.trusted(session, "proxy") == former


def test_no_stage_ends_while_a_node_is_off() -> None:
    session, _ = scripted(spec(), [node(0), node(1), node(2, state="stopped")])
    begin(session)
    pending = authorities.rotation(session)
    with pytest.raises(ClusterError, match=r"cannot continue without .*node2\. .*: fab up demo"):
        rotation.rotate(session)
    assert authorities.rotation(session) == pending
