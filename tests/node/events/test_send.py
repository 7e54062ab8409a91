"""Deliveries to real servers on the loopback."""

import json
import os
import ssl
import subprocess
import time
from dataclasses import asdict, replace
from email.utils import formatdate
from pathlib import Path
from typing import Any

import pytest
from aiosmtpd.smtp import AuthResult

from fabfile.node.events.sending import send
from fabfile.node.events.sending.retries import Attempt
from fabfile.node.events.state import Message
from fabfile.node.shared.alerts import Receiver
from tests.node.launch import command
from tests.receivers import free_port, mail_server, webhook

HERE = "127.0.0.1"
FIRING = Message(
    "hook", "node-node1-1", "firing", "node", "node1", "critical", "node1 <!here> was lost", 60, 60
)
RESOLVED = replace(FIRING, status="resolved", text="node1 is online again", time=90)


def deliver(cluster: str, receiver: Receiver, message: Message | None) -> str:
    """The reasons of the refusals."""
    return "; ".join(refusal.reason for refusal in send.deliver(cluster, receiver, Attempt(message)))


def posted(form: str, message: Message) -> Any:
    with webhook(HERE) as server:
        receiver = Receiver("hook", "webhook", f"http://{HERE}:{server.port}/a?b=c", form)
        assert deliver("demo", receiver, message) == ""
    [request] = server.at("/a?b=c")
    return request.body


def test_plain_json_has_every_field() -> None:
    assert posted("json", RESOLVED) == {
        "cluster": "demo",
        "id": "node-node1-1",
        "status": "resolved",
        "severity": "critical",
        "kind": "node",
        "subject": "node1",
        "text": "node1 is online again",
        "started": "1970-01-01T00:01:00.000Z",
        "time": "1970-01-01T00:01:30.000Z",
    }


def test_slack_gets_text_without_markup() -> None:
    assert posted("slack", FIRING) == {"text": "[critical] demo: node1 &lt;!here&gt; was lost"}


def test_the_login_in_a_url_becomes_basic_authentication() -> None:
    with webhook(HERE) as server:
        assert (
            deliver("demo", Receiver("h", "heartbeat", f"http://me:p%40ss@{HERE}:{server.port}"), None) == ""
        )
    assert server.at("/")[0].headers["Authorization"] == "Basic bWU6cEBzcw=="


@pytest.mark.parametrize(("status", "reason"), [(404, "HTTP 404 Not Found"), (302, "HTTP 302 Found")])
def test_a_refusal_names_the_server_but_no_secret(status: int, reason: str) -> None:
    with webhook(HERE) as server:
        server.status = status
        receiver = Receiver("hook", "webhook", f"http://me:secret@{HERE}:{server.port}/secret")
        assert deliver("demo", receiver, FIRING) == f"{HERE}:{server.port}: {reason}"


def test_a_refusal_has_the_reason_of_the_server_without_the_secrets_that_it_repeats() -> None:
    with webhook(HERE) as server:
        server.status = 404
        server.body = "Cannot POST /hooks/T0KEN-of-ours:\nno hook T0KEN-of-ours for p@ss"
        receiver = Receiver("hook", "webhook", f"http://me:p%40ss@{HERE}:{server.port}/hooks/T0KEN-of-ours")
        reason = deliver("demo", receiver, FIRING)
    assert reason == f"{HERE}:{server.port}: HTTP 404 Not Found: Cannot POST …: no hook … for …"


@pytest.mark.parametrize(
    ("status", "cause"),
    [(400, "rejected"), (413, "rejected"), (401, "denied"), (429, "unavailable"), (503, "unavailable")],
)
def test_the_status_says_whether_another_attempt_can_help(status: int, cause: str) -> None:
    with webhook(HERE) as server:
        server.status = status
        receiver = Receiver("hook", "webhook", f"http://{HERE}:{server.port}")
        [refusal] = send.deliver("demo", receiver, Attempt(FIRING))
    assert refusal.cause == cause


def test_retry_after_has_seconds_or_a_date() -> None:
    pauses = []
    with webhook(HERE) as server:
        server.status = 429
        for value in ("600", formatdate(time.time() + 600, usegmt=True), "soon"):
            server.headers = {"Retry-After": value}
            receiver = Receiver("hook", "webhook", f"http://{HERE}:{server.port}")
            pauses += [refusal.retry_after for refusal in send.deliver("demo", receiver, Attempt(FIRING))]
    assert pauses == [600, pytest.approx(600, abs=60), 0]


def by_mail(url: str) -> Receiver:
    return Receiver("mail", "mail", url, mail=["ops@example.org", "me@example.org"])


def test_a_resolution_by_mail_answers_its_alert() -> None:
    with mail_server(HERE) as mailbox:
        for message in (FIRING, RESOLVED):
            assert deliver("demo", by_mail(f"smtp://{HERE}:{mailbox.port}"), message) == ""
    firing, resolved = mailbox.mails
    assert mailbox.subjects[1] == "[resolved] demo: node1 is online again"
    assert (firing["From"], firing["To"]) == ("ops@example.org", "ops@example.org, me@example.org")
    assert resolved["In-Reply-To"] == firing["Message-ID"]


@pytest.fixture
def tls(tmp_path: Path) -> ssl.SSLContext:
    """A server's context, whose self-signed certificate is in `tmp_path`."""
    request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=mail -keyout key.pem -out certificate.pem"
    words = [*request.split(), "-addext", f"subjectAltName=IP:{HERE}"]
    subprocess.run(words, cwd=tmp_path, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "certificate.pem", tmp_path / "key.pem")
    return context


@pytest.mark.filterwarnings("ignore:Session.login_data")
def test_a_password_is_sent_only_to_a_verified_server(
    tls: ssl.SSLContext, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    passwords = []

    def authenticate(*arguments: Any) -> AuthResult:
        passwords.append(arguments[-1].password)
        return AuthResult(success=True)

    with mail_server(HERE) as mailbox:
        assert "no STARTTLS" in deliver("demo", by_mail(f"smtp://me:p%40ss@{HERE}:{mailbox.port}"), FIRING)
    with mail_server(HERE, tls_context=tls, require_starttls=True, authenticator=authenticate) as mailbox:
        assert deliver("demo", by_mail(f"smtp://{HERE}:{mailbox.port}"), FIRING) == ""
        receiver = by_mail(f"smtp://me:p%40ss@{HERE}:{mailbox.port}")
        assert "certificate verify failed" in deliver("demo", receiver, FIRING)
        assert passwords == []
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "certificate.pem"))
        assert deliver("demo", receiver, FIRING) == ""
    assert passwords == [b"p@ss"]


@pytest.mark.filterwarnings("ignore:Session.login_data")
@pytest.mark.parametrize("unsupported", ["PLAIN", "LOGIN"])
def test_a_password_may_have_any_letters_and_a_wrong_one_is_tried_once(
    tls: ssl.SSLContext, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unsupported: str
) -> None:
    passwords = []

    def authenticate(*arguments: Any) -> AuthResult:
        passwords.append(arguments[-1].password.decode())
        return AuthResult(success=passwords[-1] == "päss", handled=False)

    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "certificate.pem"))
    options = {"tls_context": tls, "authenticator": authenticate, "auth_exclude_mechanism": [unsupported]}
    with mail_server(HERE, **options) as mailbox:
        assert deliver("demo", by_mail(f"smtp://me:p%C3%A4ss@{HERE}:{mailbox.port}"), FIRING) == ""
        [refusal] = send.deliver("demo", by_mail(f"smtp://me:%C3%B6@{HERE}:{mailbox.port}"), Attempt(FIRING))
    assert passwords == ["päss", "ö"]
    assert refusal.cause == "denied"
    assert refusal.reason == f"{HERE}:{mailbox.port}: SMTP 535 5.7.8 Authentication credentials invalid"


def test_a_text_beyond_ascii_arrives_by_mail() -> None:
    with mail_server(HERE, decode_data=False, enable_SMTPUTF8=False) as mailbox:
        message = replace(FIRING, text="/données is full")
        assert deliver("demo", by_mail(f"smtp://{HERE}:{mailbox.port}"), message) == ""
    assert mailbox.subjects == ["[critical] demo: /données is full"]
    assert mailbox.mails[0].get_content().startswith("/données is full")


def test_smtps_starts_with_tls(tls: ssl.SSLContext, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "certificate.pem"))
    with mail_server(HERE, ssl_context=tls) as mailbox:
        assert deliver("demo", by_mail(f"smtps://{HERE}:{mailbox.port}"), FIRING) == ""
    assert len(mailbox.mails) == 1


def test_a_server_that_is_down_is_a_reason() -> None:
    port = free_port(HERE)
    assert deliver("demo", by_mail(f"smtp://{HERE}:{port}"), FIRING) == f"{HERE}:{port}: Connection refused"


def test_a_command_gets_the_message_and_its_secrets_which_its_error_hides(tmp_path: Path) -> None:
    line = f'cat >{tmp_path}/input; echo "$ALERT_SEVERITY with $TOKEN" >&2; exit 3'
    receiver = Receiver("command", "command", command=line, variables={"TOKEN": "hunter2"})
    assert deliver("demo", receiver, FIRING) == "the command exited with 3: critical with …"
    assert json.loads((tmp_path / "input").read_text())["text"] == FIRING.text


def test_a_command_that_hangs_is_ended(tmp_path: Path) -> None:
    receiver = Receiver("command", "command", command=f"echo $$ >{tmp_path}/pid; exec sleep 1000")
    job = json.dumps({"cluster": "demo", "receiver": asdict(receiver), "message": asdict(FIRING)})
    words = command("events.sending.send", {"events.sending.send.LONGEST": 2})
    done = subprocess.run(words, input=job, capture_output=True, text=True, check=False)
    [refusal] = json.loads(done.stdout)
    assert (done.returncode, refusal["cause"], refusal["reason"]) == (1, "unanswered", "no result within 2 s")
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "pid").read_text()), 0)
