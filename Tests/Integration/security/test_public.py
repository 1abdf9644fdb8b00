"""What strangers get of a public subtree."""

import os
import signal

import pytest
from harness.access import bearer
from harness.client import znode
from harness.events import Held, Stream, events, wait_held
from harness.waiting import eventually

PAGE = {"Origin": "https://shop.test", "Sec-Fetch-Dest": "empty"}
LOCAL = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["read", "write", "admin"]}]


@pytest.fixture
def node(make_ensemble):
    """Its anonymous clients are administrators, except for foreign pages."""
    (node,) = make_ensemble(["aviary"], settings={"http.waits.max": 8})
    node.http.put("/v1/access").expect(200)
    node.http.put("/v1/documents/flags", {"on": "early", "gone": "", "pad": "x" * 9000}).expect(200)
    node.http.delete(znode("/flags/gone"))
    node.http.put("/v1/public/flags").expect(200)
    return node


def test_there_are_no_earlier_values(node):
    first = node.http.get("/v1/documents/flags", **PAGE).expect(200)
    assert first.headers["Access-Control-Allow-Origin"] == PAGE["Origin"]
    for value in ("older", "new"):
        node.http.put(znode("/flags/on"), value)
    target = events("/flags", scope="subtree", since="oldest", include="value,previous")
    (event,) = node.http.get(target, **PAGE).json["events"]
    assert event["text"] == "new" and "previous" not in event
    for route in ("znodes", "children", "documents"):
        node.http.get(f"/v1/{route}/flags?at={first.zxid}", **PAGE).expect(403)
    patch = {"If-None-Match": first.headers["ETag"], "Accept": "application/merge-patch+json"}
    assert "pad" not in node.http.get("/v1/documents/flags", **patch).json
    assert "pad" in node.http.get("/v1/documents/flags", **patch, **PAGE).json


def test_a_protected_znode_stays_hidden(node):
    node.http.put(znode("/flags/on"), "secret")
    node.http.put("/v1/acl/flags/on", LOCAL).expect(200)
    token = node.http.post("/v1/access", {"name": "web", "rights": ["read:/app"]}).json["token"]
    for headers, paths in [(PAGE, ["/flags"]), (bearer(token), ["/flags", "/app"])]:
        assert node.http.get("/v1/children/flags", **headers).json["children"] == ["pad"]
        for target in ("/v1/znodes/flags/on", "/v1/documents/flags", events("/flags", "/other")):
            node.http.get(target, **headers).expect(403)
        target = events(*paths, scope="subtree", since="oldest")
        assert node.http.get(target, **headers).json["events"] == []


def test_waits_are_limited_and_end_with_a_withdrawal(node):
    target = events("/flags", wait="30s")
    with (
        Held(node, target, **PAGE) as poll,
        Stream(node, target, Accept="application/x-ndjson", **PAGE) as stream,
    ):
        wait_held(node, 2)
        node.http.get(target, **PAGE).expect(429)
        node.http.get(events("/flags", wait="10ms")).expect(200)
        node.http.delete("/v1/public/flags/on").expect(400)
        node.http.delete("/v1/public/flags").expect(200)
        poll.answer().expect(403)
        assert [line["end"] for line in stream.objects()] == ["revoked"]
    node.http.get(znode("/flags/on"), **PAGE).expect(403)


def test_only_a_named_subtree_becomes_public(node):
    for path in ("", "/", "/aviary", "/zookeeper/config", "/teams/"):
        node.http.put("/v1/public" + path).expect(400)
    node.stop()
    assert node.start().wait_ready().http.get("/v1/access").json["public"] == ["/flags"]


def test_origins_and_the_rate_reload(node):
    def reload(settings, status):
        node.configure(settings)
        os.kill(node.process.pid, signal.SIGHUP)
        eventually(lambda: node.http.get(znode("/"), **PAGE).expect(status), f"{status}")

    reload({"http.cors.origins": PAGE["Origin"]}, 200)
    reload({"http.rate.max": 1}, 429)
    reload({"http.cors.origins": None, "http.rate.max": None}, 403)
    assert "need a restart" not in node.process.output()
