"""Reads that wait for changes, until the client is closed."""

import asyncio
from collections.abc import AsyncGenerator
from typing import Any

from ._connection import Request
from ._json import copied
from ._reader import Reader
from ._response import Response
from ._sender import Sender
from ._tasks import cancel
from ._values import Event, bytes_of, expecting

_PAGE = 5000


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
    spread = sender.spread()

    async def read(cursor: str | None, wait: int) -> Response:
        query = {"path": path, "scope": scope, "since": cursor, "include": "value", "limit": _PAGE}
        # At another node, "now" could be before the client's last write.
        via = sender if sender.writes and not cursor else spread
        return await via.persist(
            Request("GET", "/v1/events", query, wait=wait, subscribes=bool(wait))
        )

    ahead: list[asyncio.Task[Response]] = []
    with expecting("closed"):
        try:
            page = (await read(since, 0)).json()
            while True:
                # After a full page, the node prepares the next one while the caller has this one.
                if len(page["events"]) >= _PAGE:
                    ahead.append(asyncio.create_task(read(page["next"], 0)))
                    # The caller may leave before it has seen a failure.
                    ahead[0].add_done_callback(lambda task: task.cancelled() or task.exception())
                    await asyncio.sleep(0)
                yield [*map(_event, page["events"])]
                page = (await (ahead.pop() if ahead else read(page["next"], 10))).json()
        finally:
            await cancel(ahead)


def _event(told: dict[str, Any]) -> Event:
    return Event(
        told["path"],
        bytes_of(told),
        told["type"],
        told["zxid"],
        told.get("stat"),
        "forgotten" in told,
    )
