"""The examples of a page, in order.  tests/manual/plans.py has the details."""

import shutil
from contextlib import ExitStack

from tests.manual.plans import EC2_ACCOUNT, Plan
from tests.manual.reader import Reader

from ..lab import Cluster, Home, machine


def remove_clusters(home: Home) -> None:
    for spec in home.path.glob("clusters/*/spec.json"):
        machine("purge", Cluster(home, spec.parent.name).id)
    shutil.rmtree(home.path, ignore_errors=True)


def start_laboratory(reader: Reader) -> None:
    """Follow the page on the EC2 account up to its first task."""
    for step in EC2_ACCOUNT.steps():
        if step.text.startswith("fab "):
            return
        reader.follow(step)


def follow_page(plan: Plan, reader: Reader, home: Home) -> None:
    """Type the examples, and compare what they print with the page."""
    with ExitStack() as cleanup:
        cleanup.callback(remove_clusters, home)
        if plan.needs == "demo":
            reader.run("fab local.prepare up demo")
        elif plan.needs == "ec2":
            start_laboratory(reader)

        for step in plan.steps():
            reader.follow(step)

        if plan.undo:
            reader.run(plan.undo)
            cleanup.pop_all()
