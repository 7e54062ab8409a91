"""The APIs of DNS providers on this host: moto's Route 53, and stand-ins for the others.

The stand-ins have short pages, and refuse duplicates and a CNAME beside other records.
"""

import itertools
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

import boto3
from flask import Flask, abort, request
from moto.route53.models import route53_backends
from moto.server import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server

from .nameserver import ZONE

TOKEN = "AKIDEXAMPLE:not-a-real-secret"
_ZONES = ["ample.org", "example.com", ZONE]
_PAGE = 2
_IDS = itertools.count(1)


@dataclass
class Api:
    """After `writes_left` changes, one change fails.  All requests fail with `status`, unless it is 0."""

    url: str = ""
    rows: list[dict[str, Any]] = field(default_factory=list)
    status: int = 0
    writes_left: int = -1
    requests: int = 0

    def named(self, name: str) -> list[dict[str, Any]]:
        return [row for row in self.rows if row["name"] == name]

    def add(self, name: str, kind: str, value: str, ttl: int | None, **more: object) -> None:
        for row in self.named(name):
            if "CNAME" in (kind, row["type"]) or (row["type"], row["value"]) == (kind, value):
                abort(400)
        self.rows.append({"id": next(_IDS), "name": name, "type": kind, "value": value, "ttl": ttl, **more})

    def change(self, row_id: int) -> None:
        [row] = [row for row in self.rows if row["id"] == row_id]
        if request.method == "DELETE":
            self.rows.remove(row)
        else:
            row["ttl"] = request.json["ttl"]


def _page(items: list[Any]) -> tuple[list[Any], int, int]:
    """The requested items, the number of their page, and that of the last page."""
    number = int(request.args["page"])
    return items[(number - 1) * _PAGE : number * _PAGE], number, (len(items) + _PAGE - 1) // _PAGE


def _absolute(name: str) -> str:
    return ZONE if name == "@" else f"{name}.{ZONE}"


def _cloudflare(app: Flask, api: Api) -> None:
    records = f"/client/v4/zones/id-{ZONE}/dns_records"

    def listing(items: list[Any]) -> Any:
        part, number, last = _page(items)
        return {"success": True, "result": part, "result_info": {"page": number, "total_pages": last}}

    @app.get("/client/v4/zones")
    def zones() -> Any:
        return listing([{"id": f"id-{zone}", "name": zone} for zone in _ZONES])

    @app.get(records)
    def read() -> Any:
        return listing([row | {"content": row["value"]} for row in api.named(request.args["name"])])

    @app.post(records)
    def create() -> Any:
        body = request.json
        api.add(body["name"], body["type"], body["content"], body["ttl"], proxied=body["proxied"])
        return {"success": True}

    @app.route(f"{records}/<int:row_id>", methods=["PATCH", "DELETE"])
    def change(row_id: int) -> Any:
        api.change(row_id)
        return {"success": True}


def _digitalocean(app: Flask, api: Api) -> None:
    records = f"/v2/domains/{ZONE}/records"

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
        api.change(row_id)
        return "", 204


def _hetzner(app: Flask, api: Api) -> None:
    def listing(key: str, items: list[Any]) -> Any:
        part, number, last = _page(items)
        return {key: part, "meta": {"pagination": {"next_page": number + 1 if number < last else None}}}

    @app.get("/v1/zones")
    def zones() -> Any:
        return listing("zones", [{"name": zone} for zone in _ZONES])

    @app.get(f"/v1/zones/{ZONE}/rrsets")
    def read() -> Any:
        sets: dict[str, Any] = {}
        for row in api.named(_absolute(request.args["name"])):
            empty = {"name": request.args["name"], "type": row["type"], "ttl": row["ttl"], "records": []}
            sets.setdefault(row["type"], empty)["records"].append({"value": row["value"], "comment": ""})
        return listing("rrsets", list(sets.values()))

    @app.post(f"/v1/zones/{ZONE}/rrsets/<name>/<kind>/actions/<command>")
    def act(name: str, kind: str, command: str) -> Any:
        body = request.json
        values = [record["value"] for record in body.get("records", ())]
        rows = [row for row in api.named(_absolute(name)) if row["type"] == kind]
        if command == "add_records":
            if any(row["ttl"] != body["ttl"] for row in rows) or (kind == "TXT" and values[0][0] != '"'):
                abort(422)
            for value in values:
                api.add(_absolute(name), kind, value, body["ttl"])
        for row in rows:
            if command == "change_ttl":
                row["ttl"] = body["ttl"]
            elif command == "remove_records" and row["value"] in values:
                api.rows.remove(row)
        return {"action": {"id": 7, "status": "running", "error": None}}, 201

    @app.get("/v1/zones/actions/7")
    def action() -> Any:
        return {"action": {"id": 7, "status": "success", "error": None}}


@contextmanager
def _serving(application: Any, address: str) -> Iterator[str]:
    with make_server(address, 0, application, threaded=True) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://{address}:{server.server_port}"
        finally:
            server.shutdown()


@contextmanager
def stand_in(provider: str) -> Iterator[Api]:
    api = Api()
    app = Flask(provider)
    {"cloudflare": _cloudflare, "digitalocean": _digitalocean, "hetzner": _hetzner}[provider](app, api)

    @app.before_request
    def admit() -> Any:
        api.requests += 1
        if request.headers["Authorization"] != f"Bearer {TOKEN}":
            return {"message": f"invalid: {request.headers['Authorization']}"}, 401
        if api.status:
            return "<html>\nnot now", api.status, {"Retry-After": "120"}
        if request.method != "GET":
            api.writes_left -= 1
            if api.writes_left == -1:
                abort(500)
        return None

    with _serving(app, "127.0.0.1") as api.url:
        yield api


@dataclass(frozen=True)
class HostedZone:
    url: str
    client: Any
    id: str

    def addresses(self, name: str) -> set[str]:
        sets = self.client.list_resource_record_sets(HostedZoneId=self.id)["ResourceRecordSets"]
        named = [rrset for rrset in sets if (rrset["Name"], rrset["Type"]) == (f"{name}.", "A")]
        return {record["Value"] for rrset in named for record in rrset["ResourceRecords"]}


@contextmanager
def route53(address: str = "127.0.0.1") -> Iterator[HostedZone]:
    with _serving(DomainDispatcherApplication(create_backend_app), address) as url:
        session = boto3.Session(*TOKEN.split(":"), region_name="us-east-1")
        client = session.client("route53", endpoint_url=url)
        zone = client.create_hosted_zone(Name=ZONE, CallerReference=url)["HostedZone"]
        try:
            yield HostedZone(url, client, zone["Id"])
        finally:
            route53_backends.reset()
