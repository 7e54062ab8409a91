"""Calls of EC2's Query API with the credentials of the instance profile (EC2 API reference)."""

import math
import time
from dataclasses import dataclass
from functools import cached_property
from urllib.parse import quote, urlencode
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from .metadata import Metadata
from .signature import Credentials, signed_headers
from .transport import Response, send

VERSION = "2016-11-15"
FIRST_PAUSE = 0.2  # seconds between two attempts; it doubles
_THROTTLED = ("RequestLimitExceeded", "Throttling", "ThrottlingException", "EC2ThrottledException", "429")
_OUTAGE = ("", "InternalError", "InternalFailure", "ServiceUnavailable", "Unavailable")


class ApiError(Exception):
    """EC2 refused a call with an error `code`, or did not respond: then the code is empty."""

    def __init__(self, action: str, code: str, message: str, status: int = 0) -> None:
        if code:
            super().__init__(f"EC2 refused {action} ({code}: {message})")
        else:
            super().__init__(f"EC2 did not respond to {action} ({message})")
        self.action = action
        self.code = code
        self.message = message
        self.status = status

    @property
    def is_forbidden(self) -> bool:
        return self.code in ("UnauthorizedOperation", "AccessDenied")

    @property
    def is_outage(self) -> bool:
        return self.code in _OUTAGE

    @property
    def is_transient(self) -> bool:
        """Whether another attempt may succeed within seconds."""
        # It has the status 500 but lasts, while the services of a fenced node wait to start elsewhere.
        if self.code == "InsufficientInstanceCapacity":
            return False
        return self.is_outage or self.code in _THROTTLED or self.status >= 500


class NoProfile(ApiError):
    """The instance has no instance profile."""

    def __init__(self, action: str) -> None:
        super().__init__(action, "AccessDenied", "the instance has no instance profile")


@dataclass(kw_only=True)
class Client:
    """EC2's API.  Methods raise ApiError.

    endpoint    its URL; empty: the region's
    region      empty: the instance's
    timeout     seconds without a response after which an attempt has failed
    attempts    the most attempts for a call
    deadline    on the monotonic clock: no call is repeated later
    use_proxy   whether variables such as `https_proxy` apply
    """

    metadata: Metadata
    endpoint: str = ""
    region: str = ""
    timeout: float = 5
    attempts: int = 10
    deadline: float = math.inf
    use_proxy: bool = False

    def call(self, action: str, parameters: dict[str, str]) -> Element:
        """The response, without XML namespaces.  Transient failures are retried."""
        body = urlencode({"Action": action, "Version": VERSION, **parameters}, quote_via=quote).encode()
        pause = FIRST_PAUSE
        for _ in range(self.attempts - 1):
            try:
                return self._attempt(action, body)
            except ApiError as error:
                if not error.is_transient or time.monotonic() + pause >= self.deadline:
                    raise
            time.sleep(pause)
            pause *= 2
        return self._attempt(action, body)

    def describe(self, action: str, path: str, parameters: dict[str, str]) -> list[Element]:
        """The elements at `path` on all pages of a response."""
        items = []
        while True:
            page = self.call(action, parameters)
            items += page.findall(path)
            token = page.findtext("nextToken")
            if not token:
                return items
            parameters = parameters | {"NextToken": token}

    def _attempt(self, action: str, body: bytes) -> Element:
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        try:
            if not self._credentials:
                del self._credentials  # the instance may get a profile later
                raise NoProfile(action)
            headers = signed_headers(self._url, body, self._region, self._credentials, now)
        except (OSError, ValueError, KeyError) as error:
            raise ApiError(action, "", f"the metadata service gave no credentials: {error}") from error

        timeout = min(self.timeout, max(1, self.deadline - time.monotonic()))
        try:
            response = send("POST", self._url, headers, timeout, body, self.use_proxy)
        except OSError as error:
            raise ApiError(action, "", str(error)) from error
        return parse_response(action, response)

    @cached_property
    def _credentials(self) -> Credentials | None:
        return self.metadata.credentials()

    @cached_property
    def _region(self) -> str:
        return self.region or self.metadata.get("placement/region")

    @cached_property
    def _url(self) -> str:
        if self.endpoint:
            return self.endpoint.rstrip("/") + "/"
        domain = self.metadata.get("services/domain") or "amazonaws.com"
        return f"https://ec2.{self._region}.{domain}/"


def parse_response(action: str, response: Response) -> Element:
    """The XML of a success.  Raises ApiError for anything else, such as the page of a proxy."""
    try:
        root = ElementTree.fromstring(response.body)
    except ElementTree.ParseError:
        root = Element("unreadable")
    for element in root.iter():
        element.tag = element.tag.rpartition("}")[2]

    if response.status != 200:
        code = root.findtext(".//Code") or str(response.status)
        message = root.findtext(".//Message", "no message")[:300]  # some are encoded, and long
        raise ApiError(action, code, message, response.status)
    if not root.tag.endswith("Response"):
        raise ApiError(action, "", "the response is not EC2's")
    return root


def filters(values_by_name: dict[str, list[str]]) -> dict[str, str]:
    """Filters as the parameters of a call."""
    parameters = {}
    for number, (name, values) in enumerate(values_by_name.items(), 1):
        parameters[f"Filter.{number}.Name"] = name
        for position, value in enumerate(values, 1):
            parameters[f"Filter.{number}.Value.{position}"] = value
    return parameters


def tags_of(item: Element) -> dict[str, str]:
    return {tag.findtext("key", ""): tag.findtext("value", "") for tag in item.iterfind("tagSet/item")}
