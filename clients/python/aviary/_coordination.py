"""Locks, elections and registrations. Each has a session of its own."""

import asyncio
import itertools
import threading
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any

from ._connection import Request, escape
from ._sender import Sender, log
from ._session import Session, beside, opened
from ._values import ACLEntry, AviaryError, enveloped, expecting


class Lock:
    """A lock that is held, or the leadership in an election."""

    def __init__(self, path: str, entry: dict[str, Any], session: Session) -> None:
        self.path = path
        self.fence = f"{escape(path)};{entry['token']}"
        """Lets a write succeed only while the lock is held."""
        self.zxid: str = entry["zxid"]
        """Is higher for each new holder."""
        self.lost = threading.Event()
        """Is set when the lock is lost, or could expire soon."""
        self._session = session
        self._reason = ""

    @property
    def held(self) -> bool:
        """True only if no other client can have got the lock by an expiry."""
        if self._session.remaining < self._session.timeout / 6:
            ended = self._session.ended
            self._lose(ended.detail if ended else "no leader has renewed its session in time.")
        return not self.lost.is_set()

    def _lose(self, reason: str) -> None:
        self._reason = self._reason or reason
        self.lost.set()


@asynccontextmanager
async def hold(
    sender: Sender, request: Request, path: str, wait: float | None, session_timeout: float
) -> AsyncIterator[Lock]:
    deadline = asyncio.get_running_loop().time() + wait if wait else None
    for turn in itertools.count():
        async with opened(sender, session_timeout, patient=turn > 0 and wait is None) as session:
            try:
                entry = await _acquire(sender, request, session, deadline, patient=wait is None)
            except AviaryError as error:
                if error.code == "session-expired":
                    continue
                raise
            lock = Lock(path, entry, session)
            async with _guard(sender, lock, f"{path}/{entry['token']}"):
                yield lock
            return


async def _acquire(
    sender: Sender, request: Request, session: Session, deadline: float | None, patient: bool
) -> Any:
    request = replace(request, headers=session.headers, repeatable=True)
    send = sender.persist if patient else sender.send
    while (answer := await send(request)).status_code == 202:
        # Asking for the lock again would be a write.
        after = {"Aviary-Min-Zxid": answer.json()["zxid"]}
        read = Request("GET", f"{request.target}/{answer.json()['token']}", {}, after, wait=10)
        try:
            async with asyncio.timeout_at(deadline):
                with expecting("no-node"):
                    while "position" in (await sender.persist(read)).json():
                        pass
        except TimeoutError:
            raise AviaryError("held", "Another client holds the lock.") from None
    # This program may have been paused since the node has answered.
    while session.remaining < session.timeout / 2:
        if session.ended:
            raise session.ended
        await asyncio.sleep(0.1)
    return answer.json()


@asynccontextmanager
async def _guard(sender: Sender, lock: Lock, znode: str) -> AsyncIterator[None]:
    """Cancels the block when the lock is lost, and raises `lock-lost` instead."""
    scope = asyncio.timeout(None)

    async def watch_entry() -> None:
        try:
            while await _exists(sender, znode, lock.zxid):
                pass
            lock._lose("its entry was deleted.")
        except AviaryError as error:
            lock._lose(error.detail)

    async def watch_clock() -> None:
        while lock.held:
            await asyncio.sleep(0.1)
        scope.reschedule(0)

    try:
        async with scope, beside(watch_entry(), watch_clock()):
            yield
        if lock.held:
            return
    except TimeoutError:
        if not scope.expired():
            raise
    finally:
        lock._lose("it was released.")
    raise AviaryError(
        "lock-lost", f"{lock.path} is no longer held: {lock._reason}", outcome="unknown"
    )


async def _exists(sender: Sender, path: str, zxid: str) -> bool:
    """Waits a while for the deletion of a znode that has existed at this zxid."""
    target, after = "/v1/znodes" + escape(path), {"Aviary-Min-Zxid": zxid}
    with expecting("no-node"):
        await sender.persist(Request("GET", target, {"until": "deleted"}, after, wait=10))
        return True
    return False


@asynccontextmanager
async def register(
    sender: Sender,
    path: str,
    value: str | bytes,
    session_timeout: float,
    acl: list[ACLEntry] | None,
) -> AsyncIterator[None]:
    target, query = "/v1/znodes" + escape(path), {"mode": "ephemeral", "parents": True}
    first: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    async def put(headers: dict[str, str]) -> str:
        kind, body = enveloped(value, acl)
        request = Request("PUT", target, query, headers | kind, body, repeatable=True)
        answer = await sender.send(request)
        return answer.headers["Aviary-Zxid"]

    async def keep_during(session: Session) -> None:
        zxid = await put(session.headers)
        if not first.done():
            first.set_result(None)
        while not session.ended:
            if not await _exists(sender, path, zxid):
                # If another program has taken the znode over, it stays with that one.
                with expecting("precondition-failed", "unavailable"):
                    zxid = await put({**session.headers, "If-None-Match": "*"})
                await asyncio.sleep(1)

    async def keep() -> None:
        while True:
            try:
                async with opened(sender, session_timeout) as session:
                    await keep_during(session)
            except Exception as error:
                if not first.done():
                    return first.set_exception(error)
                log.warning("Registering %s again: %s", path, error)
            await asyncio.sleep(1)

    async with beside(keep()):
        await first
        yield
