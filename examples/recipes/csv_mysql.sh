#!/bin/sh
# Loads a CSV file into MySQL or MariaDB. Each turn loads 256 kB.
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
# MySQL needs local_infile=ON.
# The last SET rolls back a chunk with a skipped row or an altered value, even a rounded one.
# For empty numbers, replace ($columns) with a list like (id, @p) SET price = NULLIF(@p, '').

columns=id,note
python3 load_csv.py --header="$columns" import main1 mysql --local-infile --show-warnings shop -e \
  "SET autocommit = OFF;
   LOAD DATA LOCAL INFILE '/dev/stdin' INTO TABLE orders CHARACTER SET utf8mb4
   FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '\"' ESCAPED BY '' LINES TERMINATED BY '\n' ($columns);
   SET autocommit = IF(@@warning_count = 0, 'ON', 'rolled back because of the warnings')" <orders.csv
