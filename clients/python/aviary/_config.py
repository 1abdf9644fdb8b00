"""Configuration objects, which give a document's value without waiting for the network."""

import asyncio
import copy
import inspect
import os
import time
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, Generic, TypeVar, cast

from . import _uwsgi
from ._connection import log
from ._follower import Follower
from ._loop import Loop, start_task
from ._tasks import post
from ._threads import spawn, wait_for_threads
from ._time import Stopwatch
from ._values import AviaryError, ClosedError

T = TypeVar("T")

_configs: weakref.WeakSet["_Config[Any]"] = weakref.WeakSet()


class _Config(Generic[T]):
    def __init__(self, follower: Follower, loop: Loop, client: object) -> None:
        # The loop stops when its client is collected.
        self._follower, self._loop, self._client = follower, loop, client
        # The processes in which it follows.
        self._starts: dict[int, object] = {os.getpid(): None}
        if _uwsgi.will_fork():
            _uwsgi.after_fork(self._follow_here)
        else:
            loop.start(self._follow)
        _configs.add(self)
        if _uwsgi.lacks_threads():
            log.warning("%s cannot follow changes: uWSGI needs --enable-threads.", follower.path)

    @property
    def value(self) -> T:
        """The last good value, or the default. All readers share it, so do not change it."""
        self._follow_here()
        return cast(T, self._follower.value)

    @property
    def current(self) -> bool:
        """Whether a quorum has confirmed the value within 30 s, and nothing has failed since."""
        self._follow_here()
        follower = self._follower
        return follower.is_current and not follower.is_overdue and not follower.is_closed

    def on_change(self, callback: Callable[[T], object]) -> Callable[[], object]:
        """Calls `callback` with each new value, and returns a function that ends the calls.

        If you call this in an event loop, the callback runs there, and may be `async`. Otherwise it
        runs in a background thread, and an `async` one is a TypeError. Its errors are logged.
        """
        key, callbacks = object(), self._follower.callbacks

        def call(value: T) -> None:
            if key in callbacks and inspect.iscoroutine(result := callback(value)):
                start_task(result)

        try:
            loop = asyncio.get_running_loop()
            callbacks[key] = lambda value: post(loop, call, value)
        except RuntimeError:
            if inspect.iscoroutinefunction(callback):
                raise TypeError("an async callback needs a running event loop") from None
            callbacks[key] = callback
        return lambda: callbacks.pop(key, None)

    def close(self) -> None:
        """Stops following the document. The value stays."""
        self._follower.lifetime.end()

    def _follow_here(self) -> None:
        """Starts to follow in a new process. uWSGI forks without Python's hooks."""
        pid = os.getpid()
        if pid in self._starts or self._follower.is_closed:
            return
        # Of several threads, only one gets its own mark back.
        if self._starts.setdefault(pid, mark := object()) is mark:
            self._follower.is_current = False
            with suppress(ClosedError):
                self._loop.start(self._follow)

    @contextmanager
    def _loading(self) -> Iterator[None]:
        """uWSGI's master follows the document only during this block."""
        if not _uwsgi.will_fork():
            yield
            return
        loop = Loop()
        loop.start(self._follow)
        try:
            yield
        finally:
            loop.stop()
            wait_for_threads(within=2)

    async def _follow(self) -> None:
        """The task keeps this object alive, also if the program only has a callback."""
        await self._follower.run()

    def _is_loaded(self, watch: Stopwatch, timeout: float | None) -> bool:
        """Waiters poll this, because no event works in all threads, greenlets and loops."""
        self._follow_here()
        if self._follower.is_loaded:
            return True
        if self._follower.is_closed:
            raise ClosedError.make()
        if failure := self._follower.failure:
            raise copy.copy(failure)
        if timeout is not None and watch.elapsed >= timeout:
            detail = f"{self._follower.path} is not loaded yet. {self._follower.trouble}"
            raise AviaryError("unavailable", detail)
        return False


class Config(_Config[T]):
    """The result of `Aviary.config`."""

    def loaded(self, timeout: float | None = None) -> T:
        """Waits for the first value, and returns it. Without a quorum, it can be stale.

        Fails with a node's refusal, such as `forbidden`, or with `unavailable` after `timeout`.
        """
        watch = Stopwatch()
        with self._loading():
            while not self._is_loaded(watch, timeout):
                time.sleep(0.02)
        return self.value


class AsyncConfig(_Config[T]):
    """The result of `AsyncAviary.config`. It belongs to no event loop."""

    async def loaded(self, timeout: float | None = None) -> T:
        """Like `Config.loaded`."""
        watch = Stopwatch()
        with self._loading():
            while not self._is_loaded(watch, timeout):
                await asyncio.sleep(0.02)
        return self.value


def _resume_after_fork() -> None:
    """If this waited for the first use, an idle worker would answer once with an old value."""
    configs = [each for each in _configs if not each._follower.is_closed]
    for config in configs:
        config._follower.is_current = False

    def resume() -> None:
        # A process that only closes its files and runs another program needs no connection.
        time.sleep(0.2)
        for config in configs:
            config._follow_here()

    if configs:
        spawn(resume)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_resume_after_fork)
