"""Reads the OpenAPI document that the executable serves."""

import json
from functools import cache
from typing import Any

from . import ROOT

Object = dict[str, Any]


@cache
def document() -> Object:
    content: Object = json.loads((ROOT / "openapi/aviary.json").read_bytes())
    return content


def name_of(item: Object) -> str:
    """The name of the component to which an item refers; empty if it is no reference."""
    return str(item.get("$ref", "")).rpartition("/")[2]


def resolved(item: Object) -> Object:
    """The component to which an item refers, or else the item itself."""
    if "$ref" not in item:
        return item
    *_, kind, name = item["$ref"].split("/")
    own = {key: value for key, value in item.items() if key != "$ref"}
    return {**document()["components"][kind][name], **own}


def operations(address: str) -> dict[str, Object]:
    """The operations of a resource by titles such as `GET /livez`, with all their parameters."""
    resource = document()["paths"][address]
    return {
        f"{method.upper()} {address}": {
            **operation,
            "parameters": operation.get("parameters", []) + resource.get("parameters", []),
        }
        for method, operation in resource.items()
        if method != "parameters"
    }
