"""How a call waits: in an event loop, or by blocking its caller.

A blocking call runs the same coroutines as an asynchronous one. They wait only through this module
and `_socket_link`, which then block, so the coroutines never yield.
"""

import asyncio
import time
from collections import deque
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any, TypeVar

from ._tasks import Lifetime
from ._threads import Waiter

T = TypeVar("T")

# The client of the blocking call that this thread or greenlet is making.
_caller: ContextVar[Lifetime | None] = ContextVar("aviary.caller", default=None)
# So often, a blocking call looks whether its client was closed.
_SLICE = 0.1


class Interrupted(BaseException):
    """Ends a blocking call whose client is closed, as a cancellation ends a task."""


def is_blocking() -> bool:
    return _caller.get() is not None


def run_blocking(work: Coroutine[Any, Any, T], lifetime: Lifetime) -> T:
    earlier = _caller.set(lifetime)
    try:
        work.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        _caller.reset(earlier)
    raise AssertionError("a blocking call has waited for an event loop")


@contextmanager
def outside_blocking_call() -> Iterator[None]:
    """For passing work to an event loop, whose tasks copy the caller's context."""
    earlier = _caller.set(None)
    try:
        yield
    finally:
        _caller.reset(earlier)


def slices(seconds: float) -> Iterator[float]:
    """Divides a blocking wait, and raises `Interrupted` between its parts."""
    end, left = time.monotonic() + seconds, seconds
    while left > 0:
        yield min(left, _SLICE)
        if (lifetime := _caller.get()) and lifetime.is_over:
            raise Interrupted
        left = end - time.monotonic()


async def sleep(seconds: float) -> None:
    if not is_blocking():
        return await asyncio.sleep(seconds)
    for part in slices(seconds):
        time.sleep(part)


class BlockingSemaphore:
    """For threads and greenlets, which get their turns in order."""

    def __init__(self, count: int) -> None:
        self._free = deque([None] * count)
        self._waiting: deque[Waiter] = deque()

    def acquire(self, within: float) -> bool:
        if not self._waiting:
            with suppress(IndexError):
                self._free.pop()
                return True
        waiter = Waiter()
        self._waiting.append(waiter)
        self._hand_over()
        is_woken = False
        try:
            is_woken = any(waiter.wait_for(part) for part in slices(within))
        finally:
            if not is_woken:
                self._leave(waiter)
        return is_woken

    def release(self) -> None:
        self._free.append(None)
        self._hand_over()

    def _leave(self, waiter: Waiter) -> None:
        try:
            self._waiting.remove(waiter)
        except ValueError:
            # Its turn has just come.
            self.release()

    def _hand_over(self) -> None:
        while self._waiting:
            try:
                self._free.pop()
            except IndexError:
                return
            try:
                self._waiting.popleft().wake()
            except IndexError:
                self._free.append(None)
