#!/bin/sh
# Loads a CSV file into PostgreSQL. Each turn loads 256 kB.
# Copy examples/load_csv.py and the Python client freno.py into this directory.
#
# The file needs UTF-8 and RFC 4180 quoting. An unquoted value may contain pairs of quotation
# marks, as in `the "best" one`; the script stops at a single one.
#
# Set `columns` to all columns of the file, in the file's order. --header compares them with
# the first line, and skips that line; leave it out if the file has no header.
# If the header has other names than the table, give those to --header.
# Keep the list of columns in the SQL: without it, the server fills the table's columns by
# position.
# Keep the SQL in the command: the script takes the separator and the line end from there.
#
# After an error, the earlier chunks stay, and the script prints their line count. Without a
# unique key, a rerun duplicates rows.
#
# PostgreSQL reads a date such as 03/04/2021 by its DateStyle, usually with the month first.
# COPY does not advance a sequence past the file's ids.

columns=id,note
python3 load_csv.py --header="$columns" import main1 psql -q shop -c \
  "COPY orders ($columns) FROM STDIN (FORMAT csv, DELIMITER ',', ENCODING 'UTF8')" <orders.csv
