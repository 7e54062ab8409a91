"""What the user wants on the nodes: packages, system users, files and Puppet code."""

from typing import TYPE_CHECKING

from ...core.lazy import loader

if TYPE_CHECKING:
    from . import code as code
    from . import files as files
    from . import needs as needs


__getattr__ = loader(__name__)
