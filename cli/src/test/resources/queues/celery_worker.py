import os

from celery import Celery, signals
from recipe import BulkTask

app = Celery(broker=os.environ["REDIS_URL"])


@app.task(base=BulkTask, bind=True, autoretry_for=(Exception,), max_retries=0)
def backfill(self, number):
    os.write(1, f"ran {number} after {self.request.retries} retries\n".encode())


@signals.task_prerun.connect
def report_fetch(**_):
    os.write(1, b"fetched\n")


@signals.worker_ready.connect
def enqueue_tasks(**_):
    for number in range(int(os.environ["TASKS"])):
        backfill.delay(number)
