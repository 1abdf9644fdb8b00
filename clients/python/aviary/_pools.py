"""Open connections. They belong to one event loop of one process."""

import asyncio
import importlib
import os
import ssl
from collections import defaultdict, deque
from collections.abc import AsyncGenerator, Iterator
from contextlib import contextmanager, suppress

import httpx

from ._loop import start_task
from ._tasks import post
from ._time import Stopwatch
from ._values import ClosedError

# httpx would import these in the loop's thread. That fails if gevent patches threads meanwhile.
for _module in ("httpcore", "sniffio", "anyio._backends._asyncio", "anyio.streams.tls"):
    with suppress(ImportError):
        importlib.import_module(_module)

# After this many seconds, httpx does not use an idle connection again.
_LONGEST_IDLE = 5


class Pool:
    """Each connection has its own transport, because the work of a shared one grows with the square
    of its connections. There is no limit, because a renewal must never queue behind waiting reads.
    """

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._all: set[httpx.AsyncHTTPTransport] = set()
        # By node, the one that was used last at the end.
        self._idle: dict[bytes, deque[tuple[httpx.AsyncHTTPTransport, Stopwatch]]] = defaultdict(
            deque
        )
        self.slots = asyncio.Semaphore(16)
        """For short requests, so that a burst opens few connections."""
        self.life = self._live()

    @contextmanager
    def transport(self, url: httpx.URL) -> Iterator[httpx.AsyncHTTPTransport]:
        """Unlike a client of httpx, a transport logs no requests and ignores HTTP_PROXY."""
        idle = self._idle[url.netloc]
        transport = idle.pop()[0] if idle else httpx.AsyncHTTPTransport(verify=self._tls)
        self._all.add(transport)
        try:
            yield transport
        finally:
            idle.append((transport, Stopwatch()))

    async def close_expired(self) -> None:
        for idle in list(self._idle.values()):
            while idle and idle[0][1].elapsed > _LONGEST_IDLE:
                transport, _ = idle.popleft()
                await transport.aclose()
                self._all.discard(transport)

    async def close(self) -> None:
        while self._all:
            await self._all.pop().aclose()

    async def _live(self) -> AsyncGenerator[None, None]:
        """A loop closes its generators when it ends. It has no other hook for that."""
        pid = os.getpid()
        try:
            yield
        finally:
            if os.getpid() == pid:
                await self.close()


class Pools:
    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._pools: dict[tuple[int, asyncio.AbstractEventLoop], Pool] = {}
        self._is_closed = False

    async def current(self) -> Pool:
        if self._is_closed:
            raise ClosedError.make()
        key = os.getpid(), asyncio.get_running_loop()
        if key not in self._pools:
            for pid, loop in self._pools.copy():
                if loop.is_closed():
                    self._pools.pop((pid, loop), None)
                elif loop is key[1]:
                    # Both processes would take events from one epoll.
                    raise RuntimeError("This event loop was made before a fork. Make a new one.")
            self._pools[key] = Pool(self._tls)
            await anext(self._pools[key].life)
        return self._pools[key]

    async def close(self) -> None:
        self._is_closed = True
        for (pid, loop), pool in self._pools.copy().items():
            if pid != os.getpid():
                continue
            if loop is asyncio.get_running_loop():
                await pool.close()
            else:
                post(loop, lambda pool: start_task(pool.close()), pool)
