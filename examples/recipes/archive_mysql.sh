#!/bin/sh
# Moves old rows into the table orders_out, dumps that table to a file, and empties it.
#
# Create orders_out like orders, and grant SELECT, INSERT and DROP (for TRUNCATE) on it.
# The copies cause more binary log than a purge.
#
# After a failure, run the script again. The rows stay in orders_out until a dump has
# succeeded, so a crash can put rows into two files, but loses none. The file of a failed dump
# can be incomplete.
#
# Never run the script twice at the same time, and let nothing else write to orders_out:
# TRUNCATE would remove rows that arrived after the dump began. In a crontab, write:
#   flock -n /var/tmp/archive-orders.lock sh archive_mysql.sh
#
# To read an archive, load it into another database that has a table orders_out:
#   mysql scratch <FILE
#
# MariaDB's warning about --loose-set-gtid-purged is harmless.

set -eC # -C refuses to overwrite an archive
export DATABASE_URL=mysql://job@db1/shop
file="orders-$(date -u +%FT%H%M%SZ).sql"
freno change --delete-from orders --where "created < current_date - interval 90 day" --move-to orders_out
mysqldump -h db1 -u job --single-transaction --no-tablespaces --no-create-info --loose-set-gtid-purged=OFF \
  shop orders_out >"$file"
sync "$file" . # or upload the file here
mysql -h db1 -u job shop -e "TRUNCATE orders_out"
