"""Threads of the operating system, also after gevent has replaced Python's with greenlets.

A greenlet cannot run the client: a thread has only one event loop, and a greenlet would go on in a
forked process, with its parent's sockets.
"""

import _thread
import asyncio
import importlib
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from ._tasks import post


def gevent() -> Any:
    """The module, if it has patched threads; otherwise None."""
    is_patched = getattr(sys.modules.get("gevent.monkey"), "is_module_patched", None)
    return sys.modules["gevent"] if is_patched and is_patched("threading") else None


def _original(name: str) -> Any:
    return gevent().monkey.get_original("_thread", name) if gevent() else getattr(_thread, name)


_start_thread = _original("start_new_thread")
new_lock = _original("allocate_lock")
_running: set[object] = set()


def spawn(function: Callable[[], object]) -> None:
    """Starts a thread that does not keep the program alive."""

    def run() -> None:
        try:
            function()
        finally:
            if gevent():
                gevent().get_hub().destroy(destroy_loop=True)
            _running.discard(run)

    _running.add(run)
    _start_thread(run, ())


def wait_for_threads(within: float) -> None:
    """Waits until the threads of `spawn` have ended."""
    end = time.monotonic() + within
    while _running and time.monotonic() < end:
        time.sleep(0.005)
    # The last one must still leave the interpreter.
    time.sleep(0.05)


async def in_thread(function: Callable[..., Any], *args: Any) -> Any:
    """Keeps slow code away from the event loop, which also renews sessions."""
    loop = asyncio.get_running_loop()
    done = loop.create_future()

    def settle(setter: Callable[[Any], None], value: Any) -> None:
        if not done.cancelled():
            setter(value)

    def run() -> None:
        try:
            post(loop, settle, done.set_result, function(*args))
        except Exception as error:
            post(loop, settle, done.set_exception, error)

    spawn(run)
    return await done


class Event(threading.Event):
    """Polls under gevent, whose own event is not safe to wait for if another thread sets it."""

    def wait(self, timeout: float | None = None) -> bool:
        if not gevent():
            return super().wait(timeout)
        end = time.monotonic() + (float("inf") if timeout is None else timeout)
        while not self.is_set() and (left := end - time.monotonic()) > 0:
            gevent().sleep(min(left, 0.05))
        return self.is_set()


class Waiter:
    """Blocks the thread or greenlet that has made it, until any thread wakes it once."""

    def __init__(self) -> None:
        self._hub = gevent().get_hub() if gevent() else None
        green = importlib.import_module("gevent.lock") if self._hub is not None else None
        self._lock = green.Semaphore() if green else new_lock()
        self._lock.acquire()

    def wake(self) -> None:
        if self._hub is None:
            self._lock.release()
        else:
            self._hub.loop.run_callback_threadsafe(self._lock.release)

    def wait_for(self, seconds: float) -> bool:
        """Returns whether it was woken."""
        return bool(self._lock.acquire(timeout=seconds))

    def wait(self, unless: Callable[[], bool]) -> None:
        # Without a timer, gevent would take the wait for a deadlock.
        while not self.wait_for(0.5) and not unless():
            pass
