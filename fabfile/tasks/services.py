"""Services: command lines that the cluster keeps running."""

import time
import webbrowser
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any

from invoke.exceptions import Exit

from ..console import streams
from ..core.errors import Problem, UsageError, named
from ..core.preview import summary
from ..core.spec.service_checks import AUTO
from ..core.spec.service_options import OPTIONS
from . import accepts, cluster_named, node_named, options, show, task
from .options.help import REPEATABLE, SERVICE_HELP, parameter, untyped
from .show.output import document, line, present, text
lazy from ..core.services.difference import Plan

_ID = {"id": "the service's id"}
_APP_OR_ID = "takes the place of the service's id: give one of them"
_LINES = 50
_LINES_SINCE = 10_000


@task(changes=True, help=SERVICE_HELP, iterable=REPEATABLE)
@accepts({parameter(field): untyped(field) for field in OPTIONS.values()})
def add(c: Any, name: str, **given: Any) -> None:
    """Run a command line on the cluster and keep it running."""
    keep_alive(c, name, given)


def keep_alive(c: Any, name: str, given: Mapping[str, Any]) -> None:
    """Run the service that these options describe, and show it."""
    typed, cluster = options.parse.Typed(), cluster_named(c, name)
    service = options.parse.service(given, typed)
    typed.refuse(lambda: cluster.check_service(service))
    show.services.service(cluster.keep_alive(service))


@task(
    changes=True,
    help={
        "file": "a YAML file of service ids and their options; service.export prints such a file",
        "dry_run": "show the changes without applying them, like --dry",
        "keep": "keep services that the file does not list",
    },
)
def apply(c: Any, name: str, file: str, dry_run: bool = False, keep: bool = False) -> None:
    """Change the services to match a file, and add its databases."""

    def show_plan(plan: Plan) -> None:
        for each in plan.lines() or ["no changes"]:
            line(each)

    apply_file = cluster_named(c, name).apply_file
    act = partial(apply_file, file, keep=keep, show=show_plan, added=show.postgresql.added)
    if dry_run and not c.config.run.dry:
        show.dry_run.previewed("apply", act, changes=True)
        return
    found = act()
    counts = {"added": found.added, "changed": found.changed, "removed": found.removed}
    phrases = [f"{len(some)} {what}" for what, some in counts.items() if some]
    done = ", ".join([*phrases, *summary(found.others)])
    rest = "all services of the file are running" if found.wanted else "no services are left"
    line(f"{name}: {done or 'no changes'}; {rest}")


# The options of service.add that a deployment can change.
_SETTINGS = (
    *("command", "user", "cwd", "env", "ready", "health", "probe_host", "port", "start_timeout"),
    *("env_from", "build", "build_env", "migrate", "min_uptime", "database", "secrets"),
)
_DEPLOY_OPTIONS: dict[str, object] = {
    parameter(OPTIONS[name]): [] if OPTIONS[name].is_list else None for name in _SETTINGS
}


@task(
    changes=True,
    help={
        **_ID,
        "source": f"{OPTIONS['source'].help}; for a service with an image, its next image",
        **{parameter(OPTIONS[name]): f"from now on, {OPTIONS[name].help}" for name in _SETTINGS},
    },
    iterable=[name for name in REPEATABLE if name in _DEPLOY_OPTIONS],
)
@accepts(_DEPLOY_OPTIONS)
def deploy(c: Any, name: str, id: str, source: str, **given: Any) -> None:
    """Switch a service to a new release; return to the last good one if it fails."""
    typed = options.parse.Typed()
    cluster = cluster_named(c, name)
    stated = [field for field in _SETTINGS if given[parameter(OPTIONS[field])] not in (None, [])]
    service = options.parse.service({**given, "id": id, "command": given["command"] or "/bin/true"}, typed)
    typed.refuse(cluster.spec)
    settings = {field: getattr(service, field) for field in stated}
    if service.auto_port:
        settings["port"] = AUTO
    show.services.deployed(cluster.deploy_service(id, source, **settings))


@task(help=_ID)
def releases(c: Any, name: str, id: str, json: bool = False) -> None:
    """List the releases of a service."""
    found = cluster_named(c, name).releases(id)
    if json:
        document(found)
    elif found:
        present(show.services.releases(found))
    else:
        line(f"{id} has no source. To give it one: fab service.deploy {name} {id} SOURCE")


@task(
    changes=True,
    help={
        **_ID,
        "to": "the number of a release (default: the previous good one)",
        "app": "undo the last deployment of this application; leave the id out",
    },
)
def rollback(c: Any, name: str, id: str, to: str = "", app: str = "") -> None:
    """Return a service to an earlier release and its settings."""
    cluster = cluster_named(c, name)
    if app:
        typed = options.parse.Typed()
        if id:
            typed.problem("app", _APP_OR_ID)
        if to:
            typed.problem("to", f"is for one service: name it instead of {named('app')}")
        typed.refuse(cluster.spec)
        for deployed in cluster.rollback_application(app):
            show.services.deployed(deployed)
        return
    number = options.parse.number_for(cluster, to, "to", least=1) if to else None
    show.services.deployed(cluster.rollback_service(id, to=number))


@task(changes=True, help=_ID)
def migrate(c: Any, name: str, id: str) -> None:
    """Run the migration of a service's current release again."""
    cluster_named(c, name).migrate_service(id)
    line(f"{id} is migrated")


@task
def export(c: Any, name: str) -> None:
    """Print the services and databases as a file for service.apply."""
    text(cluster_named(c, name).export_services())


@task(name="list")
def list_services(c: Any, name: str, json: bool = False) -> None:
    """List the services and the nodes that run them."""
    found = cluster_named(c, name).services()
    if json:
        document(found)
    elif found:
        present(show.services.listed(found))
    else:
        line("no services yet. To see how to add one: fab --help service.add")


@task(help={**_ID, "wait": "wait up to this many seconds until it runs"})
def status(c: Any, name: str, id: str, wait: str = "0", json: bool = False) -> None:
    """Show a service with its requests, errors and load; exits with 0 only if it runs."""
    cluster = cluster_named(c, name)
    found = cluster.service(id, wait=options.parse.number_for(cluster, wait, "wait", least=0))
    show.services.status(found, cluster.service_usage(id), as_json=json)


@task(
    name="open",
    help={
        **_ID,
        "print": "print its URL instead",
        "port": "instead, open a tunnel to that private port of a service, a database or a Redis",
    },
)
def open_service(c: Any, name: str, id: str, print: bool = False, port: str = "") -> None:
    """Open a service in the browser, or a tunnel to a database or a Redis."""
    cluster = cluster_named(c, name)
    if port and print:
        raise UsageError(Problem("", "print", f"{named('print')} does not go with {named('port')}: keep one"))
    if port:
        with cluster.forward_port(id, options.parse.number_for(cluster, port, "port", least=1)) as local:
            line(f"localhost:{local}")
            _keep_tunnel()
    elif print:
        line(cluster.service_url(id))
    else:
        with cluster.open_service(id) as (url, tunnel):
            line(url)
            if url.startswith("http"):
                webbrowser.open(url)
            if tunnel:
                _keep_tunnel()


def _keep_tunnel() -> None:
    streams.out("through a tunnel, which closes with Ctrl-C\n", flush=True)
    with suppress(KeyboardInterrupt):
        while True:
            time.sleep(3600)


@task(
    changes=True,
    help={
        **_ID,
        "command": "a shell command line; it may also follow the id",
        "on": "the index of the node, from 0 (default: one that runs the service)",
        "exec": "run it in the service's running container, not in a new one",
    },
)
def run(c: Any, name: str, id: str, command: str = "", on: str = "", exec: bool = False) -> None:
    """Run a command with a service's release, user, variables and database.

    Without a command it opens a shell, or runs a scheduled job now.  Exits with the command's code.
    """
    cluster = cluster_named(c, name)
    code = cluster.run_as_service(id, command, on=options.parse.index_or_any(cluster, on), enter=exec)
    if code and not c.config.run.warn:
        raise Exit(code=code)


@task(changes=True, help={**_ID, "index": "the index of the new node, from 0"})
def move(c: Any, name: str, id: str, index: str) -> None:
    """Move a service to another node."""
    cluster, node = node_named(c, name, index)
    show.services.service(cluster.move_service(id, to=node))


@task(
    changes=True,
    help={
        **_ID,
        "app": "remove this application with all that it has; leave the id out",
        "delete_data": "with --app: delete its databases, volumes and Redis servers, too",
    },
)
def remove(c: Any, name: str, id: str, app: str = "", delete_data: bool = False) -> None:
    """Stop and remove a service."""
    cluster = cluster_named(c, name)
    typed = options.parse.Typed()
    if app and id:
        typed.problem("app", _APP_OR_ID)
    if delete_data and not app:
        typed.problem("delete_data", f"needs {named('app')}")
    typed.refuse(cluster.spec)
    if app:
        cluster.remove_application(app, delete_data=delete_data)
    else:
        cluster.remove_service(id)
    line(f"{app or id} is removed")


@task(changes=True)
def remove_all(c: Any, name: str) -> None:
    """Stop and remove all services."""
    gone = cluster_named(c, name).remove_services()
    line(f"removed: {', '.join(gone)}" if gone else "No services to remove.")


@task(changes=True, help=_ID)
def stop(c: Any, name: str, id: str) -> None:
    """Stop a service, without an alert.

    It stays stopped until service.start, or until a cluster file is applied.
    """
    show.services.service(cluster_named(c, name).stop_service(id))


@task(changes=True, help=_ID)
def start(c: Any, name: str, id: str) -> None:
    """Start a service that was stopped."""
    show.services.service(cluster_named(c, name).start_service(id))


@task(changes=True, help=_ID)
def restart(c: Any, name: str, id: str) -> None:
    """Stop a service and start it again."""
    show.services.service(cluster_named(c, name).restart_service(id))


@task(changes=True, help=_ID)
def cleanup(c: Any, name: str, id: str) -> None:
    """Clear a service's failures and start it again."""
    show.services.service(cluster_named(c, name).cleanup_service(id))


@task(
    help={
        **_ID,
        "follow": "keep printing new lines, until interrupted",
        "lines": f"the number of lines (default: {_LINES}, or with --since {_LINES_SINCE:,})",
        "access": "show the requests to its domains instead",
        "since": "only the lines of this last period, such as 30m or 2h, or after a time such as '2027-01-31"
        " 14:00'",
        "until": "only the lines before that period or time",
        "grep": "only the lines and the requests that contain this text, such as the id of a request",
        "status": "show the requests with this status instead, such as 404 or 5xx",
        "all": "show the logs of all services, databases and Redis servers; leave the id out",
        "app": "show the logs of this application; leave the id out",
    }
)
@accepts({"since": "", "until": "", "grep": "", "status": "", "all": False, "app": ""})
def logs(
    c: Any, name: str, id: str, follow: bool = False, lines: str = "", access: bool = False, **given: Any
) -> None:
    """Show a service's log from all nodes."""
    cluster = cluster_named(c, name)
    typed = options.parse.Typed()
    app = given["app"]
    if app and given["all"]:
        typed.problem("app", f"and {named('all')} cannot be combined: leave one of them out")
    elif bool(app or given["all"]) == bool(id):
        typed.problem("app" if app else "all", _APP_OR_ID)
    since = options.parse.past_time(typed, given["since"], "since")
    until = options.parse.past_time(typed, given["until"], "until")
    if until and follow:
        typed.problem("until", f"and {named('follow')} cannot be combined: leave one of them out")
    last = _LINES_SINCE if since else _LINES
    if lines:
        last = typed.number(lines, "lines", least=1, instead=last)
    typed.refuse(cluster.spec)

    selected = {
        "lines": last,
        "since": since,
        "until": until,
        "grep": given["grep"],
        "status": given["status"],
    }
    if not follow:
        show.services.logged(partial(cluster.service_log, id, access=access, app=app, **selected))
        return
    with suppress(KeyboardInterrupt):
        for new in cluster.follow_log(id, access=access, app=app, **selected):
            show.services.log(new)
            time.sleep(1)
