"""Locks and elections. A session serves one contender at a time."""

import asyncio
import math
import threading
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from dataclasses import replace
from typing import Any

from ._connection import Request, escape, finite
from ._idle_sessions import IdleSessions, Loan
from ._sender import ALLOWANCE, Sender, source_of
from ._session import Session
from ._tasks import beside, cancel, finish
from ._threads import Event
from ._time import Stopwatch, pause
from ._values import AviaryError, expecting

# The part of the allowance that is kept for leaving the queue.
_LEAVING = 0.5
# A block that ends within so many seconds needs no watch, because its release finds a deletion.
_WATCH_DELAY = 0.1
# For how long the first request waits for its turn. A node asks a quorum before it grants the lock
# after a wait, so a short turn needs no further request.
_FIRST_WAIT = 1


class Lock:
    """A lock that is held, or the leadership in an election."""

    def __init__(self, path: str, entry: dict[str, Any], session: Session) -> None:
        self.path = path
        self.fence = f"{escape(path)};{entry['token']}"
        """Lets a write succeed only while the lock is held."""
        self.zxid: str = entry["zxid"]
        """Is higher for each new holder."""
        self.lost: threading.Event = Event()
        """Is set when the lock is lost, or could expire soon."""
        self._session = session
        self._reason = ""
        self._was_missing_at_release = False

    @property
    def held(self) -> bool:
        """True only if no other client can have got the lock by an expiry."""
        if self._session._sender.lifetime.is_over:
            self._lose("the client was closed.")
        if self._session.remaining < self._session.timeout / 6:
            ended = self._session.ended
            self._lose(ended.detail if ended else "no leader has renewed its session in time.")
        return not self.lost.is_set()

    def _lose(self, reason: str) -> None:
        # This ends the renewals. After a release, the session may serve another lock.
        if not self._reason:
            self._session.ended = self._session.ended or AviaryError("session-expired", reason)
        self._end(reason)

    def _end(self, reason: str) -> None:
        self._reason = self._reason or reason
        if not self.lost.is_set():
            self.lost.set()

    def _error(self) -> AviaryError:
        detail = f"{self.path} is no longer held: {self._reason}"
        return AviaryError("lock-lost", detail, outcome="unknown")

    @contextmanager
    def _reporting_loss(self) -> Iterator[None]:
        """Ends a block with `lock-lost` if the lock is lost, with its own error as the cause."""
        try:
            yield
        except Exception as error:
            if isinstance(error, AviaryError):
                if error.code == "lock-lost":
                    raise
                if error.code == "fence-lost" and error._fence == self.fence:
                    self._lose("a node has refused its fence.")
            if self.held:
                raise
            raise self._error() from error
        if not self.held:
            raise self._error()

    def _check_release(self, error: Exception | None) -> None:
        """Raises `lock-lost` for a loss that only the release has found. `error` is the block's."""
        is_reported = isinstance(error, AviaryError) and error.code == "lock-lost"
        if self._was_missing_at_release and not is_reported:
            raise self._error() from error


class _Wait:
    """The seconds that a contender has left."""

    def __init__(self, seconds: float | None, timeout: float) -> None:
        self._seconds, self._watch = math.inf if seconds is None else max(seconds, 0), Stopwatch()
        # A contender that does not queue makes an ordinary call.
        self._overtime = (0 if self._seconds else timeout) + ALLOWANCE - _LEAVING

    @property
    def in_queue(self) -> float:
        return self._seconds - self._watch.elapsed

    @property
    def for_answer(self) -> float:
        return self.in_queue + self._overtime


@asynccontextmanager
async def hold(
    idle: IdleSessions, request: Request, path: str, wait: float | None, session_timeout: float
) -> AsyncIterator[Lock]:
    sender = idle.sender
    left = _Wait(wait, sender.timeout)
    while True:
        async with AsyncExitStack() as stack:
            session = None
            try:
                loan = await stack.enter_async_context(
                    idle.borrowed(session_timeout, left.for_answer)
                )
                session = loan.session
                entry = await _acquire(sender, request, loan, left)
            except AviaryError as error:
                if session:
                    session._closing_timeout = min(max(left.for_answer, 0) + _LEAVING, ALLOWANCE)
                if error.code not in ("session-expired", "zxid-diverged"):
                    # An entry ends with its session.
                    error.outcome = "not-applied"
                    raise
            else:
                lock = Lock(path, entry, session)
                try:
                    async with (
                        _watched(sender, lock, loan, request.target, entry["token"]),
                        _guard(lock),
                    ):
                        yield lock
                except Exception as error:
                    lock._check_release(error)
                    raise
                lock._check_release(None)
                return
        await asyncio.sleep(pause(0))


async def _acquire(sender: Sender, request: Request, loan: Loan, left: _Wait) -> Any:
    session = loan.session
    request = replace(request, headers=session.headers, repeatable=True)
    first_wait = _FIRST_WAIT if left.in_queue > _FIRST_WAIT else 0
    while True:
        try:
            answer = await sender.send(replace(request, first_wait=first_wait), left.for_answer)
        except AviaryError as error:
            if not first_wait or error.code != "no-node":
                raise
            # The entry was deleted during the wait, perhaps after a lost request.
            loan.has_stray_request = True
            continue
        finally:
            first_wait = 0
        loan.has_stray_request |= not source_of(answer).is_first_attempt
        entry = answer.json()
        if answer.status_code != 202:
            break
        try:
            async with asyncio.timeout(finite(left.in_queue)):
                is_first = await _wait_for_turn(sender, request.target, entry)
        except TimeoutError:
            raise AviaryError("held", "Another client holds the lock.") from None
        # A node may still withdraw the entry for a lost request. Only a write rules that out.
        if is_first and not loan.has_stray_request:
            break
    # This program may have been paused since the node has answered.
    while session.remaining < session.timeout / 2:
        if session.ended:
            raise session.ended
        if left.for_answer <= 0:
            raise AviaryError("unavailable", "No leader has renewed the session in time.")
        await asyncio.sleep(0.1)
    return entry


async def _wait_for_turn(sender: Sender, queue: str, entry: Any) -> bool:
    """False if the entry is gone. Asking for the lock again would be a write."""
    # A local read proves nothing: a lagging node may call a deleted entry the first.
    current, after = {"consistency": "linearizable"}, {"Aviary-Min-Zxid": entry["zxid"]}
    read = Request("GET", f"{queue}/{entry['token']}", current, after, wait=10)
    with expecting("no-node"):
        while "position" in (await sender.persist(read)).json():
            pass
        return True
    return False


@asynccontextmanager
async def _watched(
    sender: Sender, lock: Lock, loan: Loan, queue: str, token: str
) -> AsyncIterator[None]:
    """Watches the lock's entry once the block has run for a moment, and deletes it afterwards."""
    watches: list[asyncio.Task[None]] = []

    async def watch_entry() -> None:
        try:
            while lock.held and await exists(sender, f"{lock.path}/{token}", lock.zxid):
                pass
            lock._lose("its entry was deleted.")
        except AviaryError as error:
            lock._lose(error.detail)

    async def release() -> None:
        try:
            entry = f"{queue}/{token}"
            if loan.session.ended:
                return
            if await _delete(sender, lock, entry, was_watched=bool(watches)):
                loan.is_entry_deleted = True
                if watches:
                    # The deletion answers the watch. Cancelling it would close its connection.
                    await asyncio.wait(watches, timeout=_LEAVING)
        finally:
            await cancel(watches)

    timer = asyncio.get_running_loop().call_later(
        _WATCH_DELAY, lambda: watches.append(asyncio.create_task(watch_entry()))
    )
    try:
        yield
    finally:
        timer.cancel()
        await finish(release())


async def _delete(sender: Sender, lock: Lock, entry: str, *, was_watched: bool) -> bool:
    """Returns whether a node has confirmed it. Otherwise the entry must end with its session."""
    session = lock._session
    request = Request("DELETE", entry, {}, session.headers, repeatable=True, urgent=True)
    watch = Stopwatch()
    try:
        await sender.send(request, ALLOWANCE)
    except AviaryError as error:
        session._closing_timeout = max(ALLOWANCE - watch.elapsed, _LEAVING)
        # A proxy's second copy of the request finds no entry either, so a watch knows better.
        is_missing = not was_watched and error.code in ("no-node", "session-expired")
        # An earlier attempt, or an expiry after the block, can also have removed the entry.
        if is_missing and error.outcome == "not-applied" and session.remaining > 0:
            lock._was_missing_at_release = True
            lock._reason = "its entry was deleted."
        return False
    return True


@asynccontextmanager
async def _guard(lock: Lock) -> AsyncIterator[None]:
    """Cancels the block when the lock is lost, and raises `lock-lost` instead."""
    scope = asyncio.timeout(None)

    async def watch_clock() -> None:
        while lock.held:
            await asyncio.sleep(0.1)
        scope.reschedule(0)

    try:
        async with scope, beside(watch_clock()):
            with lock._reporting_loss():
                yield
        return
    except TimeoutError:
        if not scope.expired():
            raise
    finally:
        lock._end("it was released.")
    raise lock._error()


async def exists(sender: Sender, path: str, zxid: str) -> bool:
    """Waits a while for the deletion of a znode that has existed at this zxid."""
    target, after = "/v1/znodes" + escape(path), {"Aviary-Min-Zxid": zxid}
    with expecting("no-node"):
        query = {"until": "deleted", "consistency": "local"}
        await sender.persist(Request("GET", target, query, after, wait=10))
        return True
    return False
