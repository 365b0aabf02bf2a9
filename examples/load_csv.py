"""Loads CSV from standard input in chunks, and takes a turn for each chunk.

    python3 load_csv.py [OPTION...] APP STORE COMMAND [ARGUMENT...] <rows.csv

    --header=NAME,...  The first row must begin with these names, and is not loaded.
                       The header does not choose the table's columns, so list them in the statement.
    --separator=X      The character between the values, in the input and for COMMAND (default: a comma).
    --any-dates        Also loads values such as 3/4/21, in which a server may confuse day, month and year.

COMMAND runs once for each chunk, which it reads from its standard input and commits.
The rows of a chunk end with a line feed, and are quoted as in RFC 4180.
This script needs the client freno.py, which reads FRENO_URL and FRENO_TOKEN.
"""

from __future__ import annotations

import csv
import getopt
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from freno import Permission

# A replica should apply one chunk within a fifth of the store's threshold.
CHUNK_CHARACTERS = 256 * 1024
# Ends the search for a closing quotation mark that is missing.
MAX_VALUE_CHARACTERS = 64 * 1024 * 1024

COMMON_SEPARATORS = re.compile(r"[,;|\t]")
# Quotation marks that were probably meant to enclose the value: after a space or Excel's =, or with backslashes.
MISPLACED_QUOTE = re.compile(r'^[\s=\ufeff]*"|\\"')
# MariaDB reads 3/4/21 as a day of the year 3, and PostgreSQL reads 04/03/2021 by its DateStyle.
AMBIGUOUS_DATE = re.compile(r" *\d\d?([-/.])\d\d?\1(\d\d|\d{4})(,?[ T]+\d\d?:\d\d.*)? *")
# With such a line end, LOAD DATA LOCAL takes a whole chunk for one row, and drops the other rows with only a warning.
CARRIAGE_RETURN_AS_LINE_END = re.compile(r"terminated\s+by\W*(\\r|0x0d|x'0d)", re.IGNORECASE)
SOURCED_FILE = re.compile(r"""(?:\bsource|\\\.)\s+([^\s;'"]+)""", re.IGNORECASE)
# PostgreSQL's COPY accepts each line end.
LOAD_STATEMENT = re.compile(r"\bload\s+data\b|\bfrom\s+p?stdin\b|\bpsql\b", re.IGNORECASE)
QUOTING_ADVICE = 'Enclose the whole value in ", and write each " inside it twice'


class Row(NamedTuple):
    values: list[str]
    text: str  # as in the input, with its line end
    first_line: int
    last_line: int

    def refuse(self, cause: str) -> ValueError:
        return ValueError(f"line {self.first_line}: {cause}")


def read_rows(lines: Iterable[str], separator: str) -> Iterator[Row]:
    consumed: list[str] = []

    def record_lines() -> Iterator[str]:
        for line in lines:
            if "\0" in line:
                raise ValueError("the input is not in UTF-8. Convert it, for example with iconv -f UTF-16 -t UTF-8")
            consumed.append(line)
            yield line

    reader = csv.reader(record_lines(), delimiter=separator, strict=True)
    first_line = 1
    try:
        for values in reader:
            yield Row(values or [""], "".join(consumed), first_line, reader.line_num)
            consumed.clear()
            first_line = reader.line_num + 1
    except csv.Error as error:
        raise ValueError(f"line {first_line}: {error}. {QUOTING_ADVICE}, or correct --separator") from error


def read_statements(command: list[str]) -> str:
    """Returns the command's arguments, and the text of each file that the mysql client is to read with source."""
    arguments = " ".join(command)
    paths = [Path(os.path.expanduser(name)) for name in SOURCED_FILE.findall(arguments)]
    return " ".join([arguments, *(path.read_text(errors="replace") for path in paths if path.is_file())])


def refuse_carriage_returns(rows: Iterable[Row]) -> Iterator[Row]:
    """A statement that this script cannot see may expect the input's line ends, which the chunks do not keep."""
    for row in rows:
        if row.text.endswith(("\r", "\r\n")):
            raise row.refuse(
                "the row ends with a carriage return, but COMMAND shows no statement, whose line end this script"
                " could check. Give the statement as an argument. Or convert the input with dos2unix, after you have"
                " made sure that no LOAD DATA has LINES TERMINATED BY '\\r\\n'"
            )
        yield row


def check_header(row: Row, header: str) -> None:
    """Compares the names, because a file without a header would otherwise lose its first row."""
    names = [name.strip('" ').lower() for name in COMMON_SEPARATORS.split(header)]
    if [value.strip().lower() for value in row.values[: len(names)]] != names:
        raise row.refuse(
            f"{row.text.strip()[:200]!r} is not the header {header}."
            " Correct --header or --separator, or leave out --header if the file has none"
        )


def format_row(row: Row, separator: str) -> str:
    """Keeps the input's quoting, by which servers tell an empty text from NULL, and adds what they would miss."""
    formatted = []
    position = 0
    for value in row.values:
        enclosed = '"' + value.replace('"', '""') + '"'
        was_enclosed = row.text.startswith('"', position)
        position += len(enclosed if was_enclosed else value) + 1
        if not was_enclosed and '"' in value:
            may_be_several = len(row.values) == 1 and COMMON_SEPARATORS.search(value)
            if may_be_several or MISPLACED_QUOTE.search(value):
                raise row.refuse(f"{value[:200]!r} is ambiguous. {QUOTING_ADVICE}, or correct --separator")
        # Without quotation marks, \. ends the input of PostgreSQL's COPY.
        formatted.append(enclosed if was_enclosed or '"' in value or value == "\\." else value)
    return separator.join(formatted) + "\n"


def check_dates(row: Row) -> None:
    for value in filter(AMBIGUOUS_DATE.fullmatch, row.values):
        raise row.refuse(
            f"the server may misread the date {value!r}. Write dates as 2021-04-03."
            " If this is no date, or if the statement says how to read it, add --any-dates"
        )


def select_data_rows(rows: Iterable[Row], header: str) -> Iterator[Row]:
    """Leaves out the header and empty rows. In a single column, an empty line after the first row is an empty value."""
    columns = 0
    for row in rows:
        if columns != 1 and not any(value.strip() for value in row.values):
            continue
        if columns and len(row.values) != columns:
            raise row.refuse(f"the row has {len(row.values)} values, but the first row has {columns}. {QUOTING_ADVICE}")
        if header and not columns:
            check_header(row, header)
        else:
            yield row
        columns = len(row.values)


def join_into_chunks(rows: Iterable[Row], separator: str, allows_any_dates: bool) -> Iterator[tuple[str, int]]:
    """Yields each chunk with the number of its last line in the input."""
    chunk: list[str] = []
    size = last_line = 0
    for row in rows:
        if not allows_any_dates:
            check_dates(row)
        chunk.append(format_row(row, separator))
        size, last_line = size + len(chunk[-1]), row.last_line
        if size >= CHUNK_CHARACTERS:
            yield "".join(chunk), last_line
            chunk, size = [], 0
    if chunk:
        yield "".join(chunk), last_line


def load_chunks(permission: Permission, chunks: Iterable[tuple[str, int]], command: list[str]) -> None:
    loaded_lines = 0
    try:
        for chunk, last_line in chunks:
            with permission.turn():
                exit_code = subprocess.run(command, input=chunk.encode(errors="surrogateescape")).returncode
                if exit_code != 0:
                    sys.exit(exit_code)
                loaded_lines = last_line
    except (OSError, ValueError) as error:
        sys.exit(f"error: {error}")
    finally:
        print(f"Loaded {loaded_lines} lines of the input.", file=sys.stderr)


def main() -> None:
    try:
        given, arguments = getopt.getopt(sys.argv[1:], "", ["header=", "separator=", "any-dates"])
    except getopt.GetoptError:
        sys.exit(__doc__)
    options = dict(given)
    separator = options.get("--separator", ",")
    if len(arguments) < 3 or len(separator) != 1:
        sys.exit(__doc__)
    app, store, *command = arguments
    statements = read_statements(command)
    if CARRIAGE_RETURN_AS_LINE_END.search(statements):
        sys.exit("error: rows are sent with a line feed. Write LINES TERMINATED BY '\\n', also for a file with CRLF")
    csv.field_size_limit(MAX_VALUE_CHARACTERS)
    # Bytes that are not UTF-8 pass unchanged: the server judges them by the statement's character set.
    with open(sys.stdin.fileno(), encoding="utf-8-sig", errors="surrogateescape", newline="") as lines:
        rows = read_rows(lines, separator)
        if not LOAD_STATEMENT.search(statements):
            rows = refuse_carriage_returns(rows)
        rows = select_data_rows(rows, options.get("--header", ""))
        load_chunks(Permission(app, store), join_into_chunks(rows, separator, "--any-dates" in options), command)


if __name__ == "__main__":
    main()
