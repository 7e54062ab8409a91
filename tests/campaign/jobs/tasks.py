"""Celery: a job that logs its name in $LOGS/celery-done.  As a program, it logs those that it has queued."""

import os
import time
from contextlib import suppress
from pathlib import Path

from celery import Celery

app = Celery("tasks", broker=f"{os.environ['REDIS_URL']}/0")
app.conf.update(task_acks_late=True, broker_transport_options={"visibility_timeout": 20})


def log(name: str, job: str) -> None:
    with Path(os.environ["LOGS"], name).open("a") as file:
        file.write(f"{job} {time.time()}\n")
        file.flush()
        os.fsync(file.fileno())


@app.task(name="work")
def work(job: str) -> None:
    time.sleep(0.25)  # so that half of all stops meet a running job
    log("celery-done", job)


if __name__ == "__main__":
    while True:
        name = os.urandom(8).hex()
        with suppress(Exception):
            work.delay(name)
            log("celery-queued", name)
        time.sleep(0.5)
