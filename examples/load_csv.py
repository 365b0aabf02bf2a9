"""Loads CSV from standard input in chunks, and takes a turn for each chunk.

    python3 load_csv.py [--header=NAME,...] APP STORE COMMAND [ARGUMENT...] <rows.csv

COMMAND runs once for each chunk, which it reads from its standard input and commits.
If an ARGUMENT has the COPY or LOAD DATA statement, rows end as that statement expects, and otherwise as in the input.
The input is quoted as in RFC 4180. With --header, its first row must begin with these names, and is not loaded.
This script needs the client freno.py, which reads FRENO_URL and FRENO_TOKEN.
"""

from __future__ import annotations

import codecs
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from freno import Permission

# A replica should apply one chunk within a fifth of the store's threshold.
CHUNK_BYTES = 256 * 1024

# COMMAND splits the rows into values, so this script accepts each common separator.
SEPARATOR = re.compile(rb"[,;|\t]")
QUOTED_VALUE = re.compile(rb'(?<![^,;|\t])"[^"]*(?:""[^"]*)*"(?![^,;|\t])')
QUOTING_ADVICE = 'Enclose the whole value in ", and write each " inside it twice'
CRLF_CLAUSE = re.compile(r"""TERMINATED\s+BY\s*['"]\\r\\n""", re.IGNORECASE)
LF_CLAUSE = re.compile(r"""TERMINATED\s+BY\s*['"]\\n""", re.IGNORECASE)
LINES_CLAUSE = re.compile(r"\bLINES\s+(STARTING|TERMINATED)\b", re.IGNORECASE)
LOAD_STATEMENT = re.compile(r"\bLOAD\s+DATA\b|\bFROM\s+P?STDIN\b", re.IGNORECASE)


class Part(NamedTuple):
    """A row or a chunk, and the number of the input's line on which it ends."""

    text: bytes
    last_line: int


def read_rows(lines: Iterable[bytes]) -> Iterator[Part]:
    """Yields rows with their line ends. A line break after an odd number of quotation marks belongs to a value."""
    row = bytearray()
    first_line = 1
    quotation_marks = 0
    for number, line in enumerate(lines, start=1):
        row += remove_byte_order_mark(line) if number == 1 else line
        quotation_marks += line.count(b'"')
        if quotation_marks % 2 == 0:
            check_row(bytes(row).rstrip(b"\r\n"), first_line)
            yield Part(bytes(row), number)
            row.clear()
            first_line = number + 1
    if row:
        raise ValueError(f"line {first_line}: a quoted value does not end. {QUOTING_ADVICE}")


def remove_byte_order_mark(line: bytes) -> bytes:
    if line.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        raise ValueError("the input is in UTF-16. Convert it with: iconv -f UTF-16 -t UTF-8")
    return line.removeprefix(codecs.BOM_UTF8)


def check_row(row: bytes, line: int) -> None:
    """PostgreSQL would read all rows between the unquoted values 5" disk and 3" disk as one value."""
    unquoted = QUOTED_VALUE.sub(b"", row) if b'"' in row else row
    if b"\r" in unquoted:
        raise ValueError(f"line {line}: a carriage return is outside of quotes. Save the file with LF or CRLF")
    if b'"' in unquoted:
        raise ValueError(f"line {line}: a quotation mark is in the middle of a value. {QUOTING_ADVICE}")


def skip_header(rows: Iterator[Part], header: str) -> None:
    """Compares the names, because a file without a header would otherwise lose its first row."""
    first_row = next(rows, Part(b"", 0)).text.rstrip(b"\r\n")
    names = split_names(header.encode())
    if split_names(first_row)[: len(names)] != names:
        raise ValueError(
            f"line 1 is not the header {header}, but {first_row[:200].decode(errors='replace')!r}."
            " Correct --header, or leave it out if the file has no header"
        )


def split_names(header: bytes) -> list[bytes]:
    return [name.strip(b'" ').lower() for name in SEPARATOR.split(header)]


def find_expected_line_end(command: list[str]) -> bytes | None:
    """With the wrong line end, LOAD DATA LOCAL would load only the first row of each chunk, and report no error."""
    arguments = " ".join(command)
    if CRLF_CLAUSE.search(arguments):
        return b"\r\n"
    has_default_line_end = LOAD_STATEMENT.search(arguments) and not LINES_CLAUSE.search(arguments)
    return b"\n" if has_default_line_end or LF_CLAUSE.search(arguments) else None


def join_into_chunks(rows: Iterable[Part], line_end: bytes | None) -> Iterator[Part]:
    """Leaves out empty lines, unless the rows have a single column, where such a line is an empty value."""
    chunk = bytearray()
    has_several_columns = False
    for row in rows:
        values = row.text.rstrip(b"\r\n")
        has_several_columns = has_several_columns or bool(SEPARATOR.search(QUOTED_VALUE.sub(b"", values)))
        if values or not has_several_columns:
            chunk += values + line_end if line_end else row.text
        if len(chunk) >= CHUNK_BYTES:
            yield Part(bytes(chunk), row.last_line)
            chunk.clear()
    if chunk:
        yield Part(bytes(chunk), row.last_line)


def load_chunks(permission: Permission, header: str, command: list[str]) -> None:
    loaded_lines = 0
    try:
        rows = read_rows(sys.stdin.buffer)
        if header:
            skip_header(rows, header)
        for chunk in join_into_chunks(rows, find_expected_line_end(command)):
            with permission.turn():
                exit_code = subprocess.run(command, input=chunk.text).returncode
                if exit_code != 0:
                    sys.exit(exit_code)
                loaded_lines = chunk.last_line
    except (OSError, ValueError) as error:
        sys.exit(f"error: {error}")
    finally:
        print(f"Loaded {loaded_lines} lines of the input.", file=sys.stderr)


def main(arguments: list[str]) -> None:
    has_header = bool(arguments) and arguments[0].startswith("--header=")
    header = arguments.pop(0).removeprefix("--header=") if has_header else ""
    if len(arguments) < 3 or arguments[0].startswith("-"):
        sys.exit(__doc__)
    app, store, *command = arguments
    load_chunks(Permission(app, store), header, command)


if __name__ == "__main__":
    main(sys.argv[1:])
