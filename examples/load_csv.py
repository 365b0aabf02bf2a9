"""Loads CSV from standard input in chunks, and takes a turn for each chunk.

    python3 load_csv.py [--header=NAME,...] APP STORE COMMAND [ARGUMENT...] <rows.csv

COMMAND runs once for each chunk, which it reads from its standard input and commits.
If an ARGUMENT has the COPY or LOAD DATA statement, this script takes the separator and the line end from there,
and otherwise from the input.
The input is quoted as in RFC 4180. With --header, its first row must begin with these names, and is not loaded.
The header does not choose the table's columns, so list them in the statement.
This script needs the client freno.py, which reads FRENO_URL and FRENO_TOKEN.
"""

from __future__ import annotations

import codecs
import itertools
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from freno import Permission

# A replica should apply one chunk within a fifth of the store's threshold.
CHUNK_BYTES = 256 * 1024

# A separator is a regular expression in this script.
COMMON_SEPARATOR = rb"[,;|\t]"
RARE_IN_TEXT = re.compile(rb"[~^\x00-\x08\x0e-\x1f]")
PUNCTUATION = re.compile(rb"[\x80-\xff]+|[^\w\s]")
SEPARATOR_CLAUSE = re.compile(
    r"""\b(?:DELIMITER(?:\s+AS)?|(?:FIELDS|COLUMNS)\s+TERMINATED\s+BY)\s*E?['"]([^'"]+)['"]""", re.IGNORECASE
)
QUOTING_ADVICE = 'Enclose the whole value in ", and write each " inside it twice'
CRLF_CLAUSE = re.compile(r"""TERMINATED\s+BY\s*['"]\\r\\n""", re.IGNORECASE)
LF_CLAUSE = re.compile(r"""TERMINATED\s+BY\s*['"]\\n""", re.IGNORECASE)
LINES_CLAUSE = re.compile(r"\bLINES\s+(STARTING|TERMINATED)\b", re.IGNORECASE)
LOAD_STATEMENT = re.compile(r"\bLOAD\s+DATA\b|\bFROM\s+P?STDIN\b", re.IGNORECASE)


class Part(NamedTuple):
    """A row or a chunk, and the number of the input's line on which it ends."""

    text: bytes
    last_line: int


def find_stated_separator(command: list[str], first_line: bytes) -> bytes | None:
    """Ignores a separator that the input lacks, such as a shell variable or an escape sequence."""
    clause = SEPARATOR_CLAUSE.search(" ".join(command))
    text = os.fsencode(clause[1].replace(r"\t", "\t")) if clause else b""
    return re.escape(text) if text and text in first_line else None


def guess_separator(first_line: bytes) -> bytes:
    """Accepts the line's ordinary punctuation, such as a colon, only if the line has no common separator."""
    unquoted = mask_quoted_text(first_line)
    candidates = RARE_IN_TEXT if re.search(COMMON_SEPARATOR, unquoted) else PUNCTUATION
    return b"|".join([COMMON_SEPARATOR, *(re.escape(text) for text in sorted(set(candidates.findall(unquoted))))])


def mask_quoted_text(row: bytes) -> bytes:
    return b"x".join(row.split(b'"')[::2])


def remove_quoted_values(row: bytes, separator: bytes) -> bytes:
    """Also removes the separator before each quoted value."""
    return re.sub(rb'(?:^|%b)"[^"]*(?:""[^"]*)*"(?=%b|\Z)' % (separator, separator), b"", row)


def read_rows(lines: Iterable[bytes], separator: bytes) -> Iterator[Part]:
    """Yields rows with their line ends. A line break after an odd number of quotation marks belongs to a value."""
    row = bytearray()
    first_line = 1
    quotation_marks = 0
    for number, line in enumerate(lines, start=1):
        row += line
        quotation_marks += line.count(b'"')
        if quotation_marks % 2 == 0:
            check_row(bytes(row).rstrip(b"\r\n"), first_line, separator)
            yield Part(bytes(row), number)
            row.clear()
            first_line = number + 1
    if row:
        raise ValueError(f"line {first_line}: a quoted value does not end. {QUOTING_ADVICE}")


def remove_byte_order_mark(line: bytes) -> bytes:
    if line.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        raise ValueError("the input is in UTF-16. Convert it with: iconv -f UTF-16 -t UTF-8")
    return line.removeprefix(codecs.BOM_UTF8)


def check_row(row: bytes, line: int, separator: bytes) -> None:
    """PostgreSQL would read all rows between the unquoted values 5" disk and 3" disk as one value."""
    unquoted = remove_quoted_values(row, separator) if b'"' in row else row
    if b"\r" in unquoted:
        raise ValueError(f"line {line}: a carriage return is outside of quotes. Save the file with LF or CRLF")
    if b'"' in unquoted:
        raise ValueError(
            f"line {line}: a quotation mark is in the middle of a value. {QUOTING_ADVICE}."
            " If the value is quoted like that, name the file's separator in the command's COPY or LOAD DATA"
        )


def skip_header(rows: Iterator[Part], header: str, separator: bytes) -> None:
    """Compares the names, because a file without a header would otherwise lose its first row."""
    first_row = next(rows, Part(b"", 0)).text.rstrip(b"\r\n")
    names = split_names(header.encode(), separator)
    if split_names(first_row, separator)[: len(names)] != names:
        raise ValueError(
            f"line 1 is not the header {header}, but {first_row[:200].decode(errors='replace')!r}."
            " Correct --header, or leave it out if the file has no header"
        )


def split_names(header: bytes, separator: bytes) -> list[bytes]:
    return [name.strip(b'" ').lower() for name in re.split(separator + b"|" + COMMON_SEPARATOR, header)]


def find_expected_line_end(command: list[str]) -> bytes | None:
    """With the wrong line end, LOAD DATA LOCAL would load only the first row of each chunk, and report no error."""
    arguments = " ".join(command)
    if CRLF_CLAUSE.search(arguments):
        return b"\r\n"
    has_default_line_end = LOAD_STATEMENT.search(arguments) and not LINES_CLAUSE.search(arguments)
    return b"\n" if has_default_line_end or LF_CLAUSE.search(arguments) else None


def join_into_chunks(rows: Iterable[Part], line_end: bytes | None, separator: bytes) -> Iterator[Part]:
    """Leaves out empty lines, unless the rows have a single column, where such a line is an empty value."""
    chunk = bytearray()
    has_several_columns = False
    for row in rows:
        values = row.text.rstrip(b"\r\n")
        has_several_columns = has_several_columns or bool(re.search(separator, mask_quoted_text(values)))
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
        first_line = remove_byte_order_mark(sys.stdin.buffer.readline())
        stated_separator = find_stated_separator(command, first_line)
        separator = stated_separator or guess_separator(first_line)
        rows = read_rows(itertools.chain([first_line], sys.stdin.buffer) if first_line else [], separator)
        if header:
            skip_header(rows, header, separator)
        # A guessed separator is no proof of several columns: it may be the @ in a list of mail addresses.
        for chunk in join_into_chunks(rows, find_expected_line_end(command), stated_separator or COMMON_SEPARATOR):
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
