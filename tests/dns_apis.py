"""The APIs of DNS providers on this host: moto's Route 53, and stand-ins for the others.

They have short pages and the documented limits of requests, and refuse duplicates, TTLs that are too short,
and a CNAME beside other records.  Their time is a Clock, so that a slow provider makes no slow test.
"""

import itertools
import math
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

import boto3
from flask import Flask, abort, request
from moto.core import DEFAULT_ACCOUNT_ID
from moto.route53.models import route53_backends
from moto.server import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server
from werkzeug.wrappers import Response

from .nameserver import ZONE

TOKEN = "AKIDEXAMPLE:not-a-real-secret"
# As the name of a name server, it needs no resolver.
NAME_SERVER = "127.0.0.1"
_ZONES = ["ample.org", "example.com", ZONE]
_PAGE = 2
_IDS = itertools.count(1)
_LEAST_TTL = {"cloudflare": 60, "digitalocean": 30, "hetzner": 60}
# All in seconds.
_REQUEST = 0.05  # four clients at a time thus wait 0.2 s each
# Until the name servers have a change.  That of Hetzner was measured: qdm12/ddns-updater#1149.
_PUBLICATION = {"cloudflare": 5, "digitalocean": 20, "hetzner": 20}
_ROUTE_53_CHANGE = 0.2

Row = dict[str, Any]


@dataclass
class Clock:
    """Replaces the module `time`.  It advances only by requests and by sleep()."""

    now: float = 1000.0

    def monotonic(self) -> float:
        return self.now

    def time(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


@dataclass
class Bucket:
    """Admits a burst of `size` requests, and `rate` more each second."""

    size: int
    rate: float
    used: float = 0
    looked: float = 0

    def wait(self, now: float) -> float:
        """Count a request.  Returns the seconds until it would be admitted."""
        self.used = max(0, self.used - (now - self.looked) * self.rate)
        self.looked = now
        if self.used + 1 > self.size:
            return 1 / self.rate
        self.used += 1
        return 0


@dataclass
class Window:
    """Admits `size` requests in any span of `seconds`.  One more blocks all for `penalty` seconds."""

    size: int
    seconds: int
    penalty: int = 0
    times: list[float] = field(default_factory=list)
    blocked_until: float = 0

    def wait(self, now: float) -> float:
        """Like Bucket.wait()."""
        self.times = [then for then in self.times if then > now - self.seconds]
        if now >= self.blocked_until and len(self.times) >= self.size:
            self.blocked_until = max(now + self.penalty, self.times[0] + self.seconds)
        if now < self.blocked_until:
            return self.blocked_until - now
        self.times.append(now)
        return 0


def _limits(provider: str) -> list[Bucket | Window]:
    if provider == "cloudflare":
        return [Window(1200, 300, penalty=300)]
    if provider == "digitalocean":
        return [Window(250, 60), Window(5000, 3600)]
    return [Bucket(3600, 1)]


@dataclass
class Api:
    """A provider with the records of ZONE in `rows`.

    status       all requests fail with it, unless it is 0
    writes_left  after so many changes, one change fails
    protected    the names that refuse every change
    zones        more zones, or the same again, with the fields that differ
    locks        whether Hetzner refuses to change a name while an action on it runs
    outcome      how Hetzner's actions end
    history      the rows after each change, with its time
    """

    provider: str
    clock: Clock
    limits: list[Bucket | Window]
    url: str = ""
    rows: list[Row] = field(default_factory=list)
    status: int = 0
    writes_left: int = -1
    protected: set[str] = field(default_factory=set)
    zones: list[Row] = field(default_factory=list)
    locks: bool = False
    outcome: str = "success"
    requests: int = 0
    throttled: int = 0
    history: list[tuple[float, list[Row]]] = field(default_factory=list)

    def named(self, name: str) -> list[Row]:
        return [row for row in self.rows if row["name"] == name]

    def served(self, name: str) -> set[str]:
        """The values that all name servers have by now."""
        due = [rows for when, rows in self.history if when + _PUBLICATION[self.provider] <= self.clock.now]
        return {row["value"] for row in due[-1] if row["name"] == name} if due else set()

    def add(self, name: str, kind: str, value: str, ttl: int | None, **more: object) -> None:
        self._require_valid(name, ttl)
        for row in self.named(name):
            if "CNAME" in (kind, row["type"]) or (row["type"], row["value"]) == (kind, value):
                abort(400)
        self.rows.append({"id": next(_IDS), "name": name, "type": kind, "value": value, "ttl": ttl, **more})

    def row(self, row_id: int) -> Row:
        return next((row for row in self.rows if row["id"] == row_id), None) or abort(404)

    def remove(self, row: Row) -> None:
        self._require_valid(row["name"], None)
        self.rows.remove(row)

    def set_ttl(self, row: Row, ttl: int | None) -> None:
        self._require_valid(row["name"], ttl)
        row["ttl"] = ttl

    def _require_valid(self, name: str, ttl: int | None) -> None:
        if name in self.protected:
            abort(423)
        is_automatic = ttl is None or (self.provider, ttl) == ("cloudflare", 1)
        if not is_automatic and ttl < _LEAST_TTL[self.provider]:
            abort(422)


def _page(items: list[Any]) -> tuple[list[Any], int, int]:
    """The requested items, the number of their page, and that of the last page."""
    number = int(request.args["page"])
    return items[(number - 1) * _PAGE : number * _PAGE], number, (len(items) + _PAGE - 1) // _PAGE


def _absolute(name: str) -> str:
    return ZONE if name == "@" else f"{name}.{ZONE}"


def _cloudflare(app: Flask, api: Api) -> None:
    """Its name servers are a field of the zone, and no records."""
    records = f"/client/v4/zones/id-{ZONE}/dns_records"

    def listing(items: list[Any]) -> Any:
        part, number, last = _page(items)
        return {"success": True, "result": part, "result_info": {"page": number, "total_pages": last}}

    def post(body: Row) -> None:
        if body["proxied"] and body["type"] == "TXT":
            abort(400)
        api.add(body["name"], body["type"], body["content"], body["ttl"], proxied=body["proxied"])

    def patch(row_id: int, body: Row) -> None:
        if not {"name", "type", "ttl"} <= set(body):
            abort(400)
        api.set_ttl(api.row(row_id), body["ttl"])

    @app.get("/client/v4/zones")
    def zones() -> Any:
        usual = {"status": "active", "name_servers": [NAME_SERVER]}
        named = [{"id": f"id-{zone}", "name": zone} for zone in _ZONES]
        return listing([usual | zone for zone in [*named, *api.zones]])

    @app.get(records)
    def read() -> Any:
        return listing([row | {"content": row["value"]} for row in api.named(request.args["name"])])

    @app.post(f"{records}/batch")
    def batch() -> Any:
        for body in request.json.get("deletes", ()):
            api.remove(api.row(body["id"]))
        for body in request.json.get("patches", ()):
            patch(body["id"], body)
        for body in request.json.get("posts", ()):
            post(body)
        return {"success": True}


def _digitalocean(app: Flask, api: Api) -> None:
    records = f"/v2/domains/{ZONE}/records"
    api.add(ZONE, "NS", NAME_SERVER, 1800)

    def listing(key: str, items: list[Any]) -> Any:
        part, number, last = _page(items)
        return {key: part, "links": {"pages": {"next": "a URL"}} if number < last else {}}

    @app.get("/v2/domains")
    def zones() -> Any:
        return listing("domains", [{"name": zone} for zone in _ZONES])

    @app.get(records)
    def read() -> Any:
        name = request.args["name"]
        short = name.removesuffix(ZONE).removesuffix(".") or "@"
        rows = [row | {"name": short, "data": row["value"].removesuffix(".")} for row in api.named(name)]
        return listing("domain_records", rows)

    @app.post(records)
    def create() -> Any:
        body = request.json
        if body["type"] == "CNAME" and not body["data"].endswith("."):
            abort(422)
        api.add(_absolute(body["name"]), body["type"], body["data"], body["ttl"])
        return {}, 201

    @app.route(f"{records}/<int:row_id>", methods=["PATCH", "DELETE"])
    def change(row_id: int) -> Any:
        if request.method == "DELETE":
            api.remove(api.row(row_id))
        elif "type" in request.json:
            api.set_ttl(api.row(row_id), request.json["ttl"])
        else:
            abort(422)
        return "", 204


def _hetzner(app: Flask, api: Api) -> None:
    """A change is listed at once.  Its action runs until the name servers have it."""
    api.add(ZONE, "NS", f"{NAME_SERVER}.", None)
    # The name and the end of each action.
    actions: list[tuple[str, float]] = []

    def listing(key: str, items: list[Any]) -> Any:
        part, number, last = _page(items)
        return {key: part, "meta": {"pagination": {"next_page": number + 1 if number < last else None}}}

    @app.get("/v1/zones")
    def zones() -> Any:
        named = [{"name": zone} for zone in _ZONES]
        return listing("zones", [{"mode": "primary", "ttl": 3600} | zone for zone in [*named, *api.zones]])

    @app.get(f"/v1/zones/{ZONE}/rrsets")
    def read() -> Any:
        sets: dict[str, Any] = {}
        for row in api.named(_absolute(request.args["name"])):
            empty = {"name": request.args["name"], "type": row["type"], "ttl": row["ttl"], "records": []}
            sets.setdefault(row["type"], empty)["records"].append({"value": row["value"], "comment": ""})
        return listing("rrsets", list(sets.values()))

    @app.post(f"/v1/zones/{ZONE}/rrsets/<name>/<kind>/actions/<command>")
    def act(name: str, kind: str, command: str) -> Any:
        if api.locks and any(other == name and end > api.clock.now for other, end in actions):
            return {"error": {"code": "locked"}}, 423
        body = request.json
        values = [record["value"] for record in body.get("records", ())]
        rows = [row for row in api.named(_absolute(name)) if row["type"] == kind]
        if not rows and command != "add_records":
            abort(404)
        if command != "change_ttl" and (not values or (kind == "TXT" and values[0][0] != '"')):
            abort(422)
        if command == "add_records" and any(row["ttl"] != body["ttl"] for row in rows):
            abort(422)

        for row in rows:
            if command == "change_ttl":
                api.set_ttl(row, body["ttl"])
            elif command == "set_records" or (command == "remove_records" and row["value"] in values):
                api.remove(row)
        if command in ("add_records", "set_records"):
            for value in values:
                api.add(_absolute(name), kind, value, rows[0]["ttl"] if rows else body["ttl"])
        actions.append((name, api.clock.now + _PUBLICATION["hetzner"]))
        return action(len(actions) - 1), 201

    @app.get("/v1/zones/actions/<int:number>")
    def action(number: int) -> Any:
        status = "running" if api.clock.now < actions[number][1] else api.outcome
        error = {"code": "action_failed", "message": "Action failed"} if status == "error" else None
        return {"action": {"id": number, "status": status, "error": error}}


@contextmanager
def _serving(application: Callable[..., Any], address: str) -> Iterator[str]:
    """It takes one request at a time."""
    lock = threading.Lock()

    def in_turn(*arguments: Any) -> Any:
        with lock:
            return application(*arguments)

    with make_server(address, 0, in_turn, threaded=True) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://{address}:{server.server_port}"
        finally:
            server.shutdown()


@contextmanager
def stand_in(provider: str, clock: Clock) -> Iterator[Api]:
    api = Api(provider, clock, _limits(provider))
    app = Flask(provider)
    {"cloudflare": _cloudflare, "digitalocean": _digitalocean, "hetzner": _hetzner}[provider](app, api)
    before: list[Row] = []

    @app.before_request
    def admit() -> Any:
        before[:] = map(dict, api.rows)
        api.requests += 1
        clock.sleep(_REQUEST)
        if request.headers["Authorization"] != f"Bearer {TOKEN}":
            return {"message": f"invalid: {request.headers['Authorization']}"}, 401
        if api.status:
            return "<html>\nnot now", api.status, {"Retry-After": "120"}
        if seconds := max(limit.wait(clock.now) for limit in api.limits):
            api.throttled += 1
            return {}, 429, {} if provider == "hetzner" else {"Retry-After": str(math.ceil(seconds))}
        if request.method != "GET":
            api.writes_left -= 1
            if api.writes_left == -1:
                abort(500)
        return None

    @app.after_request
    def end_transaction(response: Any) -> Any:
        if response.status_code >= 400:
            api.rows[:] = before
        elif request.method != "GET":
            api.history.append((clock.now, list(map(dict, api.rows))))
        return response

    with _serving(app, "127.0.0.1") as api.url:
        yield api


@dataclass(frozen=True)
class HostedZone:
    url: str
    client: Any
    id: str

    def addresses(self, name: str) -> set[str]:
        sets = self.client.list_resource_record_sets(HostedZoneId=self.id, StartRecordName=name)
        named = [one for one in sets["ResourceRecordSets"] if (one["Name"], one["Type"]) == (f"{name}.", "A")]
        return {record["Value"] for rrset in named for record in rrset["ResourceRecords"]}


def _forget_creations() -> None:
    """moto refuses a record set that its journal has as created, even after its deletion."""
    for zone in route53_backends[DEFAULT_ACCOUNT_ID]["aws"].zones.values():
        for change in zone.rr_changes:
            change["Action"] = change["Action"].replace("CREATE", "UPSERT")


def _throttling(application: Callable[..., Any], clock: Clock | None) -> Callable[..., Any]:
    """Route 53 takes one change of a zone at a time, and has long admitted five requests in a second."""
    bucket = Bucket(5, 5)
    busy_until = 0.0

    def admit(environment: dict[str, Any], start: Callable[..., Any]) -> Any:
        nonlocal busy_until
        if clock:
            clock.sleep(_REQUEST)
        now = (clock or time).monotonic()
        is_change = environment["REQUEST_METHOD"] == "POST"
        if bucket.wait(now):
            code = "Throttling"
        elif is_change and now < busy_until:
            code = "PriorRequestNotComplete"
        else:
            busy_until = now + _ROUTE_53_CHANGE if is_change else busy_until
            _forget_creations()
            return application(environment, start)
        error = f"<ErrorResponse><Error><Code>{code}</Code><Message>Not now</Message></Error></ErrorResponse>"
        return Response(error, 400)(environment, start)

    return admit


@contextmanager
def route53(address: str = "127.0.0.1", clock: Clock | None = None) -> Iterator[HostedZone]:
    """Without a clock, it has the real time.  The owner's `client` is not throttled."""
    moto = DomainDispatcherApplication(create_backend_app)
    with _serving(moto, "127.0.0.1") as owner_url, _serving(_throttling(moto, clock), address) as url:
        session = boto3.Session(*TOKEN.split(":"), region_name="us-east-1")
        client = session.client("route53", endpoint_url=owner_url)
        zone = client.create_hosted_zone(Name=ZONE, CallerReference=url)["HostedZone"]
        # moto names Amazon's real servers.
        servers = {"Name": ZONE, "Type": "NS", "TTL": 3600, "ResourceRecords": [{"Value": f"{NAME_SERVER}."}]}
        change = {"Action": "UPSERT", "ResourceRecordSet": servers}
        client.change_resource_record_sets(HostedZoneId=zone["Id"], ChangeBatch={"Changes": [change]})
        try:
            yield HostedZone(url, client, zone["Id"])
        finally:
            route53_backends.reset()
