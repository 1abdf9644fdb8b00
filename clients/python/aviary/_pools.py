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


def _longest_idle(is_renewal: bool) -> float:
    """In seconds. Many proxies drop an idle connection after 60 s."""
    return 50 if is_renewal else 5


def _follow_gevent(tls: ssl.SSLContext) -> None:
    """Gives a context the class that it would have if gevent had patched `ssl` before.

    anyio uses any other class only in its worker threads. After such a late patch, those are
    greenlets that share a real lock, so two handshakes at once would stop the loop for good.
    """
    current = ssl.SSLContext
    if current.__module__.startswith("gevent.") and type(tls) is current.__base__:
        tls.__class__ = current


class Pool:
    """Each connection has its own transport, because the work of a shared one grows with the square
    of its connections. There is no limit, because a renewal must never queue behind waiting reads.
    """

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._all: set[httpx.AsyncHTTPTransport] = set()
        # By node and by use, so that no waiting read takes a renewal's connection. The newest last.
        self._idle: dict[tuple[bytes, bool], deque[tuple[httpx.AsyncHTTPTransport, Stopwatch]]]
        self._idle = defaultdict(deque)
        self.semaphore = asyncio.Semaphore(16)
        """For short requests, so that a burst opens few connections."""
        self.life = self._live()

    @contextmanager
    def transport(self, url: httpx.URL, is_renewal: bool) -> Iterator[httpx.AsyncHTTPTransport]:
        """Unlike a client of httpx, a transport logs no requests and ignores HTTP_PROXY."""
        _follow_gevent(self._tls)
        idle = self._idle[url.netloc, is_renewal]
        if idle:
            transport, _ = idle.pop()
        else:
            limits = httpx.Limits(keepalive_expiry=_longest_idle(is_renewal))
            transport = httpx.AsyncHTTPTransport(verify=self._tls, limits=limits)
            self._all.add(transport)
        try:
            yield transport
        finally:
            idle.append((transport, Stopwatch()))

    async def close_expired(self) -> None:
        for (_, is_renewal), idle in list(self._idle.items()):
            while idle and idle[0][1].elapsed > _longest_idle(is_renewal):
                transport = idle.popleft()[0]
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
