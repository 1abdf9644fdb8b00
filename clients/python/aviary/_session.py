"""Sessions, which renew themselves."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from typing import Any

from ._connection import Request, log
from ._loop import start_task
from ._renewal_plan import Attempt, RenewalPlan
from ._sender import ALLOWANCE, Sender, source_of
from ._tasks import beside, cancel, finish
from ._time import Stopwatch
from ._values import AviaryError, expecting

# A new leader gives each session its whole timeout again, so no outage is sure to end one.
_LONGEST_LATE_CLOSING = 3600


class Session:
    """Owns ephemeral znodes."""

    def __init__(self, sender: Sender, opened: dict[str, Any], age: Stopwatch, opener: str) -> None:
        self.id: str = opened["id"]
        self.timeout: float = opened["timeoutMs"] / 1000
        self.headers: dict[str, str] = {"Aviary-Session": opened["token"]}
        self.ended: AviaryError | None = None
        """Why the session has ended."""
        self._sender = sender
        # The time since the last confirmed renewal was sent.
        self._age = age
        self._plan = RenewalPlan(sender.spread().nodes, opener, self.timeout, sender.known)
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
        running: set[asyncio.Task[None]] = set()
        try:
            while not self.ended:
                if (age := self._age.elapsed) < self.timeout / 6:
                    await asyncio.sleep(self.timeout / 6 - age)
                    continue
                attempt = self._plan.next(age)
                task = asyncio.create_task(self._renew(attempt))
                running.add(task)
                task.add_done_callback(running.discard)
                await asyncio.wait([task], timeout=attempt.head_start)
                if task.done() and self._age.elapsed >= self.timeout / 6:
                    await asyncio.sleep(self._plan.pause_after_failure())
        finally:
            await cancel(running)

    async def _renew(self, attempt: Attempt) -> None:
        request = replace(self._request("POST", "/keepalive"), patience=attempt.patience)
        age = Stopwatch()
        try:
            await self._sender.only(attempt.node).send(request, timeout=0)
        except AviaryError as error:
            has_file = self._sender.token.can_change
            if self._plan.is_final(error.code, attempt.node, self._age.elapsed, has_file):
                self.ended = self.ended or error
            return
        if age.elapsed < self._age.elapsed:
            self._age = age
        self._plan.confirmed(attempt.node)

    async def _close(self) -> None:
        self.ended = self.ended or AviaryError("session-expired", "The session was closed.")
        if self._sender.sessions.get(self._close) != os.getpid():
            return
        try:
            with expecting("session-expired", "closed"):
                await self._sender.deliver(self._request("DELETE"), self._closing_timeout)
        except AviaryError as error:
            log.warning("The session could not be closed, and will expire: %s", error.detail)
            if error.code == "unavailable" and not self._sender.lifetime.is_over:
                start_task(self._close_after_outage())
        self._sender.sessions.pop(self._close, None)

    async def _close_after_outage(self) -> None:
        """The block that has used the session is over, so its locks may go at any moment."""
        # The warning about the first attempt stands for this one too.
        with suppress(AviaryError):
            request = replace(self._request("DELETE"), patience=1)
            await self._sender.send(request, _LONGEST_LATE_CLOSING)


async def open_session(sender: Sender, timeout: float, within: float | None) -> Session:
    """Opens a session `within` so many seconds, by default the client's timeout."""
    age, body = Stopwatch(), {"timeout": f"{1000 * timeout:.0f}ms"}
    answer = await sender.send(Request("POST", "/v1/sessions", body=body, repeatable=True), within)
    return Session(sender, answer.json(), age, source_of(answer).node)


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
