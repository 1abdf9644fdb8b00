"""The blocking client. It runs the code of the one for asyncio, so both follow the same rules.

A call runs in its caller's thread. Sessions and subscriptions run in an event loop of the client.
"""

import asyncio
import os
import threading
import time
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, AbstractContextManager, contextmanager, suppress
from functools import wraps
from typing import Any, Concatenate, Literal, ParamSpec, Self, TypeVar, Unpack

from ._client import NO_FENCE, AsyncAviary
from ._config import Config
from ._connection import Options, Values
from ._coordination import Lock
from ._registration import AsyncRegistration, Registration
from ._reusable import Reusable
from ._subscriptions import changes
from ._tasks import cancel
from ._values import ACLEntry, ClosedError, Event, Written, Znode
from ._waiting import run_blocking

P = ParamSpec("P")
T = TypeVar("T")


def _call(
    method: Callable[Concatenate[AsyncAviary, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate["Aviary", P], T]:
    @wraps(method)
    def call(self: "Aviary", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return run_blocking(method(self._client, *args, **kwargs), self._client._sender.lifetime)

    return call


def _iterate(
    method: Callable[Concatenate[AsyncAviary, P], AsyncGenerator[T, None]],
) -> Callable[Concatenate["Aviary", P], Iterator[T]]:
    @wraps(method)
    def iterate(self: "Aviary", /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        yield from self._items(method(self._client, *args, **kwargs))

    return iterate


def _caller() -> tuple[int, int]:
    return os.getpid(), threading.get_ident()


def _require_held(locks: list[Lock]) -> None:
    for lock in locks:
        if not lock.held:
            raise lock._error()


async def _next(items: AsyncGenerator[T, None], locks: list[Lock]) -> T:
    """Waits for the next item while all locks are held."""
    if not locks:
        return await anext(items)
    task = asyncio.ensure_future(anext(items))
    try:
        while not task.done():
            _require_held(locks)
            await asyncio.wait([task], timeout=0.1)
        return task.result()
    finally:
        await cancel([task])


def _enter(
    method: Callable[Concatenate[AsyncAviary, P], AbstractAsyncContextManager[T]],
) -> Callable[Concatenate["Aviary", P], AbstractContextManager[T]]:
    @wraps(method)
    def enter(self: "Aviary", /, *args: P.args, **kwargs: P.kwargs) -> AbstractContextManager[T]:
        return self._reusable(method(self._client, *args, **kwargs))

    return enter


class Aviary:
    """Has the methods of `AsyncAviary`. Threads, greenlets and forked processes may share it."""

    def __init__(self, nodes: Sequence[str] | str | None = None, **options: Unpack[Options]):
        self._client = AsyncAviary(nodes, **options)
        self._loop = self._client._loop
        # The process and thread in the block of each lock.
        self._locks: dict[Lock, tuple[int, int]] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends all calls, subscriptions and sessions. Blocks with a lock end with `lock-lost`."""
        with suppress(ClosedError):
            try:
                self._loop.run(self._client._sender.close())
            finally:
                self._loop.stop()
            while self._loop.has_thread:
                time.sleep(0.005)

    def config(
        self,
        path: str,
        default: Any = None,
        *,
        values: Values | None = None,
        decode: Callable[[dict[str, Any]], Any] | None = None,
        cache: str | os.PathLike[str] | None = None,
        fill: bool = False,
    ) -> Config[Any]:
        """Returns an object that follows the document `path`, also in forked processes.

        Its value is `default` until there is a document. `decode` turns each document into the
        value, or refuses it with an exception. The file `cache` keeps the last good document for
        the next start. With `fill`, missing keys come from `default`.
        Fails only with `bad-path` or `closed`.
        """
        return Config(
            self._client._follower(path, default, values, decode, cache, fill), self._loop, self
        )

    def update(
        self,
        path: str,
        function: Callable[[Znode | None], str | bytes],
        *,
        fence: str = NO_FENCE,
    ) -> Written:
        """Like `AsyncAviary.update`. The function runs in your thread, and may use the client."""
        turn = 0
        while True:
            old = self.get(path)
            if written := self._swap(path, old, function(old), None, fence, turn):
                return written
            turn += 1

    def update_document(
        self,
        path: str,
        function: Callable[[dict[str, Any] | None], dict[str, Any]],
        *,
        values: Values | None = None,
        fence: str = NO_FENCE,
    ) -> Written:
        """Like `update`. The function turns the document's value, or None, into a new one."""
        values, turn = self._client._mode_of_write(values), 0
        while True:
            old = self.get_document(path, values=values)
            new = function(old.value if old else None)
            if written := self._swap(path, old, new, values, fence, turn):
                return written
            turn += 1

    def register(
        self,
        path: str,
        value: str | bytes = "",
        *,
        session_timeout: float = 20,
        acl: list[ACLEntry] | None = None,
    ) -> AbstractContextManager[Registration]:
        """Like `AsyncAviary.register`."""
        return self._reusable(
            self._client.register(path, value, session_timeout=session_timeout, acl=acl)
        )

    def events(
        self,
        path: str,
        *,
        since: str | None = None,
        scope: Literal["node", "children", "subtree"] = "subtree",
    ) -> Iterator[Event]:
        """Like `AsyncAviary.events`."""
        sender = self._client._sender
        for page in self._items(changes(sender, path, since, scope)):
            for event in page:
                if sender.lifetime.is_over:
                    return
                if self._locks:
                    _require_held(self._own_locks())
                yield event

    def _items(self, items: AsyncGenerator[T, None]) -> Iterator[T]:
        with suppress(StopAsyncIteration, ClosedError):
            while True:
                yield self._loop.run(_next(items, self._own_locks()))

    def _own_locks(self) -> list[Lock]:
        return [lock for lock, owner in self._locks.copy().items() if owner == _caller()]

    def _reusable(self, context: AbstractAsyncContextManager[Any]) -> Reusable[Any]:
        return Reusable(lambda: self._block(context))

    @contextmanager
    def _block(self, context: AbstractAsyncContextManager[Any]) -> Iterator[Any]:
        value = None
        try:
            with self._loop.enter(context) as value:
                if isinstance(value, Lock):
                    self._locks[value] = _caller()
                    try:
                        with value._reporting_loss():
                            yield value
                    finally:
                        del self._locks[value]
                elif isinstance(value, AsyncRegistration):
                    yield Registration(value, self._loop)
                else:
                    yield value
        except Exception as error:
            # The loop's task does not see the block's error.
            if isinstance(value, Lock):
                value._check_release(error)
            raise

    request = _call(AsyncAviary.request)
    get = _call(AsyncAviary.get)
    children = _call(AsyncAviary.children)
    set = _call(AsyncAviary.set)
    create = _call(AsyncAviary.create)
    delete = _call(AsyncAviary.delete)
    transaction = _call(AsyncAviary.transaction)
    get_document = _call(AsyncAviary.get_document)
    put_document = _call(AsyncAviary.put_document)
    patch_document = _call(AsyncAviary.patch_document)
    leader = _call(AsyncAviary.leader)
    live = _iterate(AsyncAviary.live)
    leaders = _iterate(AsyncAviary.leaders)
    session = _enter(AsyncAviary.session)
    lock = _enter(AsyncAviary.lock)
    elect = _enter(AsyncAviary.elect)
    _swap = _call(AsyncAviary._swap)
