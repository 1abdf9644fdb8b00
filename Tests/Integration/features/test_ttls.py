"""When a znode with a TTL ends."""

import pytest
from harness.single import node as node
from harness.single import running as running


def wait_gone(http, path):
    """The sweep of containers would come only after a minute."""
    http.get(f"/v1/znodes{path}?until=deleted&wait=15s").expect(404)


def lifetime_ms(http, path):
    deleted, written = http.get(f"/v1/history?path={path}").json["transactions"][:2]
    return deleted["time"] - written["time"]


def test_a_ttl_ends_without_a_sweep(node):
    http = node.serve().http
    for path in ("/parent?ttl=2s", "/parent/child", "/renewed?ttl=2s", "/short?ttl=500ms"):
        http.put(f"/v1/znodes{path}").expect(201)
    wait_gone(http, "/short")
    http.put("/v1/znodes/renewed?ttl=2s").expect(200, 201)
    wait_gone(http, "/renewed")
    assert lifetime_ms(http, "/renewed") > 2000
    http.delete("/v1/znodes/parent/child").expect(204)
    wait_gone(http, "/parent")
    http.put("/v1/znodes/inherited?ttl=1s").expect(201)
    node.stop()
    wait_gone(node.serve().http, "/inherited")


@pytest.mark.timing
def test_a_ttl_ends_within_a_second(running):
    running.http.put("/v1/znodes/t?ttl=2s").expect(201)
    wait_gone(running.http, "/t")
    assert 2000 < lifetime_ms(running.http, "/t") < 3000


def test_a_configured_sweep_applies_to_ttls(node):
    http = node.save("znode.container.checkIntervalMs=600000").serve().http
    http.put("/v1/znodes/t?ttl=1ms").expect(201)
    assert http.get("/v1/znodes/t?until=deleted&wait=1s").status != 404
