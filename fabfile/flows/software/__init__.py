"""What the user wants on the nodes: packages, system users, files and Puppet code."""

lazy from . import code as code
lazy from . import files as files
lazy from . import needs as needs
