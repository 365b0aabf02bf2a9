"""Loads CSV from standard input in chunks, and takes a turn for each chunk.

    python3 load_csv.py APP STORE COMMAND [ARGUMENT...] <rows.csv

COMMAND runs once for each chunk, which it reads from its standard input and commits. The input has no header line,
and is quoted as in RFC 4180. This script needs the client freno.py, which reads FRENO_URL and FRENO_TOKEN.
"""

import subprocess
import sys
from collections.abc import Iterable, Iterator

from freno import Permission

# A replica should apply one chunk within a fifth of the store's threshold.
CHUNK_BYTES = 256 * 1024


def split_into_chunks(lines: Iterable[bytes]) -> Iterator[bytes]:
    """Yields whole rows. A line break after an odd number of quotation marks belongs to a value, and ends no row."""
    chunk = bytearray()
    quotation_marks = 0
    for line in lines:
        chunk += line
        quotation_marks += line.count(b'"')
        if len(chunk) >= CHUNK_BYTES and quotation_marks % 2 == 0:
            yield bytes(chunk)
            chunk.clear()
    if quotation_marks % 2 == 1:
        raise ValueError('a quoted value does not end. Inside a quoted value, write each " twice')
    if chunk:
        yield bytes(chunk)


def load_chunks(permission: Permission, command: list[str]) -> None:
    loaded_lines = 0
    try:
        for chunk in split_into_chunks(sys.stdin.buffer):
            with permission.turn():
                exit_code = subprocess.run(command, input=chunk).returncode
                if exit_code != 0:
                    sys.exit(exit_code)
                loaded_lines += chunk.count(b"\n") + (0 if chunk.endswith(b"\n") else 1)
    except (OSError, ValueError) as error:
        sys.exit(f"error: {error}")
    finally:
        print(f"Loaded {loaded_lines} lines of the input.", file=sys.stderr)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    load_chunks(Permission(sys.argv[1], sys.argv[2]), sys.argv[3:])
