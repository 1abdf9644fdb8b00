"""A client that writes without a pause, and a proxy in front of it that a test controls."""

import contextlib
import subprocess
import sys
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from harness import aviary
from harness.client import children

HERE = Path(__file__).parent
DRIVERS = {
    "python": [sys.executable, HERE / "driver.py"],
    "javascript": ["node", HERE / "driver.mjs"],
    "swift": [aviary.ROOT / ".build/debug/ContractDriver"],
}


class BusyClient(contextlib.AbstractContextManager):
    """Creates a znode below `path` for each of the values 0, 1, …, until `finish`."""

    def __init__(self, client, urls, path, folder, timeout=None, variables=None):
        self.path = path
        self._stop = folder / f"{client}.stop"
        self._output = folder / f"{client}.output"
        own = {"PYTHONPATH": str(aviary.ROOT / "clients/python"), "TEST_STOP": str(self._stop)}
        own |= {"AVIARY_ENDPOINTS": urls, **(variables or {})}
        command = [*DRIVERS[client], "create-many", path, *([str(timeout)] if timeout else [])]
        with self._output.open("w") as output:
            self._process = subprocess.Popen(command, env=aviary.environment() | own, stdout=output)

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def finish(self):
        """What the client was told of each write."""
        self._stop.touch()
        assert self._process.wait(60) == 0
        *told, last = self._output.read_text().split()
        assert last == "ok"
        return told

    def stored(self, http):
        """The values in the order of their znodes."""
        found, query = [], {"consistency": "linearizable"}
        while query:
            page = http.get(children(self.path, include="data", **query)).expect(200).json
            found += [int(child["text"]) for child in page["children"]]
            query = page["next"] and {"cursor": page["next"]}
        return found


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
