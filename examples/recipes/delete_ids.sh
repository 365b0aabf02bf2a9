#!/bin/sh
# Deletes the orders whose ids are in ids.csv, in the PostgreSQL database of DATABASE_URL.
#
# The file has one id on each line, and may have quotes, CRLF, a byte order mark, and a header
# like order_id. The account needs CREATE on the schema. If you interrupt the job, resume it
# with the last two lines.

ids=$(LC_ALL=C awk '{ gsub(/^\357\273\277|"|\r$/, "") } NF && (NR > 1 || tolower($0) !~ /id$/)' ids.csv) &&
  printf %s "$ids" | sort -u | psql -v ON_ERROR_STOP=1 --single-transaction \
    -c "CREATE TABLE ids (id bigint PRIMARY KEY)" -c "COPY ids FROM STDIN" "$DATABASE_URL" &&
  freno change "DELETE FROM orders WHERE id IN (SELECT id FROM ids)" &&
  psql -c "DROP TABLE ids" "$DATABASE_URL"
