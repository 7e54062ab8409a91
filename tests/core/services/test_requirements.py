"""What a node says about the program of a service, before anything changes."""

import subprocess
from pathlib import Path

import pytest

from fabfile.core.services import requirements
from tests.builders import service

BOM = b"\xef\xbb\xbf"


@pytest.mark.parametrize(
    ("first_line", "log", "cause"),
    [
        (BOM + b"#!/bin/sh\n", "", "a byte-order mark"),
        (b"#!/bin/sh\r\n", "", "Windows line ends"),
        (b"#!/usr/bin/env python3\r\n", "", "Windows line ends"),
        (b"#!/bin/sh\n", "", ""),
        (b"#!/usr/bin/perl -w\r\n", "", ""),
        (BOM + b"#!/bin/sh\n", "/tmp/web.log", ""),
    ],
)
def test_a_first_line_that_keeps_a_script_from_starting_is_named(
    tmp_path: Path, first_line: bytes, log: str, cause: str
) -> None:
    program = tmp_path / "serve"
    program.write_bytes(first_line + b"exit 0\n")
    program.chmod(0o755)
    needs = requirements.needs(service(command=str(program), log=log), {})
    script = requirements.lacking(needs).script
    output = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True).stdout
    causes = [requirements.lack(need)[:17] for need in output.splitlines()]
    assert causes == ([cause] if cause else [])
