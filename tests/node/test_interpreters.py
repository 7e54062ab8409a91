"""The real cause of "No such file or directory" for a script that exists."""

from pathlib import Path

import pytest

from fabfile.node.service.interpreters import problem

CRLF = "serve has Windows line ends (CRLF). Convert them to LF"


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (b"#!/bin/sh\r\nexit 0\r\n", CRLF),
        (b"#!/usr/bin/env python3\r\n", CRLF),
        (b"#! /absent/ruby -w\n", "the interpreter of serve was not found: /absent/ruby"),
        (b"\xef\xbb\xbf#!/bin/sh\n", "serve starts with a byte-order mark. Save it as UTF-8 without BOM"),
        (b"#!/bin/sh\necho '\r\n'", ""),
        (b"\x7fELF\r\n", ""),
        (b"#!\n", ""),
    ],
)
def test_the_first_line_of_a_script_tells_why_it_cannot_run(
    tmp_path: Path, content: bytes, expected: str
) -> None:
    (tmp_path / "serve").write_bytes(content)
    assert problem(str(tmp_path / "serve")) == expected
