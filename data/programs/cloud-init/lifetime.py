#!/usr/bin/python3 -I
"""Powers this machine off, which ends it, once the time in its tag has come.  Started each minute.

lifetime [URL]      URL: the instance metadata service
"""

import subprocess
import sys
import time
import urllib.request

# The instance metadata service, version 2 (EC2 User Guide, "Use the Instance Metadata Service").
METADATA = sys.argv[1] if sys.argv[1:] else "http://169.254.169.254"
TOKEN = "X-aws-ec2-metadata-token"


def get(path: str, header: str, value: str, method: str = "GET") -> str:
    request = urllib.request.Request(f"{METADATA}/latest/{path}", method=method, headers={header: value})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=5) as reply:
        return str(reply.read(), "utf-8")


token = get("api/token", f"{TOKEN}-ttl-seconds", "60", "PUT")
end = get("meta-data/tags/instance/sirikata-cluster:ends", TOKEN, token)
# A time as text, 2026-01-31T18:00Z.  With anything else, as `never`, this machine stays.
if end[:2] == "20" and time.strftime("%Y-%m-%dT%H:%MZ", time.gmtime()) >= end:
    print(f"the time of this machine's cluster is over, since {end}", flush=True)
    subprocess.run(["systemctl", "poweroff"], check=True)
