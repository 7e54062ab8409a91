"""Secrets: values that services get as environment variables, and that appear nowhere else."""

from typing import Any

from . import cluster_named, task
from .show.output import document, line, present, table

_KEY = {"key": "the secret's name, which is also the name of its environment variable"}


@task(name="set", changes=True, help={**_KEY, "file": "a file of mode 0600 with the value"})
def set_secret(c: Any, name: str, key: str, file: str = "") -> None:
    """Save a secret from your environment or a file, and restart the services that use it."""
    restarted = cluster_named(c, name).set_secret(key, file=file)
    if restarted is None:
        line(f"{key} is unchanged")
    else:
        line(f"{key} is saved" + (f"; restarted {', '.join(restarted)}" if restarted else ""))


@task(name="list")
def list_secrets(c: Any, name: str, json: bool = False) -> None:
    """List the names of the secrets, and the services that use them."""
    found = cluster_named(c, name).secrets()
    if json:
        document(found)
    elif found:
        rows = [
            (
                secret.name,
                " ".join(secret.services) or ("the proxy" if secret.proxy else "DNS" if secret.dns else "-"),
            )
            for secret in found
        ]
        present(table(("secret", "used by"), rows, {"alerts": [" ".join(secret.alerts) for secret in found]}))
    else:
        line(f"no secrets yet. To save one: fab secrets.set {name} KEY")


@task(changes=True, help=_KEY)
def remove(c: Any, name: str, key: str) -> None:
    """Delete a secret that no service uses."""
    cluster_named(c, name).remove_secret(key)
    line(f"{key} is removed")
