"""A node that is behind does not show a client an older state than it has seen."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import acl, children, znode
from harness.events import Held
from harness.faults import firewall
from harness.waiting import eventually

READ_ONLY = [{"scheme": "world", "id": "anyone", "perms": ["read", "admin"]}]
NO_CHILDREN = [{"scheme": "world", "id": "anyone", "perms": ["read", "write", "admin"]}]


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    return make_shared_ensemble(settings={"tickTime": 1_000, "syncLimit": 10})


def test_a_wait_with_the_newest_tag_is_not_answered_with_an_older_state(ensemble):
    leader, behind = ensemble.leader(), ensemble.followers()[0]
    session = leader.http.post("/v1/sessions", {"timeout": "30s"}).expect(201).json["token"]
    put = leader.http.put(znode("/tags"), "old").expect(201)

    def contend(value):
        for kind in ("locks", "elections"):
            leader.http.post(
                f"/v1/{kind}/tags/{kind}", {"value": value}, Aviary_Session=session
            ).expect(200, 201)

    contend("old")
    behind.http.get(znode("/tags"), Aviary_Min_Zxid=put.zxid).expect(200)
    behind.process.pause()
    try:
        contend("new")
        leader.http.put(znode("/tags"), "new").expect(200)
        leader.http.put(acl("/tags"), READ_ONLY).expect(200)
        targets = [znode("/tags"), acl("/tags"), "/v1/locks/tags/locks", "/v1/elections/tags/elections"]
        held = []
        for target in targets:
            tag = leader.http.get(target).expect(200).headers["ETag"]
            held.append(Held(behind, f"{target}?wait=1s", If_None_Match=tag))
    finally:
        behind.process.resume()
    for target, each in zip(targets, held):
        with each:
            assert each.answer().status == 304, target


def test_a_lock_that_has_expired_during_its_request_is_not_granted(make_ensemble):
    """The node gets the request's write and the end of its session in one catch-up."""
    settings = {"tickTime": 500, "syncLimit": 6, "http.request.timeout": "60s"}
    ensemble = make_ensemble(settings=settings).wait_sessions()
    leader, behind = ensemble.leader(), ensemble.followers()[0]
    session = behind.http.post("/v1/sessions", {"timeout": "3s"}).expect(201).json["token"]
    token = behind.http.post("/v1/locks/job", Aviary_Session=session).expect(201).json["token"]

    def entry():
        return leader.http.get(znode(f"/job/{token}"))

    assert firewall.forget([behind], {leader.seat.quorum}) == 1
    with ThreadPoolExecutor() as threads, behind.client(timeout=60) as client:
        repeated = threads.submit(client.post, "/v1/locks/job", Aviary_Session=session)
        eventually(lambda: entry().json["stat"]["version"] == 1, "the write is committed")
        behind.process.pause()
        try:
            eventually(lambda: entry().status == 404, "the session has expired")
        finally:
            behind.process.resume()
        repeated.result().problem(410, "session-expired")


def test_a_keepalive_does_not_wait_long_for_a_lost_quorum(make_ensemble):
    """Its client needs the time to renew the session at another node."""
    settings = {"tickTime": 500, "syncLimit": 6, "http.request.timeout": "60s"}
    ensemble = make_ensemble(settings=settings).wait_sessions()
    leader, followers = ensemble.leader(), ensemble.followers()
    session = leader.http.post("/v1/sessions", {"timeout": "60s"}).expect(201).json
    for follower in followers:
        follower.process.pause()
    try:
        with leader.client(timeout=30) as client:
            target = f"/v1/sessions/{session['id']}/keepalive"
            client.post(target, Aviary_Session=session["token"]).expect(503)
    finally:
        for follower in followers:
            follower.process.resume()


def test_a_put_is_compared_with_the_newest_znode(ensemble):
    leader, behind = ensemble.leader(), ensemble.followers()[0]
    for path in ("/mode", "/acl"):
        put = leader.http.put(znode(path), "old").expect(201)
    behind.http.get(znode("/acl"), Aviary_Min_Zxid=put.zxid).expect(200)
    everybody = leader.http.get(acl("/acl")).expect(200).json

    def write(target, body):
        with behind.client() as client:
            return client.put(target, body, Content_Type="application/vnd.aviary.znode+json")

    with ThreadPoolExecutor() as threads:
        behind.process.pause()
        try:
            operations = [
                {"op": "delete", "path": "/mode"},
                {"op": "create", "path": "/mode", "mode": "container"},
            ]
            leader.http.post("/v1/transactions", {"operations": operations}).expect(200)
            leader.http.put(acl("/acl"), NO_CHILDREN).expect(200)
            other_mode = threads.submit(write, znode("/mode", mode="persistent"), {"text": "new"})
            other_acl = threads.submit(write, znode("/acl"), {"text": "new", "acl": everybody})
        finally:
            behind.process.resume()
        other_mode.result().problem(409, "mode-mismatch")
        assert other_acl.result().status == 400
    assert leader.http.get(znode("/acl")).expect(200).json["text"] == "old"


def test_the_next_page_of_a_list_shows_what_the_first_page_showed(ensemble):
    leader, behind = ensemble.leader(), ensemble.followers()[0]
    leader.http.put(znode("/pages")).expect(201)
    behind.process.pause()
    try:
        for name in "abcd":
            leader.http.put(znode(f"/pages/{name}")).expect(201)
        page = leader.http.get(children("/pages", limit=2)).expect(200).json
        next_page = Held(behind, children("/pages", limit=2, cursor=page["next"]))
    finally:
        behind.process.resume()
    with next_page:
        assert next_page.answer().expect(200).json["children"] == ["c", "d"]


def test_a_page_does_not_end_after_a_name_that_is_too_long_for_a_url(ensemble):
    http = ensemble.leader().http
    http.put(znode("/names")).expect(201)
    names = ["a", "b" * 13_000, "c", "d"]
    operations = [{"op": "create", "path": f"/names/{name}"} for name in names]
    http.post("/v1/transactions", {"operations": operations}).expect(200)
    page = http.get(children("/names", limit=2)).expect(200).json
    assert page["children"] == names[:3]
    page = http.get(children("/names", limit=2, cursor=page["next"])).expect(200).json
    assert (page["children"], page["next"]) == (names[3:], None)
