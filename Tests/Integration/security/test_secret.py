"""The ensemble's secret is replaced without a stop. See docs/operations/security.md."""

from concurrent.futures import ThreadPoolExecutor
from threading import Event

from harness.client import znode
from harness.load import Load
from harness.waiting import eventually

SECRET = "/v1/cluster/secret"


def open_session(member):
    return member.http.post("/v1/sessions", {"timeout": "30s"}).expect(201).json


def keep_alive(client, session):
    return client.post(f"/v1/sessions/{session['id']}/keepalive", Aviary_Session=session["token"])


def keep_using(member, sessions, is_over):
    """Renews all sessions through one member, again and again. Returns how often."""
    rounds = 0
    with member.client() as client:
        while not is_over.wait(0.01):
            for session in sessions:
                keep_alive(client, session).expect(200, 204)
            rounds += 1
    return rounds


def test_sessions_and_writes_continue_while_the_secret_is_replaced(make_ensemble):
    ensemble = make_ensemble().wait_sessions()
    sessions = {member.id: open_session(member) for member in ensemble}
    for number, session in sessions.items():
        target = znode(f"/e{number}", mode="ephemeral")
        ensemble[number].http.put(target, Aviary_Session=session["token"]).expect(201)
    is_over = Event()
    with Load(ensemble, count=3) as load, ThreadPoolExecutor(3) as pool:
        users = [pool.submit(keep_using, each, sessions.values(), is_over) for each in ensemble]
        try:
            eventually(lambda: load.acknowledged > 30, "the writes have begun")
            zxid = ensemble.followers()[0].http.post(SECRET).expect(204).zxid
            before = load.acknowledged
            eventually(lambda: load.acknowledged > before + 100, "the writes continue")
        finally:
            is_over.set()
    assert all(user.result() > 0 for user in users)
    for member in ensemble:
        for number, session in sessions.items():
            keep_alive(member.http, session).expect(200, 204)
            entry = member.http.get(znode(f"/e{number}"), Aviary_Min_Zxid=zxid).expect(200).json
            assert entry["stat"]["ephemeralOwner"] == session["id"]
    ensemble.wait_equal()
    load.check(ensemble[1].http)


def test_a_new_token_works_on_a_member_that_does_not_know_the_new_secret_yet(make_ensemble):
    ensemble = make_ensemble().wait_sessions()
    leader, late = ensemble.leader(), ensemble.followers()[0]
    for _ in range(5):
        with late.client() as client:
            client.get("/livez").expect(200)
            # When it continues, it finds the request and the new secret at the same time.
            late.process.pause()
            try:
                # The member must apply these writes before the secret.
                creates = [{"op": "create", "path": "/s", "sequential": True}] * 300
                leader.http.post("/v1/transactions", {"operations": creates}).expect(200)
                leader.http.post(SECRET).expect(204)
                session = open_session(leader)
                headers = {"Aviary-Session": session["token"]}
                client._connection.request("GET", znode("/"), headers=headers)
            finally:
                late.process.resume()
            assert client._connection.getresponse().status == 200


def test_the_second_replacement_or_a_revocation_ends_old_tokens(make_ensemble):
    ensemble = make_ensemble().wait_sessions()

    def replace(query=""):
        zxid = ensemble[1].http.post(SECRET + query).expect(204).zxid
        for member in ensemble:
            member.http.get(znode("/"), Aviary_Min_Zxid=zxid).expect(200)

    def statuses(session):
        token = session["token"]
        return {member.http.get(znode("/"), Aviary_Session=token).status for member in ensemble}

    first = open_session(ensemble[2])
    replace()
    second = open_session(ensemble[2])
    assert (statuses(first), statuses(second)) == ({200}, {200})
    replace()
    third = open_session(ensemble[2])
    assert (statuses(first), statuses(second)) == ({410}, {200})
    replace("?revoke=true")
    assert (statuses(second), statuses(third)) == ({410}, {410})
    assert statuses(open_session(ensemble[2])) == {200}


def test_the_secret_can_be_replaced_under_a_java_leader(make_ensemble, java):
    ensemble = make_ensemble(("aviary", "aviary", "java"), start=False)
    # This file lets an empty node vote at once. With equal logs, the higher number wins.
    (ensemble[1].data / "initialize").touch()
    ensemble.start(3, 1).wait_ready().start(2).wait_ready().wait_sessions()
    assert ensemble.leader().kind == "java"
    one, two = ensemble.aviaries
    old = open_session(two)
    one.http.post(SECRET).expect(204)
    new = open_session(one)
    for member in (two, one):
        for session in (new, old):
            keep_alive(member.http, session).expect(200, 204)
    two.http.post(SECRET + "?revoke=true").expect(204)
    keep_alive(two.http, new).problem(410, "session-expired")
