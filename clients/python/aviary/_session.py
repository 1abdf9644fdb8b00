"""Sessions, which renew themselves."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any

from ._connection import Request
from ._sender import ALLOWANCE, Sender, log
from ._tasks import beside, finish
from ._time import Stopwatch, pause
from ._values import AviaryError, expecting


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
        self._closing_timeout: float = ALLOWANCE
        sender.sessions[self._close] = os.getpid()

    @property
    def remaining(self) -> float:
        """The seconds for which the session certainly exists."""
        return 0 if self.ended else self.timeout - self._age.elapsed

    def _request(self, method: str, suffix: str = "") -> Request:
        target = f"/v1/sessions/{self.id}{suffix}"
        return Request(method, target, {}, self.headers, repeatable=True, urgent=True)

    async def _keep_alive(self) -> None:
        request = replace(self._request("POST", "/keepalive"), patience=min(self.timeout / 8, 5))
        failures = 0
        while True:
            await asyncio.sleep(self.timeout / 6 - self._age.elapsed)
            if self.ended:
                return
            age = Stopwatch()
            try:
                await self._sender.send(request, timeout=0)
                self._age, failures = age, 0
            except AviaryError as error:
                if error.code not in ("unavailable", "certificate"):
                    self.ended = error
                await asyncio.sleep(min(pause(failures), self.timeout / 12))
                failures += 1

    async def _close(self) -> None:
        self.ended = self.ended or AviaryError("session-expired", "The session was closed.")
        if self._sender.sessions.get(self._close) != os.getpid():
            return
        try:
            with expecting("session-expired", "closed"):
                await self._sender.deliver(self._request("DELETE"), self._closing_timeout)
        except AviaryError as error:
            log.warning("The session could not be closed, and will expire: %s", error.detail)
        self._sender.sessions.pop(self._close, None)


async def open_session(sender: Sender, timeout: float, within: float | None) -> Session:
    """Opens a session `within` so many seconds, by default the client's timeout."""
    age, body = Stopwatch(), {"timeout": f"{1000 * timeout:.0f}ms"}
    answer = await sender.send(Request("POST", "/v1/sessions", body=body, repeatable=True), within)
    return Session(sender, answer.json(), age)


@asynccontextmanager
async def opened(
    sender: Sender, timeout: float, within: float | None = None
) -> AsyncIterator[Session]:
    """Like `open_session`, for a block."""
    session = await open_session(sender, timeout, within)
    try:
        async with beside(session._keep_alive()):
            yield session
    finally:
        # Locks and ephemerals must go even if the task is cancelled again.
        await finish(session._close())
