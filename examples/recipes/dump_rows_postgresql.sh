#!/bin/sh
# Adds the rows of a table of old_shop to the same table in shop, which may be in use.
#
# Without the sed, the dump can set the table's sequence back, so that your application's next
# inserts fail. The grep advances the sequence before the first row, because a load can stop.
# The table's triggers fire for each row. The load stops at the first duplicate key, and the
# earlier rows stay. Without a unique key, a rerun duplicates rows.
# If the source is partitioned, add --load-via-partition-root and a --table for each
# partition, or the dump has no rows.

pg_dump --data-only --column-inserts --rows-per-insert=100 --table=orders old_shop >rows.sql &&
  sed -E "s/^(SELECT pg_catalog.setval\('([^']+)', (.*)\));/\1 FROM \2 WHERE (last_value, is_called) < (\3);/" \
    rows.sql >guarded.sql &&
  grep -a "^SELECT pg_catalog.setval('[^']" guarded.sql | cat - guarded.sql >dump.sql &&
  freno run --app import --store main1 --pause -- psql -q -v ON_ERROR_STOP=1 -f dump.sql shop
