"""The operations of the OpenAPI document, and a node that is prepared for their examples."""

import json
import re
import uuid
from dataclasses import dataclass

from .access import bearer, token_of, write_tokens
from .aviary import ROOT
from .ports import free_port

DOCUMENT = json.loads((ROOT / "openapi/aviary.json").read_text())

# These examples need a state that the stage lacks, so a node refuses them with this code.
REFUSALS = {
    "POST /v1/cluster/members": "static-members",
    "PATCH /v1/cluster/members/{member}": "static-members",
    "DELETE /v1/cluster/members/{member}": "static-members",
    "PUT /v1/access/{name}": "no-name",
    "PUT /v1/issuers/{name}": "bad-issuer",
    "DELETE /v1/issuers/{name}": "no-name",
    "POST /v1/rules": "no-name",
    "GET /v1/cluster/ca": "not-managed",
    "GET /v1/cluster/standing": "not-managed",
    "POST /v1/cluster/invitations": "not-managed",
    "DELETE /v1/cluster/invitations/{name}": "not-managed",
    "POST /v1/cluster/join": "not-managed",
    "GET /v1/recovery/report": "no-report",
    "GET /v1/recovery/tree": "no-report",
    "PUT /v1/recovery/flag": "not-held",
}


def resolved(part):
    while "$ref" in part:
        _, _, kind, name = part["$ref"].split("/")
        part = DOCUMENT["components"][kind][name]
    return part


@dataclass
class Operation:
    method: str
    address: str
    parameters: list
    body: dict | None

    def __str__(self):
        return f"{self.method} {self.address}"

    def names(self, place):
        return {each["name"] for each in self.parameters if each["in"] == place}


OPERATIONS = [
    Operation(
        method.upper(),
        address,
        [resolved(each) for each in item.get("parameters", []) + operation.get("parameters", [])],
        resolved(operation["requestBody"]) if "requestBody" in operation else None,
    )
    for address, item in DOCUMENT["paths"].items()
    for method, operation in item.items()
    if method != "parameters"
]


def on_loopback(text):
    """Replaces the hosts of the examples, so that a node calls no other machine."""
    text = re.sub(
        r"https://[\w.]+\.example\.com", lambda _: f"https://127.0.0.1:{free_port()}", text
    )
    return re.sub(r"[\w.]+\.example\.com", "127.0.0.1", text)


class Stage:
    """One node with the clients `bob`, an administrator, and `alice`, who may write."""

    def __init__(self, make_ensemble, folder):
        tokens = write_tokens(folder / "tokens", bob="admin", alice="write")
        self.member = make_ensemble(("aviary",), {"http.tokens": tokens})[1]
        self.http = self.member.client(headers=bearer(token_of("bob")))
        self.http.put("/v1/access").expect(200)
        self.zxid = self.http.post("/v1/snapshots").expect(201).json["zxid"]

    def prepare(self, operation):
        """Makes what the example needs. Returns values for the parameters without an example."""
        values = {"member": "1", "zxid": self.zxid, "id": "1", "name": "corp", "If-Match": '"a"'}
        resource = operation.address.removeprefix("/v1").split("/")[1]
        if resource in ("sessions", "locks", "elections"):
            return values | self._contend(operation)
        if resource == "outcomes":
            values["key"] = uuid.uuid4().hex
            if operation.method == "GET":
                self.http.put("/v1/znodes/keyed", Idempotency_Key=values["key"]).expect(200, 201)
        if resource == "access":
            values["name"] = "example"
            self.http.delete("/v1/access/example").expect(200, 404)
            if operation.method == "DELETE":
                self.http.post("/v1/access", {"name": "example", "rights": ["read"]}).expect(201)
        if resource == "copies":
            self.http.delete("/v1/znodes/example-copy?recursive").expect(204, 404)
        if "{path}" in operation.address or resource in ("reads", "forget", "rollbacks", "copies"):
            self.http.delete("/v1/znodes/example?recursive").expect(204, 404)
            self.http.put("/v1/znodes/example").expect(201)
        if resource == "quotas":
            self.http.put("/v1/quotas/example", {"maxZnodes": 100}).expect(200)
        if resource == "public":
            self.http.put("/v1/public/example").expect(200)
        return values

    def _contend(self, operation):
        session = self.http.post("/v1/sessions").expect(201).json
        values = {"id": session["id"], "Aviary-Session": session["token"]}
        for parameter in operation.parameters:
            if parameter["name"] == "path":
                queue = operation.address.removesuffix("/{token}").format(path=parameter["example"])
                entry = self.http.post(queue, Aviary_Session=session["token"]).expect(201, 202)
                values["token"] = entry.json["token"]
                if operation.method == "POST":
                    self.http.delete(entry.headers["Location"]).expect(204)
        return values
