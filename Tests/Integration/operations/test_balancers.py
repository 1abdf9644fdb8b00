"""The balancers of the manual, with compression."""

import contextlib
import gzip
import os
import shutil

import pytest
from harness import documents
from harness.client import raw_exchange
from harness.nginx import Proxy, nginx
from harness.ports import free_port
from harness.processes import Process
from harness.single import node as node
from harness.single import running as running
from harness.waiting import eventually

PAGE = "docs/reference/proxies.md"


@contextlib.contextmanager
def with_haproxy(ensemble, folder):
    """It checks health with its default method, OPTIONS."""
    (block,), port = documents.blocks(PAGE, "HAProxy"), free_port()
    text = documents.on(ensemble, block.text).replace(":7190", f":{port}").replace("GET ", "")
    (folder / "haproxy.cfg").write_text(text + "    compression algo gzip\n")
    program = shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin")
    command = [program, "-n", "100", "-f", folder / "haproxy.cfg"]
    proxy = Proxy(port)
    proxy.process = Process("haproxy", command, folder / "log").start()
    try:
        eventually(lambda: proxy.client().get("/livez").status == 200, "HAProxy listens")
        yield proxy
    finally:
        proxy.process.kill()


def with_nginx(ensemble, folder):
    upstream, location = (documents.on(ensemble, b.text) for b in documents.blocks(PAGE, "nginx"))
    return nginx(folder / "nginx", "gzip on; gzip_types application/json;" + location, upstream)


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    return make_shared_ensemble(settings={"http.anonymous": "write"})


@pytest.mark.parametrize("balancer", [with_haproxy, with_nginx])
def test_conditions_work_through_a_compressing_balancer(ensemble, tmp_path, balancer):
    url = f"/v1/znodes/{balancer.__name__}"
    with balancer(ensemble, tmp_path) as proxy, proxy.client() as http:
        fresh = {"Aviary_Min_Zxid": http.put(url, "1").expect(201).zxid, "Accept_Encoding": "gzip"}
        read = http.get(url, **fresh)
        assert read.etag.startswith("W/") and b'"1"' in gzip.decompress(read.body)
        http.get(f"{url}?wait=50ms", If_None_Match=read.etag, **fresh).expect(304)
        http.put(url, "2", If_Match=read.etag).expect(200)
        http.put(url, "3", If_Match=read.etag).expect(412)
        acl = url.replace("znodes", "acl")
        entries = [{"scheme": "world", "id": "anyone", "perms": ["read"]}]
        http.put(acl, entries, If_Match=http.get(acl, **fresh).etag).expect(200)


def test_a_tag_with_a_suffix(running):
    http = running.http
    tag = http.put("/v1/znodes/suffix").expect(201).etag[:-1]
    http.get("/v1/znodes/suffix?wait=50ms", If_None_Match=tag + '-gzip"').expect(304)
    assert "proxy" in http.put("/v1/znodes/suffix", If_Match=tag + '+x"').expect(412).text
    http.put("/v1/znodes/suffix", If_Match=tag + '-gzip"').expect(200)


def test_haproxy_leaves_out_a_node_without_a_leader(make_ensemble, tmp_path):
    ensemble = make_ensemble()
    with with_haproxy(ensemble, tmp_path) as proxy:
        ensemble[2].kill()
        ensemble[3].kill()
        eventually(lambda: "aviary/one is DOWN" in proxy.process.output(), "it is left out")
    preflight = {"Access-Control-Request-Method": "GET"}
    ensemble[1].http.request("OPTIONS", "/readyz", headers=preflight).expect(204)


def test_a_page_can_read_an_early_refusal(node):
    http = node.save("http.cors.origins=http://app.example/").serve().http
    answer = http.put("/v1/znodes/a", "x" * 2_000_000, Origin="http://app.example").expect(413)
    assert answer.headers["Access-Control-Allow-Origin"] == "http://app.example"


def test_a_preflight_gets_as_many_headers_as_it_asks_for(node):
    http = node.save("http.cors.origins=http://app.example").serve().http
    for count in (1, 900):
        asked = ",".join(f"x-header-{number}" for number in range(count))
        headers = {
            "Origin": "http://app.example",
            "Access-Control-Request-Method": "PUT",
            "Access-Control-Request-Headers": asked,
        }
        answer = http.request("OPTIONS", "/v1/znodes/a", headers=headers).expect(204)
        assert answer.headers["Access-Control-Allow-Headers"].endswith(asked)


@pytest.mark.parametrize("limit", [2048, None, 65536, 262144])
def test_the_limit_for_heads_moves_both_ways(node, limit):
    node.save(f"http.head.max={limit}" if limit else "").serve()
    limit = limit or 16384
    for name, size in (("Cookie", limit // 2), ("Other", limit)):
        node.client().get("/v1/znodes/", **{name: "a=" + "b" * (size - 200)}).expect(200)
        node.client().get("/v1/znodes/", **{name: "a=" + "b" * size}).expect(431)


@pytest.mark.parametrize(("host", "status"), [("localhost:1", b"200"), ("other.example", b"421")])
def test_the_host_of_an_absolute_target_counts(running, host, status):
    head = f"GET http://{host}/v1/znodes/?raw HTTP/1.1\r\nHost: localhost\r\nConnection: close"
    assert raw_exchange(running.seat.http, head.encode() + b"\r\n\r\n")[9:12] == status
