"""Open connections. They belong to one event loop of one process."""

import asyncio
import importlib
import os
import ssl
from collections.abc import AsyncGenerator
from contextlib import suppress

import httpx

from ._loop import start_task
from ._tasks import post
from ._values import ClosedError

# httpx would import these in the loop's thread. That fails if gevent patches threads meanwhile.
for _module in ("httpcore", "sniffio", "anyio._backends._asyncio", "anyio.streams.tls"):
    with suppress(ImportError):
        importlib.import_module(_module)


class Pool:
    def __init__(self, tls: ssl.SSLContext) -> None:
        # Unlike a client of httpx, a transport logs no requests and ignores HTTP_PROXY. It has no
        # limit, because the renewal of a session must never queue behind reads that wait.
        limits = httpx.Limits(max_connections=None)
        self.transport = httpx.AsyncHTTPTransport(verify=tls, limits=limits)
        self.slots = asyncio.Semaphore(16)
        """For short requests. httpx scans all connections for each request."""
        self.life = self._live()

    async def close(self) -> None:
        await self.transport.aclose()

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
