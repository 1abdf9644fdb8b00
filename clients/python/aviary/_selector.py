"""Lets an event loop in a thread live with forks and with gevent."""

import os
import selectors
import sys
from _thread import RLock
from contextlib import suppress
from typing import Any

# A forked process would share an epoll with its parent.
if sys.platform == "win32" or not hasattr(selectors, "PollSelector"):
    from selectors import SelectSelector as SocketSelector
else:
    from selectors import PollSelector as SocketSelector  # type: ignore[assignment]

__all__ = ["Selector", "SocketSelector"]

_running: set["Selector"] = set()


class Selector(SocketSelector):
    """Holds up forks while its loop works, because the loop may hold a lock, as for an import."""

    def __init__(self) -> None:
        super().__init__()
        self.busy = RLock()

    def begin(self) -> None:
        """Called by the loop's thread."""
        self.busy.acquire()
        _running.add(self)

    def end(self) -> None:
        _running.discard(self)
        self.busy.release()

    def select(self, timeout: float | None = None) -> Any:
        self.busy.release()
        try:
            return super().select(timeout)
        finally:
            self.busy.acquire()


def _hold_loops() -> None:
    for each in _running.copy():
        each.busy.acquire(timeout=5)


def _release_loops() -> None:
    for each in _running.copy():
        # This fails for a loop that `_hold_loops` has not got.
        with suppress(RuntimeError):
            each.busy.release()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=_hold_loops, after_in_parent=_release_loops, after_in_child=_running.clear
    )
