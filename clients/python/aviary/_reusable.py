"""The objects that `lock`, `elect`, `session` and `register` return. Each `with` begins anew."""

import asyncio
import inspect
import os
import sys
import threading
import warnings
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from dataclasses import dataclass
from functools import wraps
from types import FrameType
from typing import Any, Generic, ParamSpec, TypeVar

P = ParamSpec("P")
R = TypeVar("R")
T = TypeVar("T")


@dataclass(eq=False)
class _Caller:
    """Who enters or leaves a block."""

    pid: int
    runner: object
    """The task, or else the thread or greenlet."""
    call: object
    """Identifies one run of a function. The frame itself would keep its variables alive."""

    @staticmethod
    def of(method: FrameType) -> "_Caller":
        """Returns the caller of the method that runs in this frame."""
        try:
            task = asyncio.current_task()
        except RuntimeError:
            task = None
        runner = task or threading.get_ident()
        if not (frame := method.f_back):
            return _Caller(os.getpid(), runner, call=object())
        # Another thread or task can resume a generator, as FastAPI does with a dependency.
        can_move = frame.f_code.co_flags & (inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR)
        call = id(frame), frame.f_code, None if can_move else runner
        return _Caller(os.getpid(), runner, call)


class _OpenBlocks(Generic[T]):
    """Finds the block that an exit ends, since Python does not tell `__exit__` which one it is.

    Threads share this without a lock, which a fork could leave locked. Whoever removes a block
    owns it.
    """

    def __init__(self) -> None:
        self._contexts: dict[_Caller, T] = {}
        # The names of a module may be gone when this is needed.
        self._is_finalizing = sys.is_finalizing

    def add(self, context: T) -> None:
        """Call this directly from the method that enters."""
        self._contexts[_Caller.of(sys._getframe(1))] = context

    def take(self) -> T | None:
        """Call this directly from the method that leaves."""
        while openers := [*self._contexts.copy()]:
            if self._is_finalizing():
                opener = openers[-1]
            else:
                opener = _opener(openers, leaver=_Caller.of(sys._getframe(1)))
            if (context := self._contexts.pop(opener, None)) is not None:
                return context
        return None


def _opener(openers: list[_Caller], leaver: _Caller) -> _Caller:
    """Chooses among those who have entered, the oldest first."""
    local = [each for each in openers if each.pid == leaver.pid] or openers
    # A `with` statement enters and leaves in one call. An `ExitStack` only stays with its runner.
    own = [each for each in local if each.call == leaver.call]
    own = own or [each for each in local if each.runner == leaver.runner]
    # An exclusive lock has several blocks only if the older ones have lost it.
    return own[-1] if own else local[0]


def _runs_after_its_call(function: Callable[..., object]) -> bool:
    return (
        inspect.iscoroutinefunction(function)
        or inspect.isgeneratorfunction(function)
        or inspect.isasyncgenfunction(function)
    )


class Reusable(AbstractContextManager[T]):
    """Makes a context for each block, and for each call of a function that it decorates."""

    def __init__(self, make: Callable[[], AbstractContextManager[T]]) -> None:
        self._make = make
        self._open: _OpenBlocks[AbstractContextManager[T]] = _OpenBlocks()

    def __enter__(self) -> T:
        context = self._make()
        value = context.__enter__()
        self._open.add(context)
        return value

    def __exit__(self, *failure: Any) -> bool | None:
        context = self._open.take()
        return context.__exit__(*failure) if context else False

    def __call__(self, function: Callable[P, R]) -> Callable[P, R]:
        if _runs_after_its_call(function):
            raise TypeError(
                "this decorator ends before the body of a generator or an `async def` runs; "
                "use `with` inside the body, or `AsyncAviary`"
            )

        @wraps(function)
        def call(*args: P.args, **kwargs: P.kwargs) -> R:
            with self._make():
                return function(*args, **kwargs)

        return call


class AsyncReusable(AbstractAsyncContextManager[T]):
    """Like `Reusable`. It warns with `unused_warning` if it is dropped without a block."""

    def __init__(
        self, make: Callable[[], AbstractAsyncContextManager[T]], *, unused_warning: str = ""
    ) -> None:
        self._make = make
        self._unused_warning = unused_warning
        self._open: _OpenBlocks[AbstractAsyncContextManager[T]] = _OpenBlocks()

    def __del__(self) -> None:
        if self._unused_warning:
            warnings.warn(self._unused_warning, RuntimeWarning, stacklevel=2)

    async def __aenter__(self) -> T:
        context = self._use()
        value = await context.__aenter__()
        self._open.add(context)
        return value

    async def __aexit__(self, *failure: Any) -> bool | None:
        context = self._open.take()
        return await context.__aexit__(*failure) if context else False

    def __call__(self, function: Callable[P, Awaitable[R]]) -> Callable[P, Coroutine[Any, Any, R]]:
        @wraps(function)
        async def call(*args: P.args, **kwargs: P.kwargs) -> R:
            async with self._use():
                return await function(*args, **kwargs)

        return call

    def _use(self) -> AbstractAsyncContextManager[T]:
        self._unused_warning = ""
        return self._make()
