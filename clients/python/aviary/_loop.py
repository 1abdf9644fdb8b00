"""An event loop in a thread, for configuration objects and for callers that block."""

import _socket
import asyncio
import os
import sys
from collections.abc import Callable, Coroutine, Iterator
from contextlib import AbstractAsyncContextManager, contextmanager, suppress
from typing import Any, TypeVar

from ._selector import Selector
from ._tasks import cancel, post
from ._threads import Waiter, in_thread, new_lock, spawn
from ._values import ClosedError
from ._waiting import outside_blocking_call

T = TypeVar("T")

# asyncio refers to tasks only weakly. A forked process must never finalize those of its parent.
_tasks: set[asyncio.Task[Any]] = set()


def start_task(work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    task = asyncio.create_task(work)
    _tasks.add(task)
    task.add_done_callback(_tasks.discard)
    return task


class Loop:
    """Each process gets its own thread, when it first needs one."""

    def __init__(self) -> None:
        self._loops: dict[int, asyncio.AbstractEventLoop] = {}
        self._is_stopped = False
        # The names of a module may be gone when this is needed.
        self._is_finalizing = sys.is_finalizing

    @property
    def has_thread(self) -> bool:
        loop = self._loops.get(os.getpid())
        return bool(loop and not loop.is_closed())

    def start(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        with outside_blocking_call():
            post(self._current(), lambda: start_task(work()))

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        started: list[asyncio.Task[T]] = []
        try:
            loop = self._current()
        except ClosedError:
            work.close()
            raise
        waiter = Waiter()

        def start() -> None:
            started.append(start_task(work))
            started[0].add_done_callback(lambda _: waiter.wake())

        try:
            # A signal's handler can call this during a blocking call.
            with outside_blocking_call():
                post(loop, start)
            waiter.wait(unless=loop.is_closed)
        except BaseException:
            # After Ctrl-C, the work must not go on.
            post(loop, lambda: [task.cancel() for task in started])
            raise
        if not started or not started[0].done() or started[0].cancelled():
            raise ClosedError.make("unknown")
        return started[0].result()

    @contextmanager
    def enter(self, context: AbstractAsyncContextManager[T]) -> Iterator[T]:
        """One task enters the context, and stays in it until the caller's block has ended."""
        pid, leave = os.getpid(), asyncio.Event()
        entered: asyncio.Future[T] = self._current().create_future()
        started: list[asyncio.Task[None]] = []

        async def stay() -> None:
            async with context as value:
                entered.set_result(value)
                try:
                    await leave.wait()
                finally:
                    # A lost lock cancels this task. It is not released while the block runs.
                    if not self._is_stopped:
                        await leave.wait()

        async def arrive() -> T:
            task = start_task(stay())
            started.append(task)
            # After `stop`, nothing else reads the error, and asyncio would log it.
            task.add_done_callback(lambda _: task.cancelled() or task.exception())
            either: list[asyncio.Future[Any]] = [task, entered]
            await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
            if not entered.done():
                task.result()
            return entered.result()

        async def end() -> BaseException | None:
            # Ctrl-C can cancel `arrive` before its first step.
            if not started:
                return None
            task = started[0]
            leave.set()
            if not entered.done():
                await cancel([task])
            await asyncio.wait([task])
            return None if task.cancelled() else task.exception()

        error = None
        try:
            yield self.run(arrive())
        finally:
            if not self._is_finalizing() and os.getpid() == pid:
                with suppress(ClosedError):
                    error = self.run(end())
        if error:
            raise error

    def stop(self) -> None:
        """Lets the thread cancel all work and end. It does not wait, so a finalizer may call it."""
        was_stopped, self._is_stopped = self._is_stopped, True
        if not was_stopped and (loop := self._loops.get(os.getpid())):
            post(loop, loop.stop)

    def _current(self) -> asyncio.AbstractEventLoop:
        if self._is_stopped or self._is_finalizing():
            raise ClosedError.make()
        if (pid := os.getpid()) not in self._loops:
            loop = _start_loop()
            # Two threads can get here at once, and a third one can call `stop`.
            if self._loops.setdefault(pid, loop) is not loop or self._is_stopped:
                post(loop, loop.stop)
        return self._loops[pid]


class _EventLoop(asyncio.SelectorEventLoop):
    async def getaddrinfo(self, host: Any, port: Any, **hints: int) -> Any:
        """Uses no executor, whose threads would hang at the exit if gevent patches them later."""
        numbers = [hints.get(name, 0) for name in ("family", "type", "proto", "flags")]
        return await in_thread(_socket.getaddrinfo, host, port, *numbers)


def _start_loop() -> asyncio.AbstractEventLoop:
    """The thread makes the loop itself, because a socket of gevent belongs to one thread."""
    made: list[asyncio.AbstractEventLoop | Exception] = []
    ready = new_lock()

    def run() -> None:
        try:
            selector = Selector()
            made.append(loop := _EventLoop(selector))
        except Exception as error:
            return made.append(error)
        finally:
            ready.release()
        _serve(loop, selector)

    ready.acquire()
    spawn(run)
    ready.acquire()
    if isinstance(made[0], Exception):
        raise made[0]
    return made[0]


def _serve(loop: asyncio.AbstractEventLoop, selector: Selector) -> None:
    selector.begin()
    try:
        loop.run_forever()
        loop.run_until_complete(cancel(asyncio.all_tasks(loop)))
        loop.run_until_complete(loop.shutdown_asyncgens())
    finally:
        selector.end()
        loop.close()
