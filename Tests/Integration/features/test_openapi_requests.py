"""Each operation takes exactly what the OpenAPI document says, as a real node shows.

RouterTests checks that the document has every operation of the table of resources.
"""

import copy
import json
import re
import uuid
from dataclasses import dataclass
from urllib.parse import urlencode

import pytest
from harness.access import bearer, token_of
from harness.openapi import OPERATIONS, REFUSALS, Stage, on_loopback, resolved

# A node that reads one of these headers refuses its value.
MALFORMED = {
    "Aviary-Fence": "?",
    "Aviary-Min-Zxid": "?",
    "Aviary-Purpose": "?",
    "Aviary-Session": "?",
    "Idempotency-Key": "a b",
    "If-Match": '"',
    "If-None-Match": '"',
    "Request-Timeout": "?",
}
# A node checks the syntax of these, but an entry has no tag, and a deletion refuses the condition.
UNUSABLE = {
    "GET /v1/locks/{path}/{token}": {"If-Match", "If-None-Match"},
    "GET /v1/elections/{path}/{token}": {"If-Match", "If-None-Match"},
    "DELETE /v1/znodes/{path}": {"If-None-Match"},
}

each_operation = pytest.mark.parametrize("operation", OPERATIONS, ids=str)


@dataclass
class Request:
    """Has only the required parts of an operation, and the example of its body."""

    method: str
    path: str
    query: dict
    headers: dict
    body: object = None

    def send(self, stage, **headers):
        target = f"{self.path}?{urlencode(self.query, doseq=True)}".removesuffix("?")
        body = self.body
        if isinstance(body, dict | list):
            body = on_loopback(json.dumps(body))
        return stage.http.request(self.method, target, body, self.headers | headers)


def request_for(operation, stage, media_type=None):
    values = stage.prepare(operation)
    parts = {"path": {}, "query": {}, "header": {}}
    for parameter in operation.parameters:
        if parameter.get("required"):
            name = parameter["name"]
            parts[parameter["in"]][name] = parameter.get("example") or values[name]
    path = operation.address.format(**parts["path"])
    request = Request(operation.method, path, parts["query"], parts["header"])
    if operation.body:
        media_type = media_type or next(iter(operation.body["content"]))
        request.headers["Content-Type"] = media_type
        request.body = copy.deepcopy(operation.body["content"][media_type]["example"])
    return request, values


@pytest.fixture(scope="module")
def stage(make_shared_ensemble, tmp_path_factory):
    return Stage(make_shared_ensemble, tmp_path_factory.mktemp("stage"))


@each_operation
def test_the_required_parts_and_the_example_are_enough(stage, operation):
    for media_type in operation.body["content"] if operation.body else [None]:
        request, _ = request_for(operation, stage, media_type)
        answer = request.send(stage)
        refusal = answer.json["code"] if answer.status >= 300 else None
        assert refusal == REFUSALS.get(str(operation)), answer.body
        assert answer.status != 400


@each_operation
def test_a_request_without_a_required_part_is_refused(stage, operation):
    for parameter in operation.parameters:
        if parameter.get("required") and parameter["in"] != "path":
            request, _ = request_for(operation, stage)
            del (request.query if parameter["in"] == "query" else request.headers)[
                parameter["name"]
            ]
            request.send(stage).expect(400, 428)
        if "x-required-below-role" in parameter:
            request, values = request_for(operation, stage)
            request.headers |= bearer(token_of("alice"))
            request.send(stage).problem(403, "forbidden")
            request.send(stage, **{parameter["name"]: values[parameter["name"]]}).expect(200, 204)
    if operation.body:
        request, _ = request_for(operation, stage)
        request.body = None
        assert (request.send(stage).status == 400) == operation.body.get("required", False)
        schema = operation.body["content"].get("application/json", {}).get("schema", {})
        for member in resolved(schema).get("required", []):
            request, _ = request_for(operation, stage)
            del request.body[member]
            request.send(stage).expect(400)


@each_operation
def test_the_query_parameters(stage, operation):
    request, _ = request_for(operation, stage)
    # The answer to HEAD has no body with the list.
    request.method = request.method.replace("HEAD", "GET")
    request.query["unknown"] = "1"
    answer = request.send(stage)
    if operation.address == "/signed-in":
        assert (answer.status, operation.names("query")) == (200, set())
        return
    detail = answer.problem(400, "bad-parameter")["detail"]
    accepted = set(re.search(r"Known are: (.*?)\.", detail)[1].split(", "))
    del request.query["unknown"]
    request.query["timeout"] = "10s"
    if request.send(stage).status == 400:
        accepted.remove("timeout")
    assert operation.names("query") == accepted


@each_operation
def test_the_headers(stage, operation):
    read = {name for name in MALFORMED if _is_parsed(name, operation, stage)}
    read -= UNUSABLE.get(str(operation), set())

    request, _ = request_for(operation, stage)
    mark = uuid.uuid4().hex
    headers = {"Request-Id": mark, "Aviary-Message": mark, "Prefer": "wait=1ms"}
    answer = request.send(stage, **headers)
    if answer.headers["Request-Id"] == mark:
        read.add("Request-Id")
    if "Preference-Applied" in answer.headers:
        read.add("Prefer")
    if mark in _messages(stage):
        read.add("Aviary-Message")

    documented = operation.names("header")
    if operation.address == "/v1/events":
        # Only a stream reads it; test_events.py has the test.
        documented.remove("Last-Event-ID")
    if operation.address in ("/v1/undo", "/v1/rollbacks"):
        # Their examples are dry runs, which store no message.
        documented.remove("Aviary-Message")
    assert documented == read


def _is_parsed(header, operation, stage):
    request, _ = request_for(operation, stage)
    request.method = request.method.replace("HEAD", "GET")
    if header == "If-Match" and isinstance(request.body, dict):
        # A dry run takes no condition.
        request.body.pop("dryRun", None)
    answer = request.send(stage, **{header: MALFORMED[header]})
    return answer.status == 400 and "does not support the header" not in answer.json["detail"]


def _messages(stage):
    """The messages of the newest changes that the history shows."""
    for top in ("/", "/zookeeper"):
        answer = stage.http.get(f"/v1/history?path={top}&scope=subtree&limit=20").expect(200)
        yield from (change.get("message") for change in answer.json["transactions"])
