"""Why a delivery has failed.  The cause decides what happens next: retries.py."""

from dataclasses import dataclass
from typing import Literal

Cause = Literal["unavailable", "denied", "rejected", "unanswered"]


@dataclass(frozen=True)
class Refusal:
    """A failed delivery.

    cause        unavailable: the receiver is down or busy
                 denied: it takes no message until a person acts, as with a wrong password
                 rejected: it will never take this message
                 unanswered: it may have the message, but has not said so in time
    retry_after  the seconds that the receiver asks to wait
    recipient    the mail address that it concerns; empty: the whole receiver
    """

    cause: Cause
    reason: str
    retry_after: float = 0
    recipient: str = ""


class Refused(Exception):
    """A receiver has not accepted a message."""

    def __init__(self, cause: Cause, reason: str, retry_after: float = 0) -> None:
        super().__init__(reason)
        self.refusal = Refusal(cause, reason, retry_after)
