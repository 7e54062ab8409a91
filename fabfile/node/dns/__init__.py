"""The DNS records of the cluster's domains."""

import sys

# The launcher hides Debian's libraries, which the providers need.
if sys.flags.no_site:
    sys.path.append("/usr/lib/python3/dist-packages")
