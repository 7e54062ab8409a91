"""Errors of EC2 and boto3 as sentences with a next step, and where AWS credentials come from.

Codes: EC2 API reference, "Error codes for the Amazon EC2 API".
"""

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Literal

from ....core.errors import ClusterError, Preflight, Problem

if TYPE_CHECKING:
    from botocore.exceptions import _ClientErrorResponseTypeDef as ClientErrorResponseTypeDef

Kind = Literal[
    "throttled",
    "uncertain",
    "no capacity",
    "quota",
    "expired",
    "unknown caller",
    "forbidden",
    "not subscribed",
]
_REFUSED = "EC2 refused {operation} {quoted}"
# By kind of error: its codes, and what the user is told.
_KINDS: dict[Kind, tuple[str, str]] = {
    # For longer than boto3 repeats calls by itself.
    "throttled": (
        r"RequestLimitExceeded|Throttling(Exception)?|SlowDown|EC2ThrottledException",
        "EC2 throttles {operation} {quoted}: EC2's request rate limit is reached; run the same command again"
        " in a minute",
    ),
    # Such a call may or may not have taken effect: only the same call with the same client token shows which.
    "uncertain": (
        r"InternalError|InternalFailure|(Service)?Unavailable|RequestTimeout",
        "EC2 failed at {operation} with an error of its own {quoted}. Run the same command again: no step is"
        " repeated",
    ),
    # This zone lacks capacity or the instance type, or costs too much; another zone may succeed.
    "no capacity": (r"Insufficient\w+|Unsupported|SpotMaxPriceTooLow", _REFUSED),
    "quota": (
        r"(Vcpu|Instance|SpotInstanceCount)LimitExceeded|MaxSpotInstanceCountExceeded",
        "the account's quota does not allow this {quoted}. Terminate instances, choose a smaller type, or"
        " request an increase: Service Quotas, 'Amazon EC2'",
    ),
    "expired": (
        r"RequestExpired|ExpiredToken(Exception)?",
        "the AWS credentials from {source} have expired {quoted}. {renewal}",
    ),
    "unknown caller": (
        r"AuthFailure|InvalidClientTokenId|UnrecognizedClientException|SignatureDoesNotMatch",
        "EC2 does not accept the AWS credentials from {source} {quoted}. They belong to another account, are"
        " deactivated or mistyped, or the account has not enabled the region. {renewal}",
    ),
    "forbidden": (
        r"UnauthorizedOperation|AccessDenied(Exception)?",
        "the AWS credentials from {source} may not call {operation} {quoted}. Grant them the policy of"
        " 'fab ec2.policy'",
    ),
    "not subscribed": (
        r"OptInRequired|PendingVerification",
        "the AWS account cannot use this yet {quoted}. If the account is new, complete its registration and"
        " wait until AWS has verified it; for an image of the AWS Marketplace, subscribe to it first",
    ),
}


def kind_of(code: str) -> Kind | None:
    """The kind of an error, by EC2's code; None: any other."""
    return next((kind for kind, (codes, _) in _KINDS.items() if re.fullmatch(codes, code)), None)


@dataclass(frozen=True)
class Source:
    """A place that boto3 takes credentials from, and the next step when they have expired."""

    name: str
    renewal: str

    def __str__(self) -> str:
        return self.name


class ApiError(ClusterError):
    """EC2 refused a call, or did not respond to it.

    code  EC2's error code; empty when there was no response
    said  EC2's message
    kind  `uncertain`: the call may have taken effect all the same
    """

    def __init__(
        self, operation: str, code: str, said: str, *, kind: Kind | None = None, text: str = ""
    ) -> None:
        self.operation, self.code, self.said, self.kind = operation, code, said, kind or kind_of(code)
        super().__init__(text or f"EC2 refused {operation} ({code}: {said})")

    @property
    def beyond_free_plan(self) -> bool:
        """Whether the account's free plan lacks the instance type; EC2 has no code for that."""
        return "instance type is not eligible for Free Tier" in self.said

    @property
    def obstacle(self) -> str:
        """The obstacle in this zone, in words, if another zone may succeed."""
        return "the highest price is too low" if self.code == "SpotMaxPriceTooLow" else "no capacity"

    @property
    def unauthenticated(self) -> bool:
        """Whether EC2 does not know the caller, so that every other call would fail alike."""
        return self.kind in ("expired", "unknown caller")


def refused(operation: str, response: ClientErrorResponseTypeDef, source: Source) -> ApiError:
    """EC2's refusal of a call; `source` is where the credentials came from."""
    error = response.get("Error", {})
    code, said = str(error.get("Code", "")), str(error.get("Message", "")).strip()
    kind = kind_of(code)
    status = int(response.get("ResponseMetadata", {}).get("HTTPStatusCode", 0))
    if status >= 500 and kind not in ("throttled", "no capacity", "quota"):
        kind = "uncertain"
    text = _KINDS[kind][1] if kind else _REFUSED
    if code == "RequestExpired":
        text += ". Check this machine's clock too: it may be wrong"
    elif kind == "forbidden" and operation in ("CreateTags", "DeleteTags"):
        text += "; to import instances, also the policy of 'fab ec2.policy --imports'"
    elif kind == "unknown caller" and "region" in said:
        text = (
            "EC2 does not take calls for this region {quoted}: it does not exist, or the account has not"
            " enabled it. Choose another region"
        )
    text = text.format(operation=operation, quoted=f"({code}: {said})", source=source, renewal=source.renewal)
    return ApiError(operation, code, said, kind=kind, text=text)


def unanswered(operation: str, error: Exception) -> ApiError:
    """No response at all: the network, a proxy, a region that does not exist."""
    said = str(error) or type(error).__name__
    text = (
        f"EC2 did not respond to {operation} ({said}). Check the network, the region and AWS_ENDPOINT_URL, "
        "then run the same command again"
    )
    return ApiError(operation, "", said, kind="uncertain", text=text)


# Of a profile with `mfa_serial`, if the code was not or cannot be typed.
MFA = (
    "the AWS profile needs an MFA code: run this command in a terminal, or set AWS_PROFILE to a profile "
    "without mfa_serial"
)

# By the name of botocore's exception: what is wrong with the configuration, and the next step.
_SETUP = {
    "NoCredentialsError": (
        "no AWS credentials found: set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write "
        "aws_access_key_id and aws_secret_access_key to ~/.aws/credentials, under [default]"
    ),
    "PartialCredentialsError": (
        "the AWS credentials are incomplete ({said}): set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
    ),
    "ProfileNotFound": "AWS_PROFILE names a profile that ~/.aws/config does not have ({said}): "
    "its sections are the profiles",
    "NoRegionError": (
        "no AWS region is set: set AWS_DEFAULT_REGION, for example to eu-central-1, or 'region' in "
        "~/.aws/config"
    ),
    "RefreshWithMFAUnsupportedError": MFA,
    "InvalidRegionError": "invalid AWS region ({said}): expected a name such as eu-central-1",
}


def setup(error: Exception) -> Preflight:
    """The missing requirements of this machine, before any call can be made."""
    said, kind = str(error).rstrip(".") or type(error).__name__, type(error).__name__
    text = _SETUP.get(
        kind, "boto3 cannot use its configuration ({said}): check ~/.aws and the AWS_* variables"
    )
    if "SSO" in kind or "Token" in kind:
        text = "the AWS SSO session has expired ({said}): run 'aws sso login'"
    field = "region" if kind in ("NoRegionError", "InvalidRegionError") else ""
    return Preflight(Problem("", field, text.format(said=said)))


_FILE = "Put new ones there: aws_access_key_id and aws_secret_access_key"
_ROLE = "Renew the credentials that assume it (source_profile or credential_source in ~/.aws/config)"
_MACHINE = (
    "AWS renews them automatically, so check the role and whether {0} responds from here; then run the same "
    "command again"
)

# botocore's words for them (botocore.credentials, the METHODs).
_SOURCES: Final = {
    "env": (
        "the environment (AWS_ACCESS_KEY_ID)",
        "Set new ones: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary ones, AWS_SESSION_TOKEN; "
        "or unset them and choose a profile with AWS_PROFILE",
    ),
    "shared-credentials-file": ("~/.aws/credentials", _FILE),
    "config-file": ("~/.aws/config", _FILE),
    "assume-role": ("an assumed role", _ROLE),
    "assume-role-with-web-identity": (
        "a web identity's role",
        "Write a new token to the file that AWS_WEB_IDENTITY_TOKEN_FILE names",
    ),
    "sso": ("AWS SSO", "Log in again: aws sso login{profile}"),
    "custom-process": (
        "a credential process",
        "Check what 'credential_process' in ~/.aws/config runs: it must print new ones",
    ),
    "iam-role": ("this instance's role", _MACHINE.format("its metadata service (169.254.169.254)")),
    "container-role": (
        "this container's role",
        _MACHINE.format("AWS_CONTAINER_CREDENTIALS_FULL_URI or _RELATIVE_URI"),
    ),
    "login": ("aws login", "Log in again: aws login{profile}"),
}


def source(method: str, profile: str = "") -> Source:
    """The source that botocore calls by that method; `profile` is the one in use, if one was chosen."""
    name, renewal = _SOURCES.get(method, (method, f"Renew them where they come from ({method})"))
    return Source(name, renewal.format(profile=f" --profile {profile}" if profile else ""))
