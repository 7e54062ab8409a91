"""The only access to the running cluster: a live member, the CIB, quorum, standby, capabilities."""

lazy from . import maintenance as maintenance
lazy from . import standby as standby
