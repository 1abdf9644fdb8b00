"""Open connections. They belong to one process, and to one event loop or to the blocking calls."""

import asyncio
import os
import time
from collections import defaultdict, deque
from contextlib import suppress

from ._socket_link import SocketLink
from ._values import ClosedError
from ._waiting import BlockingSemaphore, is_blocking

# So that a burst opens few connections.
_MAX_SHORT_REQUESTS = 16
# In seconds, for other requests and for renewals. Many proxies drop an idle connection after 60 s.
_LONGEST_IDLE = {False: 5, True: 50}


class Pool:
    """It has no limit, because a renewal must never queue behind waiting reads."""

    def __init__(self) -> None:
        # By node and by use, so that no waiting read takes a renewal's connection. The newest last.
        self._idle: dict[tuple[str, bool], deque[tuple[SocketLink, float]]] = defaultdict(deque)
        self._swept_at = time.monotonic()
        self._is_closed = False
        self.semaphore = asyncio.Semaphore(_MAX_SHORT_REQUESTS)
        self.blocking_semaphore = BlockingSemaphore(_MAX_SHORT_REQUESTS)

    def take(self, node: str, is_renewal: bool, *, only_reads: bool) -> SocketLink | None:
        if (now := time.monotonic()) - self._swept_at > 1:
            self._close_idle(now)
        idle = self._idle[node, is_renewal]
        try:
            while True:
                link, since = idle.pop()
                # A write on a dead connection would have an unknown outcome.
                if only_reads and now - since < 0.01 or link.is_usable:
                    return link
                link.close()
        except IndexError:
            return None

    def give_back(self, link: SocketLink, node: str, is_renewal: bool) -> None:
        self._idle[node, is_renewal].append((link, time.monotonic()))
        if self._is_closed:
            self.close()

    def close(self) -> None:
        self._is_closed = True
        self._close_idle(float("inf"))

    def _close_idle(self, now: float) -> None:
        self._swept_at = now
        for (_, is_renewal), idle in self._idle.copy().items():
            # Another thread may take the last one.
            with suppress(IndexError):
                while now - idle[0][1] > _LONGEST_IDLE[is_renewal]:
                    idle.popleft()[0].close()


class Pools:
    def __init__(self) -> None:
        self._pools: dict[tuple[int, asyncio.AbstractEventLoop | None], Pool] = {}
        self._is_closed = False

    def current(self) -> Pool:
        if self._is_closed:
            raise ClosedError.make()
        key = os.getpid(), None if is_blocking() else asyncio.get_running_loop()
        if pool := self._pools.get(key):
            return pool
        for pid, loop in self._pools.copy():
            if loop and loop.is_closed():
                self._pools.pop((pid, loop), None)
            elif loop and loop is key[1] and pid != key[0]:
                # Both processes would take events from one epoll.
                raise RuntimeError("This event loop was made before a fork. Make a new one.")
        return self._pools.setdefault(key, Pool())

    def close(self) -> None:
        self._is_closed = True
        for pool in self._pools.copy().values():
            pool.close()
