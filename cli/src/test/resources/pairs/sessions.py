"""The database sessions of AllPairsIT: sessions.py ROLE SESSIONS DATABASE_URL APP.

Statements take their time by sleeping, so they need no processor. A chunk adds its milliseconds to a row of the table
that has the app's name, from which the test reads the job's speed.
"""

import http.client
import os
import queue
import signal
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

ROLE, SESSIONS, DATABASE, APP = sys.argv[1], int(sys.argv[2]), urlsplit(sys.argv[3]), sys.argv[4]
IS_POSTGRES = DATABASE.scheme == "postgresql"
STORE = DATABASE.scheme + DATABASE.path
SLEEP = b"pg_sleep" if IS_POSTGRES else b"sleep"
ODD_TEXT = (
    "length('\N{THUMBS UP SIGN}') + ".encode()
    + (b"" if IS_POSTGRES else b"length(_binary'\xff\xfe\x80') + ")  # PostgreSQL rejects invalid UTF-8
    + b"length('%s')" % (b"x" * 64000)
)


def connect():
    login = {"host": DATABASE.hostname, "port": DATABASE.port, "user": DATABASE.username, "database": DATABASE.path[1:]}
    if IS_POSTGRES:
        import psycopg2

        connection = psycopg2.connect(**login)
        connection.autocommit = True
        return connection.cursor()
    import pymysql

    timeouts = "set innodb_lock_wait_timeout = 600, net_write_timeout = 600"
    connection = pymysql.connect(**login, password=os.environ["MYSQL_PWD"], autocommit=True, init_command=timeouts)
    return connection.cursor(pymysql.cursors.SSCursor if ROLE == "streams" else None)


def write(cursor, table, row, millis, condition=b"true"):
    """Updates a row, and then sleeps with the row's lock."""
    if IS_POSTGRES:
        statement = b"update shop.%s set n = n + %d where id = %d and %s returning pg_sleep(%f)"
        cursor.execute(statement % (table.encode(), millis, row, condition, millis / 1000))
    else:
        statement = b"update shop.%s set n = n + %d + sleep(%f) where id = %d and %s"
        cursor.execute(statement % (table.encode(), millis, millis / 1000, row, condition))


def write_chunk(cursor, row):
    write(cursor, APP, row, 190 + 4 * row)  # chunks of equal length would end at the same moment


def is_allowed():
    connection = http.client.HTTPConnection(urlsplit(os.environ["FRENO_URL"]).netloc, timeout=10)
    try:
        connection.request("HEAD", f"/check/{APP}/{STORE}")
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()


def repeat_in_threads(step, cursors):
    def repeat(cursor, number):
        while True:
            step(cursor, number)

    for number, cursor in enumerate(cursors):
        threading.Thread(target=repeat, args=(cursor, number)).start()


def blocks(cursors):
    from freno import Permission

    permission = Permission(APP, STORE)

    def write_in_block(cursor, number):
        with permission.turn():
            write_chunk(cursor, number)

    repeat_in_threads(write_in_block, cursors)


def pool(cursors):
    from freno import Permission

    permission, idle = Permission(APP, STORE), queue.SimpleQueue()
    for numbered in enumerate(cursors):
        idle.put(numbered)

    def run_task(_):
        permission.wait()
        number, cursor = idle.get()
        write_chunk(cursor, number)
        idle.put((number, cursor))

    executor = ThreadPoolExecutor(len(cursors))
    repeat_in_threads(lambda *_: list(executor.map(run_task, range(1000))), [None])


def poller(cursors):
    allowed = threading.Event()

    def poll(*_):
        allowed.set() if is_allowed() else allowed.clear()
        time.sleep(0.1)

    def copy_rows(cursor, number):
        write_chunk(cursor, number) if allowed.is_set() else time.sleep(0.25)

    repeat_in_threads(poll, [None])
    repeat_in_threads(copy_rows, cursors)


def gem(cursors):
    repeat_in_threads(lambda cursor, number: write_chunk(cursor, number) if is_allowed() else time.sleep(0.5), cursors)


def run(cursors):
    """Asks nobody. If freno run stops this process before a commit, the row stays locked."""

    def write_transaction(cursor, number):
        cursor.execute("begin")
        write(cursor, APP, number, 100)
        cursor.execute("commit")

    repeat_in_threads(write_transaction, cursors)


def heartbeat(cursors):
    def beat(cursor, _):
        cursor.execute("update shop.heartbeat set ts = now(6)")
        time.sleep(0.1)

    repeat_in_threads(beat, cursors)


def lock_queue(cursors):
    holder = connect()
    holder.execute("begin")
    holder.execute("update shop.stock set n = n + 1")
    KEPT_OPEN.append(holder)
    repeat_in_threads(lambda cursor, _: cursor.execute("update shop.stock set n = n + 1"), cursors)


def streams(cursors):
    query = "select a.id, repeat('x', 500) from shop.report a, shop.report b"

    class SlowFile:
        def write(self, _):
            time.sleep(0.05)

    def read_slowly(cursor, _):
        if IS_POSTGRES:
            cursor.copy_expert(f"copy ({query}) to stdout", SlowFile())
        else:
            cursor.execute(query)
            while cursor.fetchmany(4):
                time.sleep(0.2)

    repeat_in_threads(read_slowly, cursors)


def sleepers(cursors):
    take_lock = "select pg_advisory_lock(1)" if IS_POSTGRES else "select get_lock('scheduler', 600)"
    scheduler = connect()
    scheduler.execute(take_lock)
    KEPT_OPEN.append(scheduler)
    repeat_in_threads(lambda cursor, _: cursor.execute(take_lock), cursors[0::2])
    repeat_in_threads(lambda cursor, _: cursor.execute(b"select %s(2)" % SLEEP), cursors[1::2])


def odd_statements(cursors):
    repeat_in_threads(lambda cursor, _: cursor.execute(b"select %s(2), %s" % (SLEEP, ODD_TEXT)), cursors)


def odd_writes(cursors):
    repeat_in_threads(lambda cursor, number: write(cursor, "comments", number, 500, ODD_TEXT + b" > 0"), cursors)


def exit_after_error(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


KEPT_OPEN = []
ROLES = [blocks, pool, poller, gem, run, heartbeat, lock_queue, streams, sleepers, odd_statements, odd_writes]

threading.excepthook = exit_after_error
{role.__name__: role for role in ROLES}[ROLE.replace("-", "_")]([connect() for _ in range(SESSIONS)])
print("connected", flush=True)
signal.pause()
