#!/bin/sh
# Copies the tables of old_shop that shop does not have yet, on PostgreSQL.
# It stops at the first table that exists, and leaves the rows of that table alone.
# The dump has small INSERT statements that commit one by one.
# A replica should apply each within a fifth of the threshold.
#
# After a load that stopped, drop the tables that it has created: they lack rows and keys, and
# their sequences are not advanced.
#
# The dump builds its indexes at the end, without pacing. For a large table, create the table
# and its indexes first, and use dump_rows_postgresql.sh.

pg_dump --rows-per-insert=100 old_shop >dump.sql &&
  freno run --app import --store main1 --pause -- psql -q -v ON_ERROR_STOP=1 -f dump.sql shop
