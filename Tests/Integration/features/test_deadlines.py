"""A client decides for how long it waits, and how old an answer may be."""

import time
from contextlib import contextmanager

import pytest
from harness.client import znode
from harness.waiting import eventually


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    # Without a deadline of its own, a request would wait for longer than its client.
    return make_shared_ensemble(settings={"http.request.timeout": "60s", "syncLimit": 30})


@contextmanager
def _alone(ensemble):
    """A follower whose fellow members are frozen."""
    member = ensemble.followers()[0]
    others = [other for other in ensemble if other is not member]
    for other in others:
        other.process.pause()
    try:
        yield member.http
    finally:
        for other in others:
            other.process.resume()


def test_a_request_ends_at_its_deadline(ensemble):
    session = ensemble.wait_sessions().followers()[0].http.post("/v1/sessions").json["token"]
    ensemble.leader().http.put(znode("/late")).expect(201)
    ensemble.wait_equal()
    with _alone(ensemble) as http:
        http.post("/v1/locks/l", Aviary_Session=session, Request_Timeout="300ms").problem(503, "no-quorum")
        renewal = f"/v1/sessions/{session[:16]}/keepalive?timeout=300ms"
        http.post(renewal, Aviary_Session=session).problem(503, "no-quorum")
        http.delete(znode("/a", recursive=True, atomic="false", timeout="300ms")).expect(503, 504)
        began = time.monotonic()
        http.put(znode("/late"), Request_Timeout="300ms").problem(504, "outcome-unknown")
        assert time.monotonic() - began >= 0.3
        http.get(znode("/", consistency="linearizable", timeout="300ms")).problem(503, "no-quorum")
        local = znode("/", consistency="local", timeout="300ms")
        http.get(local, Aviary_Min_Zxid="0000ffff00000001").problem(503, "node-behind")
        http.post("/v1/sessions", Request_Timeout="300ms").problem(504, "outcome-unknown")


def test_a_deadline_does_not_shorten_a_wait(ensemble):
    http = ensemble[1].http
    began = time.monotonic()
    http.get(znode("/never", until="exists", wait="1s", timeout="100ms")).expect(404)
    assert time.monotonic() - began >= 1


def test_a_healthy_ensemble_answers_after_the_deadline_too(ensemble):
    eventually(lambda: ensemble[1].http.put(znode("/zero"), Request_Timeout="0s").status < 300, "it writes")


def test_a_deadline_must_be_a_duration(ensemble):
    ensemble[1].http.put(znode("/a"), Request_Timeout="soon").problem(400, "bad-request")
    ensemble[1].http.put(znode("/a", timeout="-1s")).problem(400, "bad-parameter")
    ensemble[1].http.post("/v1/sessions?timeout=10m").problem(400, "bad-parameter")
    ensemble[1].http.get(znode("/", maxStale="old")).problem(400, "bad-parameter")


def test_a_node_that_is_cut_off_serves_only_for_max_stale(ensemble):
    ensemble.followers()[0].http.get(znode("/", maxStale="0s")).expect(200)
    with _alone(ensemble) as http:
        began = time.monotonic()
        http.get(znode("/", maxStale="1m")).expect(200)
        eventually(lambda: http.get(znode("/", maxStale="2s")).status != 200, "the state is too old")
        http.get(znode("/", maxStale="2s")).problem(503, "too-stale")
        cut_off = time.monotonic() - began
        local = znode("/", consistency="local")
        assert int(http.get(local).expect(200).headers["Aviary-Age-Ms"]) >= 1_000 * (cut_off - 0.1)
    eventually(lambda: int(http.get(local).headers["Aviary-Age-Ms"]) < 1_500, "the age drops")


def test_max_stale_of_zero_sees_every_acknowledged_write(ensemble):
    leader, follower = ensemble.leader(), ensemble.followers()[0]
    for number in range(300):
        leader.http.put(znode("/fresh"), str(number)).expect(200, 201)
        assert follower.http.get(znode("/fresh", maxStale="0s")).json["text"] == str(number)
