"""One connection to a server that only runs when it is given turns. No call waits for it."""

import socket
import ssl
from contextlib import suppress

from .answers import parse
from .deployment import HOST


class Client:
    def __init__(self, port: int, tls: ssl.SSLContext | None, *, zookeeper: bool) -> None:
        self.socket = socket.create_connection((HOST, port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.settimeout(0)
        if tls:
            self.socket = tls.wrap_socket(
                self.socket, server_hostname=HOST, do_handshake_on_connect=False
            )
        self.zookeeper = zookeeper
        self.answer = b""

    def close(self) -> None:
        self.socket.close()

    def shake_hands(self) -> bool:
        """Goes on with the handshake, and returns whether it is over."""
        with suppress(ssl.SSLWantReadError):
            if isinstance(self.socket, ssl.SSLSocket):
                self.socket.do_handshake()
            return True
        return False

    def send(self, request: bytes) -> None:
        self.answer = b""
        self.socket.sendall(request)

    def receive(self) -> bool:
        """Reads what has arrived, and returns whether the answer is complete."""
        with suppress(BlockingIOError, ssl.SSLWantReadError):
            while part := self.socket.recv(65536):
                self.answer += part
        return bool(self.answer if self.zookeeper else parse(self.answer))
