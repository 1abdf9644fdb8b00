"""Requests that libmicrohttpd refuses itself. See docs/reference/http.md."""

import http.client
import io
import re
import socket
import subprocess
from pathlib import Path

import pytest
from harness.client import Answer, znode

PUT = b"PUT /v1/znodes/refused HTTP/1.1\r\nHost: localhost\r\n"
CHUNKED = PUT + b"Transfer-Encoding: chunked\r\n\r\n"
REFUSED = {
    "negative length": (PUT + b"Content-Length: -1\r\n\r\n", 400, "bad-request"),
    "huge length": (PUT + b"Content-Length: " + b"9" * 30 + b"\r\n\r\n", 413, "too-large"),
    "HTTP/2": (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 505, "http-version"),
    "bad chunk": (CHUNKED + b"zz\r\nx\r\n0\r\n\r\n", 400, "bad-request"),
    "bad second chunk": (CHUNKED + b"1\r\nx\r\nzz\r\nx\r\n0\r\n\r\n", 400, "bad-request"),
    "long target": (
        b"GET /" + b"a" * 40_000 + b" HTTP/1.1\r\nHost: localhost\r\n\r\n",
        414,
        "uri-too-long",
    ),
    "long header": (PUT + b"X: " + b"a" * 40_000 + b"\r\n\r\n", 431, "headers-too-large"),
}


@pytest.fixture(scope="module")
def node(make_shared_ensemble):
    return make_shared_ensemble(["aviary"])[1]


@pytest.fixture(scope="module")
def sends_own_pages(node):
    """Whether libmicrohttpd is linked as on Ubuntu, where a node cannot replace its HTML pages."""
    maps = Path(f"/proc/{node.process.pid}/maps").read_text()
    library = re.search(r"/.*libmicrohttpd\.so.*", maps)[0]
    return b"MHD_queue_response" not in subprocess.check_output(["readelf", "-Wr", library])


def write(path):
    return f"PUT {znode(path)} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx".encode()


def answers(node, data):
    """Sends bytes, and returns all answers. The node must close the connection by itself."""
    received = b""
    with socket.create_connection(("127.0.0.1", node.seat.http), timeout=10) as connection:
        connection.sendall(data)
        try:
            while chunk := connection.recv(65_536):
                received += chunk
        except ConnectionResetError:
            # The node has closed the connection without reading everything.
            pass
    found, rest = [], io.BytesIO(received)
    while line := rest.readline():
        headers = http.client.parse_headers(rest)
        body = rest.read(int(headers["Content-Length"]))
        found.append(Answer(int(line.split()[1]), headers, body))
    return found


@pytest.mark.parametrize("case", REFUSED)
def test_a_refusal_is_a_problem_document_and_no_later_request_is_run(node, sends_own_pages, case):
    request, status, code = REFUSED[case]
    before = "/before-" + "".join(filter(str.isalnum, case))
    first, refusal = answers(node, write(before) + request + write("/after"))
    first.expect(201)
    if case == "huge length" and refusal.status == 400:
        # libmicrohttpd 1.0.10 takes a length beyond 64 bits for malformed.
        status, code = 400, "bad-request"
    if sends_own_pages:
        refusal.expect(status)
    else:
        refusal.problem(status, code, outcome="not-applied")
    assert refusal.headers["Connection"] == "close"
    for path in ("/refused", "/after"):
        node.http.get(znode(path, consistency="linearizable")).problem(404, "no-node")


def test_a_put_of_a_range_is_refused(node):
    node.http.put(znode("/range"), b"x", Content_Range="bytes 0-0/9").problem(400, "bad-request")
    node.http.get(znode("/range")).problem(404, "no-node")
