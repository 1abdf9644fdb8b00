"""Reads that wait for changes, until the client is closed."""

from collections.abc import AsyncGenerator
from typing import Any

from ._connection import Request
from ._json import loads
from ._sender import Sender
from ._values import Event, bytes_of, expecting, tag_of


async def states(sender: Sender, target: str, **query: str) -> AsyncGenerator[Any, None]:
    """A resource now and after each change, and None while it does not exist."""
    query["consistency"], tag = "linearizable", None
    with expecting("closed"):
        while True:
            answer = None
            with expecting("no-node"):
                read = Request("GET", target, query, {"If-None-Match": tag}, wait=10 if tag else 0)
                answer = await sender.persist(read)
            if answer.status_code == 304 if answer else tag == '"0"':
                continue
            tag = tag_of(answer) if answer else '"0"'
            yield loads(answer.content) if answer else None


async def changes(
    sender: Sender, path: str, since: str | None, scope: str
) -> AsyncGenerator[Event, None]:
    wait = 0
    with expecting("closed"):
        while True:
            query = {"path": path, "scope": scope, "since": since, "include": "value"}
            page = (await sender.persist(Request("GET", "/v1/events", query, wait=wait))).json()
            since, wait = page["next"], 10
            for each in page["events"]:
                yield Event(
                    each["path"],
                    bytes_of(each),
                    each["type"],
                    each["zxid"],
                    each.get("stat"),
                    "forgotten" in each,
                )
