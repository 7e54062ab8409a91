"""The stages in which a cluster's certificate authorities are replaced while its servers run.

Servers in neighbouring stages accept each other, so they can restart one at a time.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Final

PUPPET: Final = "puppet"
TRUST: Final = "trust"
SIGN: Final = "sign"
RETIRE: Final = "retire"
# In their order.  Puppet comes first, since its master hands the new keys to whoever has a certificate.
ACTIONS: Final = {
    PUPPET: "replace the certificate authority of Puppet",
    TRUST: "let its servers trust the new certificate authorities",
    SIGN: "give its servers certificates of the new authorities",
    RETIRE: "let its servers refuse the former certificate authorities",
}


@dataclass(frozen=True, kw_only=True)
class Rotation:
    """A replacement that has begun.

    stages      those that remain; the first one is under way
    successors  the new authorities with their keys, by the names of the secrets that they replace
    """

    stages: tuple[str, ...]
    successors: Mapping[str, str]

    @property
    def stage(self) -> str:
        return self.stages[0]

    def advanced(self) -> Rotation:
        """The rotation after its present stage."""
        return replace(self, stages=self.stages[1:])

    def signer(self, secret: str, former: bytes) -> bytes:
        """The authority that signs certificates in this stage."""
        if secret in self.successors and self.stage in (SIGN, RETIRE):
            return self.successors[secret].encode()
        return former

    def trusted(self, secret: str, former: bytes) -> list[bytes]:
        """The authorities that servers accept in this stage."""
        if secret in self.successors and self.stage in (TRUST, SIGN):
            return [former, self.successors[secret].encode()]
        return [self.signer(secret, former)]
