"""A cheap HTTPS connection. asyncio's own TLS needs 256 KiB for each, and much more CPU time."""

import asyncio
import socket
import ssl
from contextlib import suppress

from cost.answers import Answer, parse
from cost.deployment import HOST

# Real clients check the certificate on machines of their own. Here that would slow the nodes down.
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE
# OpenSSL's default. With a machine's own list, a handshake can need a second key and round trip.
TLS.set_ecdh_curve("X25519")


class Link:
    """Connects when it is used. After an error, it is closed."""

    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.socket: ssl.SSLSocket | None = None
        self.port = 0
        self.waiter: asyncio.Future[bool] | None = None

    def close(self) -> None:
        if self.socket:
            self.loop.remove_reader(self.socket.fileno())
            self.socket.close()
        self.socket, self.port = None, 0

    async def ask(self, port: int, request: bytes, connecting: float, silence: float) -> Answer:
        try:
            if port != self.port:
                self.close()
            connection = self.socket or await self._connect(port, connecting)
            connection.sendall(request)
            data = b""
            while True:
                await self._readable(silence)
                with suppress(ssl.SSLWantReadError):
                    while part := connection.recv(65536):
                        data += part
                        if answer := parse(data):
                            return answer
                    raise ConnectionError("closed by the server")
        except BaseException:
            self.close()
            raise

    async def _connect(self, port: int, seconds: float) -> ssl.SSLSocket:
        with socket.socket() as plain:
            plain.settimeout(0)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            # If only this process was late, the socket is connected.
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    await self.loop.sock_connect(plain, (HOST, port))
            plain.getpeername()
            connection = TLS.wrap_socket(plain, do_handshake_on_connect=False)
        self.socket, self.port = connection, port
        self.loop.add_reader(connection.fileno(), self._wake, True)
        end = self.loop.time() + seconds
        while True:
            with suppress(ssl.SSLWantReadError):
                connection.do_handshake()
                return connection
            await self._readable(end - self.loop.time())

    async def _readable(self, seconds: float) -> None:
        """Data that has arrived wins over the timer, even if this process is late."""
        self.waiter = self.loop.create_future()
        timer = self.loop.call_later(seconds, self._wake, False)
        try:
            if not await self.waiter:
                raise TimeoutError
        finally:
            timer.cancel()
            self.waiter = None

    def _wake(self, has_data: bool) -> None:
        if self.waiter and not self.waiter.done():
            self.waiter.set_result(has_data)
        elif not self.waiter and self._has_ended():
            self.close()

    def _has_ended(self) -> bool:
        try:
            return not (self.socket and self.socket.recv(1))
        except OSError as error:
            return not isinstance(error, ssl.SSLWantReadError)
