"""Starts, interrupts and ends tasks of asyncio."""

import asyncio
import os
from collections.abc import AsyncIterator, Callable, Collection, Coroutine
from contextlib import asynccontextmanager, suppress
from typing import Any

from ._values import ClosedError


@asynccontextmanager
async def beside(*works: Coroutine[Any, Any, None]) -> AsyncIterator[None]:
    """Runs tasks during a block. Unlike a task group, it leaves the block's exception as it is."""
    tasks = [asyncio.create_task(work) for work in works]
    try:
        yield
    finally:
        await cancel(tasks)


async def cancel(tasks: Collection[asyncio.Task[Any]]) -> None:
    """Ends tasks, also those that wait again after their first cancellation."""
    while running := [task for task in tasks if task.cancel()]:
        await asyncio.wait(running, timeout=0.2)


async def finish(work: Coroutine[Any, Any, None]) -> None:
    """Delays the caller's cancellation until the work is done."""
    task, cancellation = asyncio.create_task(work), None
    while not task.done():
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError as error:
            cancellation = error
    if cancellation:
        raise cancellation
    task.result()


def post(loop: asyncio.AbstractEventLoop, function: Callable[..., object], *args: Any) -> None:
    """Calls a function in a loop of any thread, unless the loop is closed."""
    with suppress(RuntimeError):
        loop.call_soon_threadsafe(function, *args)


class Lifetime:
    """Interrupts blocks in all event loops of this process when it ends."""

    def __init__(self) -> None:
        self.is_over = False
        self._scopes: dict[asyncio.Timeout, tuple[int, asyncio.AbstractEventLoop]] = {}

    def end(self) -> None:
        self.is_over = True
        for scope, (pid, loop) in self._scopes.copy().items():
            if pid == os.getpid():
                post(loop, self._interrupt, scope)

    @asynccontextmanager
    async def during(self) -> AsyncIterator[None]:
        """Raises `ClosedError` at the end of the lifetime."""
        scope = asyncio.timeout(None)
        try:
            async with scope:
                self._scopes[scope] = os.getpid(), asyncio.get_running_loop()
                if self.is_over:
                    raise ClosedError.make()
                yield
        except TimeoutError:
            if not scope.expired():
                raise
            raise ClosedError.make("unknown") from None
        finally:
            self._scopes.pop(scope, None)

    def _interrupt(self, scope: asyncio.Timeout) -> None:
        if self._scopes.pop(scope, None):
            scope.reschedule(0)
