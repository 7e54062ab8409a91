"""Monitors of two versions meet during an upgrade, and read each other's state."""

import json
from dataclasses import asdict

from fabfile.node.events import state
from fabfile.node.events.incidents import rules
from fabfile.node.events.sending import retries

from .scene import Scene

MESSAGE = {
    "receiver": "hook",
    "id": "failure-web-1",
    "status": "firing",
    "kind": "failure",
    "subject": "web",
    "severity": "warning",
    "text": "web failed",
    "started": 1.0,
    "time": 1.0,
}
# As the first monitors wrote it.
EARLIER = {
    "version": [1, 0],
    "sender": "node0",
    "quorate": True,
    "members": {},
    "places": {"web": {"kind": "service", "failures": 1, "failed_at": 1.0, "failed_on": "node1"}},
    "incidents": {},
    "suspicions": {},
    "failures": {},
    "closed": [],
    "outbox": [MESSAGE],
    "errors": {"hook": "HTTP 503"},
}


def test_the_messages_of_an_earlier_monitor_still_wait() -> None:
    continued = rules.with_outbox(state.from_json(EARLIER), ["hook"], (), {})
    assert [message.key for message in continued.outbox] == ["hook failure-web-1 firing"]
    assert continued.errors == {"hook": "HTTP 503"}


def test_an_earlier_monitor_finds_its_keys_with_their_types() -> None:
    scene = Scene()
    scene.fail("web", "node1")
    scene.wait(10)
    present = json.loads(json.dumps(asdict(scene.state)))
    assert {key: type(present[key]) for key in EARLIER} == {
        key: type(value) for key, value in EARLIER.items()
    }
    assert MESSAGE.keys() <= present["outbox"][0].keys()


def test_the_job_of_an_earlier_monitor_is_understood() -> None:
    attempt = retries.attempt_from_json({"cluster": "demo", "receiver": {}, "message": MESSAGE})
    assert attempt.message and attempt.message.text == "web failed"
