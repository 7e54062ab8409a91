"""The data folders of services, each on the disk of one node."""

lazy from . import restore as restore
