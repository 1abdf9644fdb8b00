"""What passes through the proxy while the members are healthy."""

import json
import os
import signal
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness.client import children, document, tree, znode
from harness.waiting import eventually

from .running import RunningProxy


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


def test_a_stop_breaks_streams_off(proxy):
    options = ("-H", "Accept: text/event-stream")
    with proxy.curl("/v1/events?path=/told", *options) as curl:
        assert curl.stdout.readline()
        proxy.http.put(znode("/told")).expect(201)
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
