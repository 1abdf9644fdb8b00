"""Queues, TTLs, idle contenders, and a client without a leader."""

import pytest
from harness import aviary
from harness.processes import Process
from harness.single import node as node
from harness.single import running as running
from harness.waiting import eventually

QUEUE = '{"path":"/"}\n{"path":"/job-0000000017"}\n{"path":"/job-0000000018"}\n'


def add_job(http, queue):
    return int(http.post(f"/v1/znodes{queue}?name=job-&sequential").expect(201).json["path"][-10:])


def test_a_queue_keeps_its_order(make_ensemble):
    http = make_ensemble().followers()[0].http
    assert "warning" not in http.put("/v1/tree/q", QUEUE).expect(200).json
    assert add_job(http, "/q") == 19
    zxid = http.post("/v1/snapshots").expect(201).json["zxid"]
    http.delete("/v1/znodes/q?recursive").expect(204)
    plan = http.post("/v1/rollbacks", {"path": "/q", "to": zxid, "dryRun": True})
    http.post("/v1/rollbacks", {"path": "/q", "to": zxid}, If_Match=plan.etag).expect(200)
    assert add_job(http, "/q") == 20
    http.delete("/v1/znodes/q?recursive").expect(204)
    http.put("/v1/tree/q?atomic=false", http.get(f"/v1/snapshots/{zxid}").body).expect(200)
    assert add_job(http, "/q") == 20
    # As in ZooKeeper, an ordinary create does not move the counter.
    http.put("/v1/znodes/q/job-0000000500").expect(201)
    assert add_job(http, "/q") == 22


def test_an_import_under_a_java_leader_warns(java, make_ensemble):
    ensemble = make_ensemble(["aviary", "java", "java"], start=False)
    ensemble.start(2, 3).wait_ready().start(1).wait_ready()
    answer = ensemble[1].http.put("/v1/tree/q?atomic=false", QUEUE).expect(200)
    assert "/q may get lower numbers" in answer.json["warning"]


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


def test_a_client_without_a_leader_is_told_so(make_ensemble):
    ensemble = make_ensemble()
    ensemble[2].kill()
    ensemble[3].kill()
    eventually(lambda: ensemble[1].role() == "looking", "the leader is gone")
    options = ("-e", f"127.0.0.1:{ensemble[1].seat.http}", "--timeout", "500ms")
    write, read = aviary.run("set", "/a", "x", *options), aviary.run("get", "/a", *options)
    for ended in (write, read):
        assert ended.returncode == 69 and "no leader, nothing was changed" in ended.stderr
    assert "--local" in read.stderr


def test_the_commands_count_zookeepers_clients(running):
    client = running.kazoo()
    client.exists("/watched", watch=print)
    monitor = running.http.get("/commands/mntr").json
    assert monitor["watch_count"] == 1 and monitor["version"] in running.four_letter_word("srvr")
    assert running.http.get("/commands/wchs").json["num_paths"] == 1
    listed = running.http.get("/commands/cons").json["connections"]
    assert client.client_id[0] in [each["session_id"] for each in listed]
    assert "session_id" not in running.http.get("/commands/cons", Via="proxy").text
    client.stop()
