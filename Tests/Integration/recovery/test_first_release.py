"""What programs for version 0.1 do to recover and to restore."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.waiting import eventually

from .test_held_nodes import LOST, REPORT, diverged, wait_healthy, wait_held

FLAG, DETACHED = "/v1/recovery/flag", "/v1/recovery/detached"


def test_a_held_node_is_read_in_pages_and_released(make_ensemble):
    ensemble = diverged(make_ensemble(), elections=2)
    held = ensemble[3]
    tag, paths, cursor = wait_held(held, "would-lose").etag, [], "0"
    while cursor:
        page = held.http.get(f"{REPORT}?limit=40&cursor={cursor}").expect(200).json
        assert len(page["entries"]) <= 40 and page["droppedTransactions"] >= LOST
        paths += [entry["path"] for entry in page["entries"]]
        cursor = page["next"]
    assert len([path for path in paths if path.startswith("/lost/")]) == LOST
    refused = held.http.put(FLAG, {"action": "adopt-local", "dead": [1, 2]}, If_Match=tag)
    assert "aviary data restore" in refused.expect(409).text
    held.http.put(FLAG, {"action": "adopt-quorum"}, If_Match=tag).expect(202)
    wait_healthy(ensemble, held)
    listed = held.http.get(DETACHED).json["detached"]
    (number,) = [each["id"] for each in listed if each["cause"] == "adopted-quorum"]
    held.http.post(f"{DETACHED}/{number}/restore").problem(409, "replaced")
    held.http.delete(f"{DETACHED}/{number}").expect(204)
    assert not list(held.data.glob(f"version-2/aviary-detached/{number:04}*"))


def snapshot(http):
    return http.get(f"/v1/snapshots/{http.post('/v1/snapshots').json['zxid']}").expect(200).body


def test_a_restore_brings_back_the_tree_and_closes_the_sessions(make_ensemble):
    http = make_ensemble().wait_sessions().followers()[0].http
    http.put("/v1/znodes/app/a?parents", "a long value").expect(201)
    http.put("/v1/quotas/app", {"maxBytes": 100}).expect(200)
    before, file = http.get("/v1/tree/").text, snapshot(http)
    http.delete("/v1/znodes/app/a").expect(204)
    http.put("/v1/quotas/app", {"maxBytes": 1}).expect(200)
    http.put("/v1/acl/app", [{"scheme": "world", "id": "anyone", "perms": ["read"]}]).expect(200)
    mine = {"Aviary_Session": http.post("/v1/sessions", {"timeout": "10m"}).json["token"]}
    http.put("/v1/znodes/new/up?parents&mode=ephemeral", **mine).expect(201)
    http.post("/v1/restore", file[:-20]).problem(400, "bad-snapshot")
    http.get("/v1/znodes/new/up").expect(200)
    begun = http.post("/v1/restore", file).expect(202).json
    last = http.get("/v1/restore").json["last"]
    assert (last["id"], last["outcome"]) == (begun["id"], "finished")
    assert "not blocked" in begun["warning"]
    assert http.get("/v1/tree/").text == before
    quota = http.get("/v1/quotas/app").json
    assert (quota["maxBytes"], quota["bytes"]) == (100, 12)
    http.put("/v1/znodes/late", **mine).problem(410, "session-expired")


def test_an_interrupted_restore_fails(make_faulty_ensemble):
    ensemble = make_faulty_ensemble({}).wait_sessions()
    http = ensemble[1].http
    file = snapshot(http)
    for _ in range(50):
        http.post("/v1/sessions", {"timeout": "10m"}).expect(201)
    for member in ensemble:
        (member.folder / "sync").write_text("300")
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(ensemble[1].client().post, "/v1/restore", file)
        eventually(lambda: http.get("/v1/restore").json["state"] == "restoring", "it runs")
        http.post("/v1/restore", file).problem(409, "restore-running")
        http.delete("/v1/restore").expect(204)
        assert "The restore has failed" in answer.result().json["detail"]
    assert http.get("/v1/restore").json["last"]["outcome"] == "aborted"


@pytest.mark.parametrize(
    ("key", "value", "limit"),
    [("strict", "true", 0), ("maxTruncatedTransactions", 7, 7), ("maxDifferingRatio", 0.1, 100)],
)
def test_the_old_settings(make_ensemble, key, value, limit):
    (node,) = make_ensemble(["aviary"], {f"recovery.{key}": value})
    assert node.http.get("/v1/recovery").json["thresholds"]["maxLostTransactions"] == limit
    assert "is deprecated" in node.process.output()
