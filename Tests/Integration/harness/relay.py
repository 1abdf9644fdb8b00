"""Counts the connections to a port, and the bytes that come from it."""

import select
import socket
import socketserver
from contextlib import suppress
from threading import Thread


class Relay(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), _Connection)
        self.target, self.port, self.connections = target, self.server_address[1], []
        Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    @property
    def downloaded(self):
        return sum(each.downloaded for each in self.connections)


class _Connection(socketserver.BaseRequestHandler):
    downloaded = 0

    def handle(self):
        self.server.connections.append(self)
        # Either side may leave at any moment.
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as node:
            others = {node: self.request, self.request: node}
            for each in others:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := (ready := select.select(others, [], [])[0][0]).recv(1 << 16):
                self.downloaded += len(piece) if ready is node else 0
                others[ready].sendall(piece)
