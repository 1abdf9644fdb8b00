"""The blocking client. It runs the one for asyncio in a thread, so both follow the same rules."""

from collections.abc import AsyncGenerator, Callable, Coroutine, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from functools import wraps
from typing import Any, Concatenate, ParamSpec, Self, TypeVar, Unpack

from ._client import AsyncAviary
from ._connection import Options
from ._loop import Loop

P = ParamSpec("P")
T = TypeVar("T")


def _call(
    method: Callable[Concatenate[AsyncAviary, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate["Aviary", P], T]:
    @wraps(method)
    def call(self: "Aviary", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return self._loop.run(method(self._client, *args, **kwargs))

    return call


def _iterate(
    method: Callable[Concatenate[AsyncAviary, P], AsyncGenerator[T, None]],
) -> Callable[Concatenate["Aviary", P], Iterator[T]]:
    @wraps(method)
    def iterate(self: "Aviary", /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        items = method(self._client, *args, **kwargs)

        async def next_item() -> T:
            return await anext(items)

        while True:
            yield self._loop.run(next_item())

    return iterate


def _enter(
    method: Callable[Concatenate[AsyncAviary, P], AbstractAsyncContextManager[T]],
) -> Callable[Concatenate["Aviary", P], AbstractContextManager[T]]:
    @wraps(method)
    def enter(self: "Aviary", /, *args: P.args, **kwargs: P.kwargs) -> AbstractContextManager[T]:
        return self._loop.enter(method(self._client, *args, **kwargs))

    return enter


class Aviary:
    """Has the methods of `AsyncAviary`. Threads may share it, but forked processes may not."""

    def __init__(self, nodes: Sequence[str] | str | None = None, **options: Unpack[Options]):
        self._client = AsyncAviary(nodes, **options)
        self._loop = Loop()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._loop.close(self._client.close())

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
    events = _iterate(AsyncAviary.events)
    session = _enter(AsyncAviary.session)
    lock = _enter(AsyncAviary.lock)
    elect = _enter(AsyncAviary.elect)
    register = _enter(AsyncAviary.register)
