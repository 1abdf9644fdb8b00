"""Members that are down, and clients that have left."""

import socket

import pytest
from harness import wire
from harness.client import znode
from harness.waiting import eventually

LARGE = {"jute.maxbuffer": 4 << 20}


@pytest.mark.parametrize("role", ["observer", "voter"])
def test_a_member_that_is_down_stays_known(make_ensemble, role):
    observers = [4] if role == "observer" else []
    ensemble = make_ensemble(["aviary"] * 4, LARGE, observers, client_ports=True)
    ensemble.wait_announced()
    announced = ensemble[4].http.get(znode("/aviary/nodes/4")).json["stat"]
    ensemble[4].kill()
    ensemble.wait_ready().leader().http.delete(
        f"/v1/sessions/{announced['ephemeralOwner']}"
    ).expect(204)
    node = ensemble.followers()[0]
    if role == "voter":
        node.stop()
        node.start()
        ensemble.wait_ready()
    client = node.connect()
    leader, successor = ensemble.leader(), ensemble.followers()[-1]
    eventually(
        lambda: leader.http.post("/v1/cluster/leadership", {"to": successor.id}).status == 200,
        "the leader hands over",
    )
    assert client.create("/large", bytes(3 << 20)) == "/large"


def test_a_recursive_delete_has_the_raised_limit(make_ensemble):
    (node,) = make_ensemble(["aviary"], LARGE)
    names = {f"{number}{'n' * 1_000}": "" for number in range(2_500)}
    node.http.put("/v1/documents/folder", names).expect(200)
    node.http.delete(znode("/folder", recursive=True)).expect(204)


def test_the_write_of_a_client_that_has_left_is_dropped(make_ensemble):
    ensemble = make_ensemble(client_ports=True).wait_sessions()
    node = ensemble.followers()[0]
    leaving, staying = (node.connect(timeout_ms=40_000) for _ in range(2))
    leaving.create("/k", b"kept")
    others = [member for member in ensemble if member is not node]
    for member in others:
        member.kill()
    eventually(lambda: node.role() == "looking", "it has lost its leader")
    leaving.send(wire.SET_DATA, "/k", b"late", -1)
    leaving.socket.shutdown(socket.SHUT_WR)
    ensemble.start(*(member.id for member in others)).wait_ready()
    leaving.wait_closed()
    staying.create("/later")
    assert staying.ok(wire.GET_DATA, "/k", False)[0] == b"kept"
