"""Lets Celery's tasks wait for their turns.

Declare your tasks with `@app.task(base=BulkTask)`, and start the workers with
`celery -A yourapp worker -Q bulk`.

A task's time_limit includes the wait, so allow at least a minute. Debian's Celery 5.2 logs
each Ignore as an unexpected error, although the task is back in the queue.
"""

from celery import Task
from celery.exceptions import Ignore
from freno import Held, Permission

permission = Permission("backfill", "postgresql/orders", longest_hold=5)


class BulkTask(Task):
    queue = "bulk"
    acks_late = True  # the broker keeps the task while the worker waits

    def __call__(self, *args, **kwargs):
        try:
            with permission.turn():
                return self.run(*args, **kwargs)
        except Held:
            if self.request.called_directly:
                raise
            # Unlike self.retry(), this does not count against max_retries.
            self.signature_from_request(countdown=10).apply_async()
            raise Ignore()
