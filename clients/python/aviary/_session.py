"""Sessions, which renew themselves."""

import asyncio
from collections.abc import AsyncIterator, Collection, Coroutine
from contextlib import asynccontextmanager
from typing import Any

from ._connection import Request
from ._sender import Sender, Stopwatch, log
from ._values import AviaryError, expecting


@asynccontextmanager
async def beside(*works: Coroutine[Any, Any, None]) -> AsyncIterator[None]:
    """Runs tasks during a block. Unlike a task group, it leaves the block's exception as it is."""
    tasks = [asyncio.create_task(work) for work in works]
    try:
        yield
    finally:
        await cancel(tasks)


async def cancel(tasks: Collection[asyncio.Task[Any]]) -> None:
    """Ends tasks. One cancellation can get lost if httpx connects at the same moment."""
    while running := [task for task in tasks if task.cancel()]:
        await asyncio.wait(running, timeout=0.2)


class Session:
    """Owns ephemeral znodes."""

    def __init__(self, sender: Sender, opened: dict[str, Any], age: Stopwatch) -> None:
        self.id: str = opened["id"]
        self.timeout: float = opened["timeoutMs"] / 1000
        self.headers: dict[str, str] = {"Aviary-Session": opened["token"]}
        self.ended: AviaryError | None = None
        """Why the session has ended."""
        self._sender = sender
        # The time since the last confirmed renewal was sent.
        self._age = age

    @property
    def remaining(self) -> float:
        """The seconds for which the session certainly exists."""
        return 0 if self.ended else self.timeout - self._age.elapsed

    async def _keep_alive(self) -> None:
        target, patience = f"/v1/sessions/{self.id}/keepalive", min(self.timeout / 8, 5)
        request = Request("POST", target, {}, self.headers, repeatable=True, patience=patience)
        try:
            while not self.ended:
                await asyncio.sleep(self.timeout / 6 - self._age.elapsed)
                age = Stopwatch()
                with expecting("unavailable"):
                    await self._sender.send(request, timeout=0)
                    self._age = age
        except AviaryError as error:
            self.ended = error

    async def _close(self) -> None:
        self.ended = self.ended or AviaryError("session-expired", "The session was closed.")
        request = Request("DELETE", f"/v1/sessions/{self.id}", {}, self.headers, repeatable=True)
        try:
            with expecting("session-expired"):
                await self._sender.send(request, timeout=3)
        except AviaryError as error:
            log.warning("The session could not be closed, and will expire: %s", error.detail)


@asynccontextmanager
async def opened(sender: Sender, timeout: float, patient: bool = False) -> AsyncIterator[Session]:
    age, body = Stopwatch(), {"timeout": f"{1000 * timeout:.0f}ms"}
    request = Request("POST", "/v1/sessions", body=body, repeatable=True)
    answer = await (sender.persist(request) if patient else sender.send(request))
    session = Session(sender, answer.json(), age)
    try:
        async with beside(session._keep_alive()):
            yield session
    finally:
        # Locks and ephemerals must go even if the task is cancelled again.
        closing, cancellation = asyncio.create_task(session._close()), None
        while not closing.done():
            try:
                await asyncio.wait([closing])
            except asyncio.CancelledError as error:
                cancellation = error
        if cancellation:
            raise cancellation
