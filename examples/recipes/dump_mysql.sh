#!/bin/sh
# Copies the tables of old_shop that shop does not have yet, on MySQL or MariaDB.
# It stops at the first table that exists, and leaves the rows of that table alone.
# The dump has small INSERT statements that commit one by one.
# A replica should apply each within a fifth of the threshold.
#
# A dump that was made without --skip-add-drop-table drops the target's tables of the same
# names. On MySQL with GTIDs, the rows would not replicate without
# --loose-set-gtid-purged=OFF. MariaDB's warning about that option is harmless.

mysqldump --single-transaction --skip-add-drop-table --skip-add-locks --no-autocommit=0 --net-buffer-length=64K \
  --loose-set-gtid-purged=OFF old_shop >dump.sql &&
  freno run --app import --store main1 --pause -- mysql shop <dump.sql
