#!/bin/sh
# Deletes old orders on MySQL or MariaDB, 500 in each turn. Copy the shell client freno-wait
# into this directory. freno_turn runs its command in a subshell, so a loop that sets a
# variable uses freno_wait.
#
# With binlog_format=STATEMENT, add ORDER BY created, id, so that the replicas delete the same rows.

# shellcheck source=/dev/null
. ./freno-wait
deleted=1
while [ "$deleted" != 0 ]; do
  freno_wait archiver main1 || exit
  deleted=$(mariadb -N shop -e "DELETE FROM orders WHERE created < '2021-01-01' LIMIT 500; SELECT ROW_COUNT()") || exit
  freno_end_turn archiver main1
done
