"""The stand-in as a build of Sirikata would be: bin/, lib/, share/ in a folder, which `fab sirikata.package`
packs."""

import re
import shutil
from pathlib import Path

BIN = Path(__file__).resolve().parent / "bin"
# Four objects: two in each half of a world, and one in each quarter.
SCENE = """\
objtype,pos_x,pos_y,pos_z,meshURI
mesh,-900,-100,0,
mesh,-100,100,0,
mesh,100,-100,0,
mesh,900,100,0,
"""
OBJECTS = 4


def lay_out(folder: Path, version: str = "", **faults: str) -> Path:
    """Copy the stand-in into a folder, as a build of Sirikata has it; returns the folder.

    Its programs tell another version where one is given.  `faults`: by program, as in `standin.FAULTS`.
    """
    for name in ("bin", "lib"):
        (folder / name).mkdir(parents=True)
    for file in BIN.iterdir():
        if file.is_file():
            shutil.copy(file, folder / "bin")
    common = folder / "bin" / "standin.py"
    if faults:
        common.write_text(re.sub("^FAULTS.*", f"FAULTS = {faults!r}", common.read_text(), flags=re.MULTILINE))
    if version:
        common.write_text(
            re.sub("^VERSION = ", f'VERSION = "{version} of the " ', common.read_text(), flags=re.MULTILINE)
        )
    (folder / "lib" / "README").write_text("The stand-in needs no libraries.\n")
    scenes = folder / "share" / "sirikata" / "scenes"
    scenes.mkdir(parents=True)
    (scenes / "sirikata.db").write_text(SCENE)
    return folder
