"""Sessions that go from member to member."""

import socket
import threading
import time

import pytest
from harness.client import znode
from harness.faults.link import SlowLink
from harness.ports import free_port
from harness.waiting import eventually


def test_a_write_that_a_frozen_member_reads_late_does_not_overwrite_a_later_one(make_ensemble):
    ensemble = make_ensemble().wait_sessions()
    frozen, other = ensemble.followers()
    opened = other.http.post("/v1/sessions", {"timeout": "20s"}).expect(201).json
    mine = {"Aviary_Session": opened["token"]}
    frozen.http.put(znode("/mine"), "first", **mine).expect(201)
    frozen.process.pause()
    try:
        with frozen.client(timeout=0.5) as client, pytest.raises(TimeoutError):
            client.put(znode("/mine"), "earlier", **mine)
        other.http.put(znode("/mine"), "later", **mine).expect(200)
    finally:
        frozen.process.resume()
    deadline = time.monotonic() + 3
    while time.monotonic() < deadline:
        value = other.http.get(znode("/mine", consistency="linearizable")).expect(200).json["text"]
        assert value == "later"
        time.sleep(0.05)


def test_a_large_write_that_was_given_up_does_not_overwrite_a_later_one(make_ensemble):
    """The member reads both at the same time, and is done with the small one first."""
    ensemble = make_ensemble().wait_sessions()
    for member in (ensemble.leader(), ensemble.followers()[0]):
        for mine in ({}, {"Aviary_Session": _session(member)}):
            member.http.put(znode("/mine"), "first", **mine).expect(200, 201)
            member.process.pause()
            try:
                with member.client(timeout=0.5) as client, pytest.raises(TimeoutError):
                    client.put(znode("/mine"), "earlier" + " " * 200_000, **mine)
                later = threading.Thread(
                    target=lambda m=member, h=mine: m.http.put(znode("/mine"), "later", **h)
                )
                later.start()
            finally:
                member.process.resume()
            later.join()
            time.sleep(0.3)
            value = member.http.get(znode("/mine", consistency="linearizable")).expect(200)
            assert value.json["text"] == "later", (member.id, mine)


def test_a_request_of_a_closed_connection_does_not_renew_its_session(make_ensemble):
    settings = {"tickTime": 250, "http.request.timeout": "60s"}
    (member,) = make_ensemble(["aviary"], settings=settings).wait_sessions()
    token = member.http.post("/v1/sessions", {"timeout": "2s"}).expect(201).json["token"]
    created = member.http.put(znode("/mine", mode="ephemeral"), Aviary_Session=token).expect(201)
    future = f"{int(created.json['zxid'], 16) + 1_000:016x}"
    with member.client(timeout=0.5) as client, pytest.raises(TimeoutError):
        client.get(znode("/mine"), Aviary_Session=token, Aviary_Min_Zxid=future)
    eventually(lambda: member.http.get(znode("/mine")).status == 404, "the session ends", 10)


def _session(member):
    return member.http.post("/v1/sessions", {"timeout": "20s"}).expect(201).json["token"]


def test_a_write_of_a_closed_connection_is_refused(make_ensemble):
    """Half of the connection is enough: more cannot be told from outside."""
    (member,) = make_ensemble(["aviary"]).wait_sessions()
    with socket.create_connection(("127.0.0.1", member.seat.http)) as connection:
        head = b"PUT /v1/znodes/x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n"
        connection.sendall(head)
        time.sleep(0.2)
        member.process.pause()
        connection.sendall(b"x")
        connection.shutdown(socket.SHUT_WR)
        member.process.resume()
        answer = connection.makefile("rb").read()
    assert b"400" in answer.splitlines()[0] and b'"abandoned"' in answer, answer
    member.http.get(znode("/x")).expect(404)


@pytest.mark.parametrize(
    ("settings", "usual", "longest"),
    [({"http.session.max": "10s"}, 10_000, 10_000), ({"maxSessionTimeout": 20_000}, 20_000, 20_000)],
)
def test_the_longest_timeout_can_be_lowered(make_ensemble, settings, usual, longest):
    http = make_ensemble(["aviary"], settings)[1].http
    assert http.post("/v1/sessions").json["timeoutMs"] == usual
    assert http.post("/v1/sessions", {"timeout": "1h"}).json["timeoutMs"] == longest


def test_renewals_that_overlap_on_a_slow_link_are_answered(make_ensemble, tmp_path):
    ensemble = make_ensemble().wait_sessions()
    leader, far = ensemble.leader(), ensemble.followers()[0]
    far.stop()
    port = free_port()
    lines = [member.seat.server_line(with_client=False) for member in ensemble]
    far.write_config([line.replace(f":{leader.seat.quorum}:", f":{port}:") for line in lines])
    with SlowLink(tmp_path, 1e9, {leader.seat.quorum: port}, delay=0.2):
        session = far.start().wait_ready().http.post("/v1/sessions").expect(201).json
        target, mine = f"/v1/sessions/{session['id']}/keepalive", {"Aviary-Session": session["token"]}
        is_over = threading.Event()

        def renew_without_waiting():
            while not is_over.wait(0.02):
                with far.client() as client:
                    client._connection.request("POST", target, headers=mine)

        renewer = threading.Thread(target=renew_without_waiting)
        renewer.start()
        try:
            far.http.post(target, **mine).expect(200)
            moved = leader.http.put(znode("/moved"), **mine).expect(201)
            far.http.get(znode("/moved"), Aviary_Min_Zxid=moved.zxid).expect(200)
            far.http.put(znode("/moved"), **mine).expect(200)
        finally:
            is_over.set()
            renewer.join()
