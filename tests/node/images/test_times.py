"""The times of the files from which an image is built."""

import os
from pathlib import Path

from fabfile.node.images import times


def test_a_file_keeps_its_time_for_as_long_as_it_keeps_its_content(tmp_path: Path) -> None:
    seen = []
    for now, content in enumerate("aaba", start=1):
        file = tmp_path / f"context{now}/lock"  # each build has a folder of its own
        file.parent.mkdir()
        (file.parent / "link").symlink_to("nowhere")
        file.write_text(content)
        os.utime(file, (now, now))
        times.keep(str(file.parent), str(tmp_path / "record"))
        seen.append(file.stat().st_mtime)
    assert seen == [1, 1, 3, 4]
