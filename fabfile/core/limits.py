"""Limits on texts: their encoding, and the length of files, arguments, variables and paths."""

# The bytes of one argument or variable (execve(2), MAX_ARG_STRLEN: 128 KiB with the NUL at its end), less the
# longest name that stands before a value: `OCF_RESKEY_start_timeout=`.
STRING = 131_000
# The bytes of a path, and of a name in it (limits.h: PATH_MAX, with the NUL; NAME_MAX).
PATH, NAME = 4095, 255
# The bytes of a text file that a user names, which is read into memory.
FILE = 4 << 20
# The bytes of a password or a key.
SECRET = 65536


def is_utf8(text: str) -> bool:
    """Whether a text can be written in UTF-8; other bytes that a user typed are surrogates (PEP 383)."""
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True


def is_line(text: str) -> bool:
    """Whether a text is one line of UTF-8, without control characters, valid for a file or an argument."""
    return is_utf8(text) and not any(letter < " " or letter == "\x7f" for letter in text)


def secret_problem(value: str) -> str:
    """Why a text cannot be the value of a secret, as a predicate; empty if it can."""
    if "\0" in value or not is_utf8(value):
        return "must be UTF-8 text without NUL. Encode it with base64"
    if len(value.encode()) > SECRET:
        return f"must have at most {SECRET} bytes, but has {len(value.encode())}"
    return ""


def is_path(text: str) -> bool:
    """Whether Linux accepts a text as a path."""
    return (
        is_line(text)
        and len(text.encode()) <= PATH
        and not any(len(name.encode()) > NAME for name in text.split("/"))
    )
