#!/bin/sh
# Moves old rows into the table orders_out, dumps that table to a file, and empties it.
#
# Create orders_out like orders, and grant SELECT, INSERT and TRUNCATE on it. The copies cause
# more WAL than a purge.
#
# After a failure, run the script again. The rows stay in orders_out until a dump has
# succeeded, so a crash can put rows into two files, but loses none. The file of a failed dump
# can be incomplete.
#
# Never run the script twice at the same time, and let nothing else write to orders_out:
# TRUNCATE would remove rows that arrived after the dump began. In a crontab, write:
#   flock -n /var/tmp/archive-orders.lock sh archive_postgresql.sh
#
# To read an archive, load it into another database that has a table orders_out:
#   pg_restore --data-only --dbname=scratch FILE

set -eC # -C refuses to overwrite an archive
export DATABASE_URL=postgresql://job@db1/shop
file="orders-$(date -u +%FT%H%M%SZ).dump"
freno change --delete-from orders --where "created < current_date - 90" --move-to orders_out
pg_dump --format=custom --table=orders_out "$DATABASE_URL" >"$file"
sync "$file" . # or upload the file here
psql "$DATABASE_URL" -c "TRUNCATE orders_out"
