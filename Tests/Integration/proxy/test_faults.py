"""The proxy while members of a busy ensemble fail."""

import json
import shutil
import subprocess
import time

import pytest
from harness.client import children, znode
from harness.proxy import RunningProxy
from harness.recommended import start
from harness.waiting import eventually

pytestmark = pytest.mark.long

LOOP = 'for n in $(seq 1000); do curl -fsS -X POST -d "$n" "$0" >/dev/null || exit; done'


@pytest.fixture
def proxy(busy, tmp_path):
    with RunningProxy(tmp_path, busy.login_variables) as running:
        yield running


def wait_for_waits(node, count):
    def has_them():
        return count == sum(
            "/polled" in json.dumps(each) for each in node.get("/v1/watchers").json["watchers"]
        )

    eventually(has_them, "the requests wait at the node")


def test_a_loop_of_curl_loses_and_doubles_nothing(busy, proxy):
    def created():
        return proxy.http.get(znode("/queue")).expect(200).json["stat"]["numChildren"]

    proxy.http.put(znode("/queue")).expect(201)
    with subprocess.Popen(
        ["bash", "-c", LOOP, proxy.url + znode("/queue", name="n-", sequential=True)]
    ) as loop:
        eventually(lambda: created() > 50, "the loop runs")
        killed = proxy.node_in(busy)
        killed.process.kill()
        # During an election, the proxy would also try the node that has returned.
        before = created()
        eventually(lambda: created() > before + 1, "the loop goes on at another node")
        killed.start().wait_until_current()
        frozen = proxy.node_in(busy)
        frozen.process.pause()
        assert frozen is not killed and loop.poll() is None
        seen = []
        while loop.poll() is None:
            seen.append(created())
            time.sleep(0.05)
        frozen.process.resume()
    assert loop.returncode == 0 and seen == sorted(seen)
    listed = proxy.http.get(children("/queue", include="data", limit=2_000)).json["children"]
    assert [int(child["text"]) for child in listed] == list(range(1, 1_001))


@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_waits_leave_a_failed_node(busy, proxy, fault):
    def session():
        return proxy.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]

    tag = proxy.http.put(znode("/polled"), "old").expect(201).etag
    proxy.http.post("/v1/locks/door", Aviary_Session=session()).expect(201)
    node = proxy.node_in(busy)
    poll = proxy.curl("/v1/znodes/polled?raw&wait=45s", "-H", f"If-None-Match: {tag}")
    events = proxy.curl("/v1/events?path=/polled&wait=45s")
    stream = proxy.curl("/v1/events?path=/polled", "-H", "Accept: text/event-stream")
    lock = proxy.curl("/v1/locks/door?wait=45s", "-XPOST", "-H", f"Aviary-Session: {session()}")
    wait_for_waits(node, 3)
    eventually(lambda: len(proxy.http.get(children("/door")).json["children"]) == 2, "it queues")
    getattr(node.process, fault)()

    assert json.loads(lock.communicate(timeout=20)[0])["code"] == "outcome-unknown"
    skipped = json.loads(events.communicate(timeout=20)[0])
    assert (skipped["status"], skipped["outcome"]) == (503, "not-applied")
    stream.communicate(timeout=20)
    assert stream.returncode != 0
    proxy.http.put(znode("/polled"), "new").expect(200)
    assert poll.communicate(timeout=20)[0] == "new"


@pytest.mark.parametrize(
    ("method", "target", "body"),
    [
        ("HEAD", znode("/value"), None),
        ("GET", znode("/value", timeout="2s"), None),
        ("GET", "/v1/history?path=/value", None),
        ("POST", "/v1/reads", '{"operations": [{"op": "get", "path": "/value"}]}'),
    ],
)
def test_reads_go_on_after_the_ensemble_has_gone_back(busy, proxy, method, target, body):
    busy.app.stop()
    proxy.http.put(znode("/value"), "old").expect(201)
    for node in busy.members:
        node.process.terminate()
        shutil.copytree(node.data / "version-2", node.folder / "copy")
    start(*busy.members)
    for _ in range(50):
        proxy.http.put(znode("/value"), "new").expect(200)
    for node in busy.members:
        node.process.kill()
        shutil.rmtree(node.data / "version-2")
        (node.folder / "copy").rename(node.data / "version-2")
    start(*busy.members)
    proxy.http.request(method, target, body).expect(200)
    assert proxy.http.get(znode("/value", raw=True)).text == "old"
    proxy.http.put(znode("/value"), "newer").expect(200)


def test_reads_go_on_after_a_restore(busy, proxy):
    busy.app.stop()
    founder = busy.members[0]
    proxy.http.put(znode("/value"), "old").expect(201)
    busy.run("snapshot", founder.folder / "saved")
    lost = proxy.http.put(znode("/value"), "new").expect(200).zxid
    for node in busy.members:
        node.process.terminate()
    founder.run("restore", founder.folder / "saved", "--yes")
    founder.start().wait_until_current()
    assert proxy.http.get(znode("/value", raw=True)).expect(200).text == "old"
    proxy.http.get(znode("/value"), Aviary_Min_Zxid=lost).problem(410, "zxid-diverged")
