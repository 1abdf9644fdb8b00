"""Reads many values with one request: a document, etcd's range, and Consul's `?recurse`."""

import base64
import json
import statistics
import time
from contextlib import closing
from http.client import HTTPConnection
from typing import Any

from systems import VALUE

# The method, the target and the body.
Request = tuple[str, str, str | None]


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def writing(system: str, folder: str, values: dict[str, str]) -> Request:
    if system == "Aviary":
        return "PATCH", f"/v1/documents/{folder}", json.dumps(values)
    pairs = [(f"{folder}/{name}", encoded(value)) for name, value in values.items()]
    if system == "Consul":
        return (
            "PUT",
            "/v1/txn",
            json.dumps(
                [{"KV": {"Verb": "set", "Key": key, "Value": value}} for key, value in pairs]
            ),
        )
    puts = [{"requestPut": {"key": encoded(key), "value": value}} for key, value in pairs]
    return "POST", "/v3/kv/txn", json.dumps({"success": puts})


def reading(system: str, folder: str) -> Request:
    if system == "Aviary":
        return "GET", f"/v1/documents/{folder}", None
    if system == "Consul":
        return "GET", f"/v1/kv/{folder}/?recurse&stale", None
    bounds = {"key": encoded(folder + "/"), "range_end": encoded(folder + "0")}
    return "POST", "/v3/kv/range", json.dumps(bounds | {"serializable": True})


def send(connection: HTTPConnection, request: Request) -> bytes:
    connection.request(*request)
    answer = connection.getresponse()
    body = answer.read()
    if answer.status != 200:
        raise SystemExit(f"{request[1]}: {body!r}")
    return body


def fill(system: Any, count: int) -> None:
    with closing(HTTPConnection(system.servers[0])) as connection:
        # Consul allows 64 operations in a transaction.
        for first in range(0, count, 50):
            values = {f"{number:08}": VALUE for number in range(first, first + 50)}
            send(connection, writing(system.name, f"values{count}", values))


def read(system: Any, count: int, *, changes: bool) -> dict[str, float]:
    """The median time of one read. With `changes`, a write comes before each, so no cache helps."""
    folder, times = f"values{count}", []
    with closing(HTTPConnection(system.servers[0])) as connection:
        for _ in range(25 if count <= 1000 else 9):
            if changes:
                send(connection, writing(system.name, folder, {"0" * 8: f"{time.time_ns():0100}"}))
            begin = time.perf_counter()
            body = send(connection, reading(system.name, folder))
            times.append(1e3 * (time.perf_counter() - begin))
    if len(body) < count * len(VALUE):
        raise SystemExit(f"{system.name} has not sent all values")
    return {"ms": statistics.median(times)}
