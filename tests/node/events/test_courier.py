"""Receivers that are slow, busy or particular: real servers on the loopback, and real processes."""

from collections.abc import Iterator
from dataclasses import replace

import pytest

from fabfile.node.events.sending import courier
from fabfile.node.events.sending.refusals import Cause, Refusal
from fabfile.node.events.sending.retries import Schedule
from fabfile.node.events.settings import Settings
from fabfile.node.events.state import Message, State
from fabfile.node.shared.alerts import Receiver
from tests.node.launch import command
from tests.receivers import Mailbox, Webhook, mail_server, webhook

from .sender import Sender

HERE = "127.0.0.1"
OPS = "ops@example.org"
DEV = "dev@example.org"
DAY = 86400


@pytest.fixture
def hook() -> Iterator[Webhook]:
    with webhook(HERE) as server:
        yield server


@pytest.fixture
def mailbox() -> Iterator[Mailbox]:
    with mail_server(HERE) as server:
        yield server


def to_hook(hook: Webhook) -> Sender:
    return Sender(Receiver("hook", "webhook", f"http://{HERE}:{hook.port}"))


def to_mailbox(mailbox: Mailbox) -> Sender:
    return Sender(Receiver("mail", "mail", f"smtp://{HERE}:{mailbox.port}", mail=[OPS, DEV]))


def texts(hook: Webhook) -> list[str]:
    return [request.body["text"] for request in hook.requests]


def inbox(mailbox: Mailbox, address: str) -> list[str]:
    return [subject.partition(": ")[2] for subject in mailbox.inboxes.get(address, ())]


def test_an_answer_may_take_longer_than_the_connection(
    hook: Webhook, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        courier, "_COMMAND", command("events.sending.send", {"events.sending.webhook.CONNECT_TIMEOUT": 0.5})
    )
    hook.delay = 1
    sender = to_hook(hook)
    sender.announce("node1")
    sender.wait(600)
    assert (texts(hook), sender.state.errors) == (["node1 was lost"], {})


def test_a_message_without_an_answer_holds_up_only_its_own_resolution(
    hook: Webhook, monkeypatch: pytest.MonkeyPatch
) -> None:
    sender = to_hook(hook)
    with monkeypatch.context() as impatient:
        impatient.setattr(
            courier, "_COMMAND", command("events.sending.send", {"events.sending.send.LONGEST": 2})
        )
        hook.delay = 30
        sender.announce("node1")
    hook.delay = 0
    sender.resolve("node1")
    sender.announce("node2")
    assert texts(hook) == ["node1 was lost", "node2 was lost"]
    assert sender.state.errors["hook"].endswith("no result within 2 s")
    sender.wait(60)
    assert (texts(hook)[2:], sender.state.errors) == (["node1 was lost", "node1 is back"], {})


def test_a_receiver_gets_the_pause_that_it_asks_for(hook: Webhook) -> None:
    hook.status = 429
    hook.headers = {"Retry-After": "120"}
    sender = to_hook(hook)
    sender.announce("node1")
    hook.status = 200
    sender.announce("node2")
    sender.wait(119)
    assert hook.attempts == 1
    sender.wait(1)
    assert texts(hook) == ["node1 was lost", "node2 was lost"]


def test_a_rejected_message_is_set_aside_with_its_reason(hook: Webhook) -> None:
    hook.poison = "node1"
    hook.body = "invalid_payload"
    sender = to_hook(hook)
    sender.announce("node1")
    sender.wait(600)
    reason = f"{HERE}:{hook.port}: HTTP 400 Bad Request: invalid_payload"
    assert (hook.attempts, sender.state.outbox, sender.state.errors) == (1, [], {"hook": reason})
    [event] = sender.events
    assert (event.kind, event.detail) == ("undelivered", f"{reason}; the message was: node1 was lost")

    sender.announce("node2")
    assert (texts(hook), sender.state.errors) == (["node2 was lost"], {})


@pytest.mark.parametrize("repair", ["a test", "a new URL"])
def test_a_repaired_receiver_does_not_wait_for_the_end_of_its_pause(hook: Webhook, repair: str) -> None:
    hook.status = 401
    sender = to_hook(hook)
    sender.announce("node1")
    hook.status = 200
    sender.courier.configure(sender.settings)
    sender.wait(1)
    assert texts(hook) == []

    if repair == "a test":
        sender.courier.clear("hook")
    else:
        [receiver] = sender.settings.receivers
        sender.courier.configure(Settings(receivers=(replace(receiver, url=f"{receiver.url}/new"),)))
    sender.wait(0)
    assert (texts(hook), sender.state.errors) == (["node1 was lost"], {})


def test_an_unknown_recipient_is_reported_and_the_other_gets_one_mail(mailbox: Mailbox) -> None:
    mailbox.refusals = {DEV: "550 no such user"}
    sender = to_mailbox(mailbox)
    sender.announce("node1")
    sender.wait(600)
    assert (inbox(mailbox, OPS), sender.state.outbox) == (["node1 was lost"], [])
    assert sender.state.errors == {"mail": f"{HERE}:{mailbox.port}: {DEV}: SMTP 550 no such user"}
    assert [event.kind for event in sender.events] == ["undelivered"]


def test_a_deferred_recipient_gets_its_mails_later_also_from_another_sender(mailbox: Mailbox) -> None:
    mailbox.refusals = {DEV: "451 greylisted"}
    sender = to_mailbox(mailbox)
    sender.announce("node1")
    sender.resolve("node1")
    sender.wait(1)
    both = ["node1 was lost", "node1 is back"]
    assert (inbox(mailbox, OPS), inbox(mailbox, DEV)) == (both, [])
    assert "451 greylisted" in sender.state.errors["mail"]

    mailbox.refusals = {}
    sender.die()
    sender.wait(0)
    assert (inbox(mailbox, OPS), inbox(mailbox, DEV)) == (both, both)
    assert (sender.state.outbox, sender.state.errors, sender.events) == ([], {}, [])


@pytest.mark.parametrize(("verdict", "waiting"), [("554 spam", 0), ("452 disk full", 1)])
def test_a_refused_mail_waits_only_if_the_refusal_is_temporary(
    mailbox: Mailbox, verdict: str, waiting: int
) -> None:
    mailbox.verdict = verdict
    sender = to_mailbox(mailbox)
    sender.announce("node1")
    assert len(sender.state.outbox) == waiting
    assert sender.state.errors["mail"].endswith(f"SMTP {verdict}")


@pytest.mark.parametrize(("cause", "most"), [("unavailable", 1450), ("denied", 100), ("unanswered", 5)])
def test_the_attempts_of_a_day_are_few(cause: Cause, most: int) -> None:
    schedule = Schedule(Receiver("hook", "webhook"), is_known=False)
    state = State(outbox=[Message("hook", "1", "firing", "node", "node1", "critical", "text", 0, 0)])
    attempts = 0
    for now in range(0, DAY, 5):
        if attempt := schedule.next_attempt(state, now):
            attempts += 1
            if schedule.record(attempt, [Refusal(cause, "reason")], now).done:
                state.outbox = []
    assert most * 0.9 <= attempts <= most
    assert len(state.outbox) == (0 if cause == "unanswered" else 1)


def test_a_heartbeat_is_due_each_minute_with_quorum() -> None:
    schedule = Schedule(Receiver("heartbeat", "heartbeat"), is_known=False)
    times = []
    for now in range(300):
        if attempt := schedule.next_attempt(State(quorate=now < 150), now):
            schedule.record(attempt, [], now)
            times.append(now)
    assert times == [0, 60, 120]
