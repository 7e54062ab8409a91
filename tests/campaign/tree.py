"""The model of a folder: random operations on files, and what the acknowledged ones must have left."""

import hashlib
import itertools
import posixpath
import random
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

# Prints Entry.describe() for each path below a folder, as JSON.
LISTING = """
import hashlib, json, os, stat, sys
def visit(path):
    mode = os.lstat(path).st_mode
    if stat.S_ISDIR(mode):
        kind, content = "folder", b""
        for name in os.listdir(path):
            record(f"{path}/{name}")
    elif stat.S_ISLNK(mode):
        kind, content = "link", os.readlink(path).encode()
    else:
        kind, content = "file", open(path, "rb").read()
    return f"{kind} {stat.S_IMODE(mode):o} {len(content)} {hashlib.sha256(content).hexdigest()[:12]}"
def record(path):
    try:
        listing[path] = visit(path)
    except OSError as error:
        listing[path] = f"error: {error.strerror}"
listing = {}
os.chdir(sys.argv[1])
for top in sys.argv[2:]:
    record(top)
print(json.dumps(listing))
"""
# With more entries, files are rather deleted.
_CROWDED = 40


@dataclass(frozen=True)
class Entry:
    """`kind`: file, link, folder, or unknown after an operation without an answer."""

    kind: str
    mode: int = 0
    content: bytes = b""

    def describe(self) -> str:
        return (
            f"{self.kind} {self.mode:o} {len(self.content)} {hashlib.sha256(self.content).hexdigest()[:12]}"
        )


UNKNOWN = Entry("unknown")
FOLDER = Entry("folder", 0o755)


@dataclass(frozen=True)
class Operation:
    """A request for workshop/app.py, and the entries after it, by path.  None: it is gone."""

    request: list[object]
    effects: Mapping[str, Entry | None]


@dataclass
class Tree:
    top: str
    generator: random.Random
    entries: dict[str, Entry] = field(default_factory=dict)
    _numbers: "itertools.count[int]" = field(default_factory=itertools.count)

    def choose(self) -> Operation:
        files = self._paths("file")
        folders = self._paths("folder")
        leaves = files + self._paths("link")
        new = f"{self.generator.choice([self.top, self.top, *folders])}/{next(self._numbers)}"
        seed = self.generator.getrandbits(32)
        size = self.generator.choice([0, 10, 3_000, 20_000, 200_000])
        content = random.Random(seed).randbytes(size)
        fresh = Entry("file", 0o644, content)
        if len(leaves) > _CROWDED:
            path = self.generator.choice(leaves)
            return Operation(["unlink", path], {path: None})

        choices = [Operation(["write", new, "wb", seed, size], {new: fresh})] * 3
        choices.append(Operation(["symlink", "there", new], {new: Entry("link", 0o777, b"there")}))
        if len(folders) < 5:
            choices.append(Operation(["mkdir", new], {new: FOLDER}))
        if folders:
            choices.append(self._change_folder(self.generator.choice(folders)))
        if files:
            path = self.generator.choice(files)
            old = self.entries[path]
            mode = self.generator.choice([0o600, 0o640, 0o755])
            half = len(old.content) // 2
            contents = {"wb": content, "ab": old.content + content, "r+b": content + old.content[size:]}
            for how, result in contents.items():
                choices.append(
                    Operation(["write", path, how, seed, size], {path: replace(old, content=result)})
                )
            choices += [
                Operation(["replace", path, new, seed, size], {path: fresh, new: None}),
                Operation(["truncate", path, half], {path: replace(old, content=old.content[:half])}),
                Operation(["chmod", path, mode], {path: replace(old, mode=mode)}),
                Operation(["rename", path, new], {path: None, new: old}),
                Operation(["unlink", path], {path: None}),
            ]
        return self.generator.choice(choices)

    def _change_folder(self, folder: str) -> Operation:
        inside = [path for path in self.entries if f"{path}/".startswith(f"{folder}/")]
        if inside == [folder]:
            return Operation(["rmdir", folder], {folder: None})
        new = f"{self.top}/{next(self._numbers)}"
        moved = {new + path.removeprefix(folder): self.entries[path] for path in inside}
        return Operation(["rename", folder, new], dict.fromkeys(inside) | moved)

    def _paths(self, kind: str) -> list[str]:
        return [path for path, entry in self.entries.items() if entry.kind == kind]

    def acknowledge(self, operation: Operation) -> None:
        for path, entry in operation.effects.items():
            if entry is None:
                self.entries.pop(path, None)
            else:
                self.entries[path] = entry

    def doubt(self, operation: Operation) -> None:
        """It may or may not have happened, so its paths are not used again."""
        self.entries |= dict.fromkeys(operation.effects, UNKNOWN)

    def differences(self, listing: Mapping[str, str]) -> list[str]:
        """A sentence for each path at which the output of LISTING is not as acknowledged."""
        sentences = []
        listed = [path for path in listing if posixpath.dirname(path).split("/")[0] == self.top]
        for path in sorted({*self.entries, *listed}):
            entry = self.entries.get(path)
            wanted = entry.describe() if entry else "nothing"
            present = listing.get(path, "nothing")
            if present.startswith("error") or (entry != UNKNOWN and present != wanted):
                sentences.append(f"{path} is '{present}' instead of '{wanted}'")
        return sentences
