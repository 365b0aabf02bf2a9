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
from enum import Enum, auto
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
LOAD_DATA = re.compile(r"\bLOAD\s+DATA\b", re.IGNORECASE)
COPY_CSV = re.compile(r"\bFROM\s+P?STDIN\b.*\bCSV\b", re.IGNORECASE | re.DOTALL)
COPY_QUOTING_CLAUSE = re.compile(r"\b(QUOTE|ESCAPE)(\s+AS)?\s*E?'", re.IGNORECASE)
QUOTE_AS_ESCAPE_CLAUSE = re.compile(r"""ESCAPED\s+BY\s*'\\?"'""", re.IGNORECASE)


class Part(NamedTuple):
    """A row or a chunk, and the number of the input's line on which it ends."""

    text: bytes
    last_line: int


class InnerQuotes(Enum):
    """What to do with an unquoted value that has pairs of quotation marks, such as x;"y";z between commas."""

    KEEP = auto()  # LOAD DATA stores the value as it is.
    ENCLOSE = auto()  # COPY would drop the quotation marks.
    REFUSE = auto()  # The statement or its separator is unknown.


def find_stated_separator(command: list[str], first_line: bytes) -> bytes | None:
    """Ignores a shell variable, an escape sequence or a quote's backslash, unless the input has that text."""
    arguments = " ".join(command)
    if any(map(COPY_CSV.search, command)) and "DELIMITER" not in arguments.upper():
        return b","
    clause = SEPARATOR_CLAUSE.search(arguments)
    text = os.fsencode(clause[1].replace(r"\t", "\t")) if clause else b""
    is_literal = len(text) == 1 and text != b"\\"
    return re.escape(text) if is_literal or (text and text in first_line) else None


def find_inner_quotes(command: list[str]) -> InnerQuotes:
    arguments = " ".join(command)
    if LOAD_DATA.search(arguments):
        return InnerQuotes.REFUSE if QUOTE_AS_ESCAPE_CLAUSE.search(arguments) else InnerQuotes.KEEP
    has_default_quoting = any(map(COPY_CSV.search, command)) and not COPY_QUOTING_CLAUSE.search(arguments)
    return InnerQuotes.ENCLOSE if has_default_quoting else InnerQuotes.REFUSE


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


def enclose_inner_quotes(row: bytes, separator: bytes) -> bytes:
    """Leaves out what may be a wrongly quoted value: 5" disk, or "a" after a space or a byte order mark."""

    def enclose(field: re.Match[bytes]) -> bytes:
        start, value = field.groups()
        has_pairs = b'"' in value and value.count(b'"') % 2 == 0
        is_literal = has_pairs and not re.search(rb'^(?:\xef\xbb\xbf)?[\s=]*"|[\r\n]', value)
        return start + b'"' + value.replace(b'"', b'""') + b'"' if is_literal else field[0]

    return re.sub(rb'(?s)(^|%b)("[^"]*(?:""[^"]*)*"|(?:(?!%b).)*)' % (separator, separator), enclose, row)


def read_rows(lines: Iterable[bytes], separator: bytes, inner_quotes: InnerQuotes) -> Iterator[Part]:
    """Yields rows with their line ends. A line break after an odd number of quotation marks belongs to a value."""
    row = bytearray()
    first_line = 1
    quotation_marks = 0
    for number, line in enumerate(lines, start=1):
        row += line
        quotation_marks += line.count(b'"')
        if quotation_marks % 2 == 0:
            yield Part(prepare_row(bytes(row), first_line, separator, inner_quotes), number)
            row.clear()
            first_line = number + 1
    if row:
        raise ValueError(f"line {first_line}: a quoted value does not end. {QUOTING_ADVICE}")


def remove_byte_order_mark(line: bytes) -> bytes:
    if line.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        raise ValueError("the input is in UTF-16. Convert it with: iconv -f UTF-16 -t UTF-8")
    return line.removeprefix(codecs.BOM_UTF8)


def prepare_row(row: bytes, line: int, separator: bytes, inner_quotes: InnerQuotes) -> bytes:
    """Returns the row as the server needs it, or raises a ValueError if the server would misread it."""
    values = row.rstrip(b"\r\n")
    unquoted = remove_quoted_values(values, separator) if b'"' in values else values
    if b'"' in unquoted and inner_quotes != InnerQuotes.REFUSE:
        enclosed = enclose_inner_quotes(values, separator)
        check_unquoted_text(remove_quoted_values(enclosed, separator), line)
        return enclosed + row.removeprefix(values) if inner_quotes == InnerQuotes.ENCLOSE else row
    check_unquoted_text(unquoted, line)
    return row


def check_unquoted_text(unquoted: bytes, line: int) -> None:
    """PostgreSQL would read all rows between the unquoted values 5" disk and 3" disk as one value."""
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
    if len(names) > 1 and not re.search(separator, first_row):
        raise ValueError(
            f"line 1, {first_row[:200].decode(errors='replace')!r}, lacks the separator of the statement."
            " Name the file's separator in the command's COPY or LOAD DATA"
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
        inner_quotes = find_inner_quotes(command) if stated_separator else InnerQuotes.REFUSE
        lines = itertools.chain([first_line], sys.stdin.buffer) if first_line else iter([])
        rows = read_rows(lines, separator, inner_quotes)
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
