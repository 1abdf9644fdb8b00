"""Reads that wait for changes, until the client is closed."""

from collections.abc import AsyncGenerator
from typing import Any

from ._connection import Request
from ._json import copied
from ._reader import Reader
from ._sender import Sender
from ._values import Event, bytes_of, expecting


async def states(sender: Sender, target: str, **query: str) -> AsyncGenerator[Any, None]:
    """A resource now and after each change, and None while it does not exist."""
    reader = Reader(sender, target, **query)
    with expecting("closed"):
        while True:
            tag = reader.tag
            await reader.read(waits=bool(tag))
            if reader.tag != tag:
                yield copied(reader.document)


async def changes(
    sender: Sender, path: str, since: str | None, scope: str
) -> AsyncGenerator[list[Event], None]:
    """The events, a page at a time."""
    wait, spread = 0, sender.spread()
    with expecting("closed"):
        while True:
            query = {
                "path": path,
                "scope": scope,
                "since": since,
                "include": "value",
                "limit": 5000,
            }
            # At another node, "now" could be before the client's last write.
            via = sender if sender.writes and not since else spread
            request = Request("GET", "/v1/events", query, wait=wait, subscribes=bool(wait))
            page = (await via.persist(request)).json()
            since, wait = page["next"], 10
            yield [
                Event(
                    each["path"],
                    bytes_of(each),
                    each["type"],
                    each["zxid"],
                    each.get("stat"),
                    "forgotten" in each,
                )
                for each in page["events"]
            ]
