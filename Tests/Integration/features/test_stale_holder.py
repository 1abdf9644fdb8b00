"""A node that has missed the end of a session does not tell its client that it holds a lock."""

from harness.waiting import eventually


def test_a_node_that_is_cut_off_does_not_confirm_a_lock_that_has_passed_on(make_ensemble):
    ensemble = make_ensemble(settings={"tickTime": 200, "syncLimit": 5}).wait_sessions()
    behind, other = ensemble.followers()
    leader = ensemble.leader()

    def contend(status):
        session = leader.http.post("/v1/sessions", {"timeout": "1h"}).expect(201).json
        answer = leader.http.post("/v1/locks/job", Aviary_Session=session["token"]).expect(status)
        behind.http.get(answer.headers["Location"], Aviary_Min_Zxid=answer.zxid).expect(200)
        return session, answer.headers["Location"]

    first, old_entry = contend(201)
    _, new_entry = contend(202)
    eventually(lambda: leader.metric("aviary_learners") == 2, "the metric counts both followers")
    behind.process.pause()
    eventually(lambda: leader.metric("aviary_learners") == 1, "the leader has dropped the node")
    leader.http.delete(f"/v1/sessions/{first['id']}", Aviary_Session=first["token"]).expect(204)
    assert "position" not in leader.http.get(new_entry).expect(200).json
    leader.process.pause()
    other.process.pause()
    behind.process.resume()
    try:
        assert "position" not in behind.http.get(f"{old_entry}?consistency=local").expect(200).json
        behind.http.get(f"{old_entry}?timeout=500ms").expect(503)
        behind.http.get(f"{old_entry}?timeout=500ms&wait=30s").expect(503)
        assert behind.http.get(f"{new_entry}?consistency=local").expect(200).json["position"] == 1
    finally:
        leader.process.resume()
        other.process.resume()
    eventually(lambda: behind.http.get(old_entry).expect(404), "the node knows the truth")
    assert "position" not in behind.http.get(new_entry).expect(200).json
