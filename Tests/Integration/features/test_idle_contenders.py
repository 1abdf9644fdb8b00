"""What a waiting contender costs."""

from harness import aviary
from harness.processes import Process
from harness.single import node as node
from harness.waiting import eventually


def test_an_idle_contender_writes_nothing(node):
    http = node.save("http.wait.max=100ms\nlog.level=debug").serve().http
    mine = {"Aviary_Session": http.post("/v1/sessions", {"timeout": "10m"}).json["token"]}
    entry = http.post("/v1/elections/idle", **mine).expect(201).headers["Location"]
    words = ["elect", "/idle", "--value=-b", "-e", f"127.0.0.1:{node.seat.http}", "--", "true"]
    standby = Process("standby", [aviary.binary(), *words], node.folder / "standby").start()
    eventually(lambda: node.process.output().count("/idle") > 8, "several waits have ended")
    (candidate,) = http.get("/v1/elections/idle").json["candidates"]
    assert candidate["text"] == "-b"
    assert http.get(f"/v1/znodes/idle/{candidate['token']}").json["stat"]["version"] == 0
    http.delete(entry, **mine).expect(204)
    assert standby.wait(30) == 0
