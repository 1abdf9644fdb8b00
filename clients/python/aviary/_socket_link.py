"""A connection's bytes, with or without TLS, for blocking callers and for event loops."""

import _socket
import asyncio

# A background thread must import nothing, and names of hosts need this.
import encodings.idna  # noqa: F401
import errno
import importlib
import os
import selectors
import ssl
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from ._selector import SocketSelector
from ._threads import Waiter, gevent, spawn
from ._waiting import SilenceError, block, is_blocking

_SILENCE = "no answer in time"
_PIECE = 1 << 16
_LARGE_PIECE = 1 << 20


class _Socket(_socket.socket):
    """gevent does not replace this class. Some event loops need a weak reference to it."""

    def __del__(self) -> None:
        self.close()


class SocketLink:
    """Closing it sends nothing, so a forked process may drop those of its parent."""

    def __init__(self, family: int) -> None:
        self._socket = _Socket(family, _socket.SOCK_STREAM)
        self._socket.setblocking(False)
        self._socket.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
        self._selector = SocketSelector()
        self._selector.register(self._socket.fileno(), selectors.EVENT_READ)
        self._tls: ssl.SSLObject | None = None
        self._received, self._unsent = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._piece = _PIECE

    @staticmethod
    async def open(host: str, port: int, tls: ssl.SSLContext | None, within: float) -> "SocketLink":
        end = time.monotonic() + within
        addresses = await _resolve(host, port, within)
        failure = OSError(f"{host} has no address")
        for index, (family, _, _, _, address) in enumerate(addresses):
            link = None
            try:
                link = SocketLink(family)
                await link._connect(address, (end - time.monotonic()) / (len(addresses) - index))
                break
            except BaseException as error:
                if link:
                    link.close()
                if not isinstance(error, OSError):
                    raise
                failure = error
        else:
            raise failure
        try:
            if tls:
                await link._shake_hands(tls, host, end)
        except BaseException:
            link.close()
            raise
        return link

    def close(self) -> None:
        self._socket.close()

    @property
    def is_usable(self) -> bool:
        """An idle connection has something to read only if the other side has ended it."""
        try:
            self._socket.recv(1)
        except BlockingIOError:
            return True
        except OSError:
            return False
        return False

    async def send(self, data: bytes, patience: float) -> None:
        if self._tls:
            self._tls.write(data)
            data = self._unsent.read()
        await self._send(data, patience)

    async def receive(self, patience: float) -> bytes:
        """Empty at the end of the connection."""
        if not (tls := self._tls):
            return await self._receive(patience)
        while True:
            pieces: list[bytes] = []
            try:
                while self._received.pending or tls.pending():
                    if not (piece := tls.read(_PIECE)):
                        return b"".join(pieces)
                    pieces.append(piece)
            except ssl.SSLWantReadError:
                pass
            if pieces or not (data := await self._receive(patience)):
                return b"".join(pieces)
            self._received.write(data)

    async def _connect(self, address: Any, within: float) -> None:
        if not is_blocking():
            connecting = asyncio.get_running_loop().sock_connect(self._socket, address)  # type: ignore[arg-type]
            await _limited(connecting, within, "no connection in time")
            return
        status = self._socket.connect_ex(address)
        if status in (errno.EINPROGRESS, errno.EWOULDBLOCK):
            self._block(selectors.EVENT_WRITE, within, "no connection in time")
            status = self._socket.getsockopt(_socket.SOL_SOCKET, _socket.SO_ERROR)
        if status:
            raise OSError(status, os.strerror(status))

    async def _shake_hands(self, context: ssl.SSLContext, host: str, end: float) -> None:
        tls = context.wrap_bio(self._received, self._unsent, server_hostname=host)
        while True:
            with suppress(ssl.SSLWantReadError):
                tls.do_handshake()
                break
            await self._send(self._unsent.read(), end - time.monotonic())
            if not (data := await self._receive(end - time.monotonic())):
                raise ConnectionError("the connection was closed during the handshake")
            self._received.write(data)
        await self._send(self._unsent.read(), end - time.monotonic())
        self._tls = tls

    async def _send(self, data: bytes, patience: float) -> None:
        rest = memoryview(data)
        while rest:
            try:
                rest = rest[self._socket.send(rest) :]
            except BlockingIOError:
                if is_blocking():
                    self._block(selectors.EVENT_WRITE, patience, _SILENCE)
                    continue
                # The patience applies to each piece.
                sending = asyncio.get_running_loop().sock_sendall(self._socket, rest[:_PIECE])  # type: ignore[arg-type]
                await _limited(sending, patience, _SILENCE)
                rest = rest[_PIECE:]

    async def _receive(self, patience: float) -> bytes:
        if is_blocking():
            self._block(selectors.EVENT_READ, patience, _SILENCE)
            data = self._socket.recv(self._piece)
        else:
            receiving = asyncio.get_running_loop().sock_recv(self._socket, self._piece)  # type: ignore[arg-type]
            data = await _limited(receiving, patience, _SILENCE)
        # Python allocates the whole size first, which is slow for a large one.
        self._piece = _LARGE_PIECE if len(data) >= _PIECE else _PIECE
        return data

    def _block(self, event: int, seconds: float, reason: str) -> None:
        wait: Callable[[float], object] = self._selector.select
        if gevent():
            wait = partial(_wait_in_greenlet, self._socket.fileno(), event)
        elif event != selectors.EVENT_READ:
            selector = SocketSelector()
            selector.register(self._socket.fileno(), event)
            wait = selector.select
        if not block(wait, seconds):
            raise SilenceError(reason)


def _wait_in_greenlet(descriptor: int, event: int, seconds: float) -> bool:
    green = importlib.import_module("gevent.socket")
    wait = green.wait_read if event == selectors.EVENT_READ else green.wait_write
    try:
        wait(descriptor, seconds, SilenceError())
    except SilenceError:
        return False
    return True


async def _limited(work: Any, seconds: float, reason: str) -> Any:
    limit = asyncio.timeout(None if seconds == float("inf") else seconds)
    try:
        async with limit:
            return await work
    except TimeoutError:
        if limit.expired():
            raise SilenceError(reason) from None
        raise


async def _resolve(host: str, port: int, within: float) -> Any:
    with suppress(OSError):
        return _socket.getaddrinfo(host, port, 0, _socket.SOCK_STREAM, 0, _socket.AI_NUMERICHOST)
    reason = f"no address of {host} in time"
    if not is_blocking():
        loop = asyncio.get_running_loop()
        return await _limited(
            loop.getaddrinfo(host, port, type=_socket.SOCK_STREAM), within, reason
        )
    # The system's resolver has no limit that a caller could set.
    waiter, found = Waiter(), list[Any]()

    def look_up() -> None:
        try:
            found.append(_socket.getaddrinfo(host, port, 0, _socket.SOCK_STREAM))
        except OSError as error:
            found.append(error)
        waiter.wake()

    spawn(look_up)
    if not block(waiter.wait_for, within):
        raise SilenceError(reason)
    if isinstance(found[0], OSError):
        raise found[0]
    return found[0]
