"""A proxy in front of a busy client, which a test controls."""

import contextlib
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread


@dataclass
class Request:
    method: str
    target: str
    body: bytes
    key: str
    authorization: str | None = None

    @property
    def number(self):
        """That of a slot's write; 0 for any other request."""
        return int(self.key.split()[1]) if " " in self.key else 0

    def send(self, member, key=None):
        headers = {"Idempotency-Key": key or self.key} if self.key else {}
        headers |= {"Authorization": self.authorization} if self.authorization else {}
        with member.client() as http:
            return http.request(self.method, self.target, self.body, headers)


class Proxy(ThreadingHTTPServer):
    """`act` gets each request, and returns a node's answer, or None to break the connection."""

    def __init__(self, act):
        super().__init__(("127.0.0.1", 0), _Exchange)
        self.act = act
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.writes = []
        Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class _Exchange(BaseHTTPRequestHandler):
    def exchange(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        key = self.headers.get("Idempotency-Key", "")
        request = Request(self.command, self.path, body, key, self.headers["Authorization"])
        if request.key:
            self.server.writes.append(request)
        if answer := self.server.act(request):
            del answer.headers["Connection"]
            fields = "".join(f"{name}: {value}\r\n" for name, value in answer.headers.items())
            head = f"HTTP/1.1 {answer.status} X\r\n{fields}Connection: close\r\n\r\n"
            # The client may have given up.
            with contextlib.suppress(OSError):
                self.wfile.write(head.encode() + answer.body)

    do_GET = do_POST = do_DELETE = exchange
