"""How a call waits: in an event loop, or by blocking its caller.

A blocking call runs the same coroutines as an asynchronous one. They wait only through this module
and `_socket_link`, which then block, so the coroutines never yield.
"""

import asyncio
import os
import time
from collections import deque
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any, TypeVar

from ._tasks import Lifetime
from ._threads import Waiter

T = TypeVar("T")

# The client and the process of the blocking call that this thread or greenlet is making.
_caller: ContextVar[tuple[Lifetime, int] | None] = ContextVar("aviary.caller", default=None)
# So often, a blocking call looks whether its client was closed.
_SLICE = 0.1


class Interrupted(BaseException):
    """Ends a blocking call whose client is closed, as a cancellation ends a task."""


class SilenceError(TimeoutError):
    """A wait for the network has run out. A signal's handler can raise other `TimeoutError`s."""


def is_blocking() -> bool:
    return _caller.get() is not None


def run_blocking(work: Coroutine[Any, Any, T], lifetime: Lifetime) -> T:
    earlier = _caller.set((lifetime, os.getpid()))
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


def require_same_process() -> None:
    """A greenlet goes on in a forked process, but its call and its connection are the parent's."""
    if (caller := _caller.get()) and caller[1] != os.getpid():
        raise Interrupted


def block(wait: Callable[[float], object], seconds: float) -> bool:
    """Divides a blocking wait into short ones. Returns whether one of them has succeeded."""
    end, left = time.monotonic() + seconds, seconds
    while left > 0:
        has_succeeded = wait(min(left, _SLICE))
        require_same_process()
        if has_succeeded:
            return True
        if (caller := _caller.get()) and caller[0].is_over:
            raise Interrupted
        left = end - time.monotonic()
    return False


async def sleep(seconds: float) -> None:
    if not is_blocking():
        return await asyncio.sleep(seconds)
    block(time.sleep, seconds)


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
            is_woken = block(waiter.wait_for, within)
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
