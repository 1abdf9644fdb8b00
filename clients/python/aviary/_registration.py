"""Ephemeral znodes that come back after their session has expired."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from ._connection import Request, escape, log
from ._coordination import exists
from ._loop import Loop
from ._sender import Sender
from ._session import Session, opened
from ._tasks import beside
from ._values import ACLEntry, AviaryError, ClosedError, check_value, enveloped, expecting


def _is_worth_repeating(error: AviaryError) -> bool:
    """After a lost copy, only a write with a new key can take a new token."""
    needs_new_token = error.code == "unauthenticated" and error.outcome == "unknown"
    return needs_new_token or error.code in ("session-expired", "unavailable", "slot-lost")


class AsyncRegistration:
    """What the block of `AsyncAviary.register` gets."""

    def __init__(
        self, sender: Sender, path: str, value: str | bytes, acl: list[ACLEntry] | None
    ) -> None:
        self._sender, self._path, self._value, self._acl = sender, path, value, acl
        self._has_ended = False
        self._session: Session | None = None
        self._writing = asyncio.Lock()

    async def set(self, value: str | bytes) -> None:
        """Changes the znode's value, also for later sessions. It waits through an outage.

        Fails with a node's refusal, such as `too-large`, or with `closed` after the block.
        """
        check_value(value)
        has_warned = False
        while not self._has_ended and not self._sender.lifetime.is_over:
            async with self._writing:
                if self._session and not self._session.ended:
                    try:
                        # The key keeps a late copy from replacing a newer value.
                        await self._sender.once(self._put(value, self._session.headers))
                        self._value = value
                        return
                    except AviaryError as error:
                        if not _is_worth_repeating(error):
                            raise
                        if not has_warned:
                            log.warning("Aviary keeps trying to change %s: %s", self._path, error)
                        has_warned = True
            await asyncio.sleep(0.5)
        raise ClosedError("closed", "The registration has ended.")

    def _put(self, value: str | bytes, headers: dict[str, str]) -> Request:
        kind, body = enveloped(value, self._acl)
        target, query = "/v1/znodes" + escape(self._path), {"mode": "ephemeral", "parents": True}
        return Request("PUT", target, query, headers | kind, body, repeatable=True)

    async def _create(self, headers: dict[str, str]) -> str:
        async with self._writing:
            answer = await self._sender.persist(self._put(self._value, headers))
        return answer.headers["Aviary-Zxid"]

    async def _keep_during(self, session: Session, first: asyncio.Future[None]) -> None:
        zxid = await self._create(session.headers)
        self._session = session
        if not first.done():
            first.set_result(None)
        while not session.ended:
            if not await exists(self._sender, self._path, zxid):
                # If another program has taken the znode over, it stays with that one.
                with expecting("precondition-failed"):
                    zxid = await self._create({**session.headers, "If-None-Match": "*"})
                await asyncio.sleep(1)

    async def _keep(self, session_timeout: float, first: asyncio.Future[None]) -> None:
        while True:
            try:
                async with opened(self._sender, session_timeout, float("inf")) as session:
                    await self._keep_during(session, first)
            except Exception as error:
                has_expired = isinstance(error, AviaryError) and error.code == "session-expired"
                if not first.done() and not has_expired:
                    return first.set_exception(error)
                if isinstance(error, ClosedError):
                    return
                log.warning("Registering %s again: %s", self._path, error)
            await asyncio.sleep(1)

    @asynccontextmanager
    async def _kept(self, session_timeout: float) -> AsyncIterator["AsyncRegistration"]:
        escape(self._path)
        self._sender = self._sender.spread()
        first: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        try:
            async with beside(self._keep(session_timeout, first)):
                await first
                yield self
        finally:
            self._has_ended = True


class Registration:
    """What the block of `Aviary.register` gets."""

    def __init__(self, registration: AsyncRegistration, loop: Loop) -> None:
        self._registration, self._loop = registration, loop

    def set(self, value: str | bytes) -> None:
        """Like `AsyncRegistration.set`."""
        self._loop.run(self._registration.set(value))
