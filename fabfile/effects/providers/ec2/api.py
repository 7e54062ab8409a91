"""The calls to AWS: the only use of boto3.

Credentials, region, retries and endpoints come from boto3's own chain (Boto3 documentation, "Credentials" and
"Configuration"), so profiles, SSO, roles and AWS_ENDPOINT_URL work as everywhere.
"""

import os
import random
import sys
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache, partial
from getpass import getpass
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

lazy import boto3
lazy import botocore.session
lazy from boto3 import Session
lazy from botocore.config import Config
lazy from botocore.exceptions import (
    BotoCoreError,
    ClientError,
    HTTPClientError,
    NoCredentialsError,
    UnknownRegionError,
)
lazy from botocore.exceptions import ConnectionError as NoConnection

from ....core.errors import Preflight, Problem
from ....core.spec.ec2 import zone_text
from ... import changes, notices
from ...waiting import wait_until
from . import errors
from .errors import ApiError, Source, source

if TYPE_CHECKING:
    from types_boto3_ec2 import EC2Client


class Api:
    """One account in one region."""

    def __init__(self, region: str = "", *, retried: bool = True) -> None:
        self._region, self._retried = region, retried
        self._known: dict[tuple[str, ...], Any] = {}
        self.without_prices = False  # whether the price list refused, or did not answer

    @property
    def ec2(self) -> EC2Client:
        """EC2's calls; boto3 repeats those that are throttled or fail inside EC2.

        These and those of other services, by `call`, raise ApiError, or Preflight when boto3 is not set up.
        """
        return cast("EC2Client", _Calls(self))

    @property
    def once(self) -> Api:
        """The same, but each call is made once.

        To boto3 an error that says that a zone has no room is one of the server's, which it would repeat for
        minutes.
        """
        return Api(self._region, retried=False)

    @property
    def region(self) -> str:
        """The region that calls go to.  Raises Preflight when none is set, or one that cannot be."""
        return str(self._client("ec2").meta.region_name)

    @property
    def endpoint(self) -> str:
        """The URL of EC2's API if it is not the region's own, such as a VPC endpoint's; else empty."""
        url = str(self._client("ec2").meta.endpoint_url)
        return "" if url.startswith(f"https://ec2.{self.region}.") else url

    @property
    def has_region(self) -> bool:
        """Whether boto3 finds the name of a region, be it one or not."""
        try:
            return bool(self._region or _session().region_name)
        except BotoCoreError:
            return False

    @property
    def region_source(self) -> str:
        """Where the region comes from, in words: `from AWS_DEFAULT_REGION`."""
        if self._region:
            return "as the cluster's specification says"
        if os.environ.get("AWS_DEFAULT_REGION"):
            return "from AWS_DEFAULT_REGION"
        return "from the AWS configuration"

    @property
    def credentials_source(self) -> Source:
        """Where the credentials came from.  Raises Preflight when there are none."""
        try:
            session = _session()
            found = session.get_credentials()
        except BotoCoreError as error:
            raise errors.setup(error) from None
        if found is None:
            raise errors.setup(NoCredentialsError())
        profile = session.profile_name
        return source(str(found.method), "" if profile == "default" else profile)

    def call(self, operation: str, *, service: str = "ec2", **parameters: Any) -> Any:
        """One call by its name in boto3, for example `describe_vpcs`."""
        looks = operation.startswith(("describe_", "get_", "decode_")) or bool(parameters.get("DryRun"))
        changes.guard(operation, looks=looks)
        method = getattr(self._client(service), operation)
        return self._guarded(operation, partial(method, **parameters))

    def find(
        self, operation: str, wanted: Mapping[str, str | Sequence[str]] = {}, **parameters: Any
    ) -> list[Any]:
        """All pages of one of EC2's listings; `wanted`: filters by name, empty ones are left out."""
        filters = [
            {"Name": name, "Values": [value] if isinstance(value, str) else list(value)}
            for name, value in wanted.items()
            if value
        ]

        def collect() -> list[Any]:
            pages = self._client("ec2").get_paginator(operation).paginate(Filters=filters, **parameters)
            return list(pages.result_key_iters()[0])

        return self._guarded(operation, collect)

    def cached[T](self, key: tuple[str, ...], ask: Callable[[], T]) -> T:
        """The result of `ask`, or the Preflight that it raised, cached for that key."""
        if key not in self._known:
            try:
                self._known[key] = ask()
            except Preflight as error:
                self._known[key] = error
        known: T | Preflight = self._known[key]
        if isinstance(known, Preflight):
            raise known
        return known

    def forget(self) -> None:
        """Drop what is cached, after a change of the account."""
        self._known.clear()

    def known_regions(self) -> list[str]:
        """The names of all regions that this boto3 knows; makes no call."""
        session = _session()
        partitions = session.get_available_partitions()
        return sorted({name for each in partitions for name in session.get_available_regions("ec2", each)})

    def _guarded[T](self, operation: str, ask: Callable[[], T]) -> T:
        name = "".join(word.capitalize() for word in operation.split("_"))
        try:
            return ask()
        except ClientError as error:
            raise errors.refused(name, error.response, self.credentials_source) from None
        except (NoConnection, HTTPClientError) as error:
            raise errors.unanswered(name, error) from None
        except BotoCoreError as error:
            raise errors.setup(error) from None
        except EOFError:
            raise Preflight(errors.MFA) from None

    def _client(self, service: str) -> Any:
        try:
            client = _client(service, self._region, self._retried)
        except (BotoCoreError, ValueError) as error:
            raise errors.setup(error) from None
        region = client.meta.region_name
        if zone := zone_text(region):
            text = f"{region!r} is not an AWS region ({self.region_source}){zone}"
            raise Preflight(Problem("", "region", text))
        return client


class _Calls:
    """EC2's calls as methods, through `Api.call`; to a type checker it is boto3's client."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def __getattr__(self, operation: str) -> Callable[..., Any]:
        return partial(self._api.call, operation)


@dataclass(frozen=True, kw_only=True)
class Timeouts:
    """Seconds.

    response  for a call that is throttled, or fails inside EC2, to succeed
    visible   for new instances to be shown: what was launched may be missing from a description for a while
              (EC2 API reference, "Eventual consistency")
    doubt     for instances to be shown that a refused call may have launched before
    settled   for instances to have stopped, started or terminated
    profile   for EC2 to accept an instance profile, which it does some seconds after its creation (IAM User
              Guide, "Changes that I make are not always immediately visible")
    shortest  between two polls, or two calls, at the beginning; `longest` later
    """

    response: float = 120.0
    visible: float = 120.0
    doubt: float = 20.0
    settled: float = 600.0
    profile: float = 20.0
    shortest: float = 0.2
    longest: float = 1.0


def repeat[T](
    call: Callable[[], T], timeouts: Timeouts, warn: Callable[[str], None], also: Collection[str] = ()
) -> T:
    """Make a call again while EC2 throttles it, fails or does not respond; it must be idempotent.

    `also`: further error codes after which to repeat it.  `warn` takes each reason, once.  Raises ApiError.
    """
    warned: set[str] = set()
    deadline, longest = time.monotonic() + timeouts.response, timeouts.shortest * 2
    while True:
        try:
            return call()
        except ApiError as error:
            passing = error.kind in ("throttled", "uncertain") or error.code in also
            if not passing or time.monotonic() >= deadline:
                raise
            what = f"failed ({error.code})" if error.code else "got no response"
            what = "was throttled" if error.kind == "throttled" else what
            line = f"EC2: {error.operation} {what}: retrying for up to {timeouts.response:.0f} s"
            if line not in warned:
                warned.add(line)
                warn(line)
        # Up to 10 s, at random: throttled callers that all come back at once are throttled again.
        time.sleep(random.uniform(0, longest))
        longest = min(longest * 2, 10 * timeouts.longest)


def poll[T](condition: Callable[[], T | None], timeouts: Timeouts, seconds: float) -> T | None:
    """Evaluate the condition, ever less often, until its value is true; None when `seconds` have passed."""
    return wait_until(condition, timeout=seconds, poll=timeouts.shortest, longest=timeouts.longest)


def is_configured() -> bool:
    """Whether the environment or ~/.aws gives access to AWS (Boto3, "Credentials").  Makes no call.

    An instance's role is found only by a call, so it counts only if one of the variables is set.
    """
    variables = (
        "AWS_ACCESS_KEY_ID",
        "AWS_PROFILE",
        "AWS_ROLE_ARN",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
        "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        "AWS_SHARED_CREDENTIALS_FILE",
        "AWS_ENDPOINT_URL",
        "AWS_CONFIG_FILE",
    )
    folder = Path("~/.aws").expanduser()
    return any(os.environ.get(name) for name in variables) or any(
        (folder / name).is_file() for name in ("config", "credentials")
    )


def usual_region() -> str:
    """The region of the environment or of ~/.aws; empty if none is set, or one that cannot be."""
    try:
        return Api().region
    except Preflight:
        return ""


def partition(region: str = "") -> str:
    """The partition of that region or of the usual one, as names of resources begin: `aws`, `aws-cn`."""
    try:
        return _session().get_partition_for_region(region or usual_region())
    except UnknownRegionError, ValueError:
        return "aws"


def region_option(region: str) -> str:
    """The option that a command needs to use that region; empty if it is the default."""
    return f" --region={region}" if region not in ("", usual_region()) else ""


def forget_sessions() -> None:
    """Read the environment and the configuration anew at the next call."""
    _session.cache_clear()
    _client.cache_clear()


@lru_cache(maxsize=1)
def _session() -> Session:
    session = botocore.session.get_session()
    with suppress(AttributeError, ValueError):  # botocore may change: then it prompts in its own way
        credentials = session.get_component("credential_provider")
        credentials.get_provider("assume-role")._prompter = _mfa_code
    return boto3.Session(botocore_session=session)


def _mfa_code(prompt: str) -> str:
    """The code that the user types or that stands on standard input.  Raises EOFError if there is none.

    getpass(3) would print a warning, and the prompt, if there is no terminal.
    """
    try:
        os.close(os.open("/dev/tty", os.O_RDWR))
    except OSError:
        if line := sys.stdin.readline():
            return line.strip()
        raise EOFError from None
    return getpass(prompt)


# Seconds of repeated calls without a word, and between two words about them.
SILENCE = 5.0


def _on_attempt(
    request_dict: dict[str, Any],
    operation: Any,
    response: tuple[Any, dict[str, Any]] | None = None,
    caught_exception: Exception | None = None,
    **_: Any,
) -> None:
    """After each attempt of a call: says that it is repeated, if that takes long.

    botocore calls it, and takes None for "no opinion" on whether to repeat.
    """
    code = str(response[1].get("Error", {}).get("Code", "")) if response else ""
    if not (code or caught_exception):
        return
    known, now, kind = request_dict["context"], time.monotonic(), errors.kind_of(code)
    since = known.setdefault("sirikata-cluster-silent-since", now)
    if now - since >= SILENCE and (caught_exception or kind in ("throttled", "uncertain")):
        known["sirikata-cluster-silent-since"] = now
        what = "throttles" if kind == "throttled" else "did not complete"
        why = code or type(caught_exception).__name__
        notices.tell(f"EC2 {what} {operation.name} ({why}): retrying")


@lru_cache(maxsize=16)
def _client(service: str, region: str, retried: bool) -> Any:
    # What the user set in the environment or in ~/.aws/config takes precedence over what is best here.
    chosen = "AWS_MAX_ATTEMPTS" in os.environ or "AWS_RETRY_MODE" in os.environ
    retries: dict[str, Any] = {"mode": "standard", "total_max_attempts": 8 if retried else 1}
    ours: dict[str, Any] = {} if chosen and retried else {"retries": retries}
    connect, read = (2, 5) if service == "pricing" else (10, 60)  # prices are not worth a wait
    config = Config(connect_timeout=connect, read_timeout=read, user_agent_extra="sirikata-cluster", **ours)
    client: Callable[..., Any] = _session().client  # which is overloaded by the service's name
    made = client(service, region_name=region or None, config=config)
    made.meta.events.register("needs-retry", _on_attempt)
    return made
