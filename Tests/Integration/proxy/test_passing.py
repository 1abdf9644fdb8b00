"""What passes through the proxy while the members are healthy."""

import json
import os
import signal
import socket
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness.client import children, document, tree, znode
from harness.proxy import RunningProxy
from harness.waiting import eventually


def test_a_response_is_the_nodes(ensemble, proxy):
    proxy.http.put(znode("/same"), b"\xff\0").expect(201)
    with proxy.node_in(ensemble).client(ensemble.token) as direct:
        for method, target in [
            ("GET", znode("/same", raw=True)),
            ("HEAD", znode("/same")),
            ("HEAD", znode("/missing")),
            ("OPTIONS", znode("/same")),
            ("GET", "/v1/nothing"),
        ]:
            passed, own = (http.request(method, target) for http in (proxy.http, direct))
            assert (passed.status, passed.body) == (own.status, own.body)
            assert set(passed.headers) == {*own.headers, "Via"}, (method, target)
            assert passed.headers["Content-Length"] == own.headers["Content-Length"]


def test_a_document_that_was_read_as_text_is_not_written_back_as_strings(proxy):
    typed = {"pool": 20, "debug": False}
    proxy.http.put(document("/typed"), typed).expect(200)
    read = proxy.http.get(document("/typed", values="text")).expect(200)
    proxy.http.put(document("/typed"), read.json, If_Match=read.etag).problem(400, "bad-request")
    assert proxy.http.get(document("/typed")).json == typed


def test_an_unknown_method_gets_the_known_ones(proxy):
    refused = proxy.http.request("PROPFIND", znode("/same")).expect(405)
    assert {"GET", "PUT", "DELETE"} <= set(refused.headers["Allow"].split(", "))


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("GET /v1/znodes/", b"200"),
        ("GET /v1/locks/?wait=60s", b"200"),
        ("GET /v1/events?wait=60s", b"400"),
    ],
)
def test_a_client_may_close_its_direction_first(proxy, line, status):
    with socket.create_connection(("127.0.0.1", proxy.port), timeout=20) as client:
        client.sendall(f"{line} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        client.shutdown(socket.SHUT_WR)
        assert client.makefile("rb").readline().split()[1] == status


def test_a_body_that_is_too_large_is_refused_early(proxy, tmp_path):
    before = proxy.process.reset_peak_memory()
    for megabytes in (60, 3):
        (tmp_path / "body").write_bytes(bytes(megabytes << 20))
        answer = proxy.curl(znode("/huge"), "-T", tmp_path / "body").communicate(timeout=20)[0]
        assert json.loads(answer)["code"] == "too-large"
    assert proxy.process.peak_memory_bytes() - before < 40 << 20


def connections_of(proxy):
    lines = subprocess.check_output(["ss", "-Htnp", "state", "established"], text=True).splitlines()
    own = [line for line in lines if f"pid={proxy.process.pid}," in line]
    return sum(f":{proxy.port} " not in line for line in own)


@pytest.mark.parametrize("turns", [100, pytest.param(10_000, marks=pytest.mark.long)])
def test_turns_of_a_lock_leave_few_connections(proxy, turns):
    token = proxy.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]
    for _ in range(turns):
        entry = proxy.http.post("/v1/locks/turn", Aviary_Session=token).expect(201).json["token"]
        proxy.http.delete(f"/v1/locks/turn/{entry}", Aviary_Session=token).expect(204)
    assert 0 < connections_of(proxy) < 10


def test_the_connections_of_a_burst_are_closed(proxy):
    polls = [proxy.curl(znode("/burst", wait="60s", until="exists")) for _ in range(20)]
    eventually(lambda: connections_of(proxy) >= 20, "all wait")
    proxy.http.put(znode("/burst")).expect(201)
    for poll in polls:
        poll.communicate(timeout=20)
    eventually(lambda: connections_of(proxy) < 10, "few connections stay")


def test_writes_share_a_slot_unless_they_have_a_password(proxy):
    def key_count():
        return proxy.http.get(znode("/aviary/outcomes")).json["stat"]["numChildren"]

    proxy.http.put(znode("/slots")).expect(201)
    before = key_count()
    for number in range(150):
        password = {"Aviary-Auth": f"digest eve:{number}"} if number % 30 == 0 else {}
        answer = proxy.http.post(znode("/slots", name="n-", sequential=True), **password).expect(
            201
        )
        assert "Aviary-Key-Next" not in answer.headers
    assert key_count() - before < 30
    proxy.http.delete(znode("/slots", recursive=True, atomic="false")).expect(200, 204)


def test_an_export_and_an_import(proxy):
    for name in "abcdef":
        proxy.http.put(znode(f"/large/{name}", parents=True), name * 900_000).expect(201)
    exported = proxy.http.get(tree("/large")).expect(200).body
    proxy.http.delete(znode("/large", recursive=True)).expect(200, 204)
    pieces = (exported[start : start + 50_000] for start in range(0, len(exported), 50_000))
    proxy.http.request("PUT", tree("/large", atomic="false"), pieces).expect(200, 201)
    assert proxy.http.get(znode("/large/f", raw=True)).body == b"f" * 900_000
    assert len(proxy.http.get(children("/large")).json["children"]) == 6
    zipped = proxy.http.get(document("/large"), Accept_Encoding="gzip").expect(200)
    assert zipped.headers["Content-Encoding"] == "gzip" and zipped.body.startswith(b"\x1f\x8b")


def test_a_client_that_leaves_gives_up_its_place(proxy):
    def session():
        return proxy.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]

    def queue():
        return len(proxy.http.get(children("/door")).json["children"])

    proxy.http.post("/v1/locks/door", Aviary_Session=session()).expect(201)
    with proxy.curl(
        "/v1/locks/door?wait=60s", "-XPOST", "-H", f"Aviary-Session: {session()}"
    ) as curl:
        eventually(lambda: queue() == 2, "curl waits")
        curl.kill()
    eventually(lambda: queue() == 1, "its entry is gone", timeout=15)


@pytest.mark.parametrize("version", ["--http1.1", "--http1.0"])
def test_a_stop_breaks_streams_off(ensemble, proxy, version):
    options = (version, "-H", "Accept: text/event-stream", "--oauth2-bearer", ensemble.token)
    with proxy.curl("/v1/events?path=/told", *options) as curl:
        assert curl.stdout.readline()
        proxy.http.put(znode("/told")).expect(200, 201)
        assert any("/told" in line for line in curl.stdout)
        assert proxy.process.terminate() == 0
        assert curl.wait() not in (0, -signal.SIGPIPE)


class SlowNode(BaseHTTPRequestHandler):
    """Answers every request at once, except a write of /last, which waits for `server.release`."""

    def do_GET(self):
        if self.path.startswith(znode("/last")):
            self.server.arrived.set()
            self.server.release.wait()
        self.send_response(200)
        self.send_header("Aviary-Node", "1")
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"{}")

    do_PUT = do_GET


@pytest.fixture
def slow_node():
    with ThreadingHTTPServer(("127.0.0.1", 0), SlowNode) as server:
        server.arrived = threading.Event()
        server.release = threading.Event()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.release.set()
        server.shutdown()


def test_a_stop_lets_a_write_finish(tmp_path, slow_node):
    with (
        RunningProxy(tmp_path, {}, "-e", f"127.0.0.1:{slow_node.server_port}") as proxy,
        proxy.curl(znode("/last"), "-XPUT") as curl,
    ):
        assert slow_node.arrived.wait(30)
        proxy.http.put(znode("/early")).expect(200)
        os.kill(proxy.process.pid, signal.SIGTERM)
        eventually(lambda: proxy.http.put(znode("/late")).problem(503, "stopping"), "it stops")
        slow_node.release.set()
        assert curl.communicate()[0] == "{}"
        proxy.process.wait(10)


def test_it_starts_without_an_ensemble(tmp_path):
    with RunningProxy(tmp_path, {}, "-e", "127.0.0.1:1") as proxy:
        for method in ("GET", "PUT"):
            answer = proxy.http.request(method, znode("/a", timeout="200ms"))
            assert "refused" in answer.problem(503, "no-quorum", outcome="not-applied")["detail"]
        assert "127.0.0.1:1" in json.dumps(proxy.http.get("/metrics").problem(403, "forbidden"))
