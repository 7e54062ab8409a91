"""Where this checkout's folders are."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
DATA = ROOT / "data"
MODULE = DATA / "puppet/modules/sirikata_cluster/files"
