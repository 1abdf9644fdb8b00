"""An event loop in a thread, for callers that block."""

import asyncio
import os
import sys
import threading
from collections.abc import Coroutine, Iterator
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, contextmanager
from typing import Any, TypeVar

from ._session import cancel

T = TypeVar("T")


class Loop:
    def __init__(self) -> None:
        self._pid = os.getpid()
        self._is_closing = False
        # The names of a module may be gone when this is needed.
        self._is_finalizing = sys.is_finalizing
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="aviary", daemon=True)
        self._thread.start()

    @property
    def _is_gone(self) -> bool:
        """The thread outlives neither a fork nor the end of the interpreter."""
        return self._is_closing or self._is_finalizing() or os.getpid() != self._pid

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        future = self._start(work)
        try:
            return future.result()
        finally:
            # After Ctrl-C, the work must not go on.
            future.cancel()

    @contextmanager
    def enter(self, context: AbstractAsyncContextManager[T]) -> Iterator[T]:
        """One task enters the context, and stays in it until the caller's block has ended."""
        entered: Future[T] = Future()
        leave = asyncio.Event()

        async def stay() -> None:
            try:
                async with context as value:
                    entered.set_result(value)
                    try:
                        await leave.wait()
                    finally:
                        # A lost lock cancels this task. It is not released while the block runs.
                        if not self._is_closing:
                            await leave.wait()
            except BaseException as error:
                if not entered.done():
                    entered.set_exception(error)
                raise

        async def start() -> asyncio.Task[None]:
            return asyncio.create_task(stay())

        async def end() -> BaseException | None:
            leave.set()
            if not entered.done():
                await cancel([task])
            await asyncio.wait([task])
            return None if task.cancelled() else task.exception()

        task = self.run(start())
        try:
            yield entered.result()
        finally:
            error = None if self._is_gone else self.run(end())
        if error:
            raise error

    def close(self, last: Coroutine[Any, Any, None]) -> None:
        """Cancels all work, runs `last`, and ends the thread."""
        if self._is_gone:
            return last.close()

        async def finish() -> None:
            self._is_closing = True
            await cancel(asyncio.all_tasks() - {asyncio.current_task()})
            await self._loop.shutdown_asyncgens()
            await last

        self.run(finish())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _start(self, work: Coroutine[Any, Any, T]) -> Future[T]:
        if self._is_gone:
            work.close()
            raise RuntimeError("This client is closed, or was made before a fork. Make a new one.")
        return asyncio.run_coroutine_threadsafe(work, self._loop)
