"""Machines: booted, adopted, imported, switched, released, terminated."""

lazy from . import adopt as adopt
lazy from . import boot as boot
lazy from . import firewall as firewall
lazy from . import imports as imports
lazy from . import power as power
lazy from . import terminate as terminate
