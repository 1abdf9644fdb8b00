"""With the default settings, a silent leader is replaced within a second, and a busy one stays."""

import contextlib
import itertools
import json
import shutil
import socket
import string
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import znode
from harness.load import Load
from harness.waiting import eventually

pytestmark = pytest.mark.timing

# Without the longer limit of the other tests.
DEFAULTS = {"cluster.silenceLimit": None}


def seen(observer, peer):
    members = observer.http.get("/v1/cluster").expect(200).json["members"]
    return next(member for member in members if member["id"] == peer.id)


def epochs(ensemble):
    def epoch(member):
        # A new connection, because a node closes one that has been idle for 75 s.
        with member.client() as client:
            return client.get("/v1/node").expect(200).json["epoch"]

    return set(map(epoch, ensemble))


def create_many(member, count, text=""):
    for first in range(0, count, 2_000):
        parent = f"/p{first}"
        operations = [{"op": "create", "path": parent}]
        operations += [{"op": "create", "path": f"{parent}/{n}", "text": text} for n in range(1_999)]
        member.http.post("/v1/transactions", {"operations": operations}).expect(200)


def replace_leader(ensemble, silence, roles=("down",)):
    """Calls `silence` with the leader while the others get writes, and checks the failover. The
    others must show the old leader with one of the `roles`."""
    leader, others = ensemble.leader(), ensemble.followers()
    with Load(others, count=2) as load:
        eventually(lambda: load.acknowledged > 50, "writes work")
        began = time.monotonic()
        silence(leader)
        eventually(lambda: any(other.role() == "leader" for other in others), "a new leader", 15)
        for other in others:
            eventually(lambda o=other: seen(o, leader)["role"] in roles, "the old one has failed")
        elapsed = time.monotonic() - began
        before = load.acknowledged
        eventually(lambda: load.acknowledged > before + 50, "writes work again")
    print(f"known after {elapsed:.3f} s, no writes for {load.longest_gap(began):.3f} s")
    assert elapsed < 1
    assert load.longest_gap(began) < 1
    return leader, load


def test_a_frozen_leader_is_replaced(make_ensemble):
    ensemble = make_ensemble(settings=DEFAULTS)
    old, load = replace_leader(ensemble, lambda leader: leader.process.pause())
    old.process.resume()
    ensemble.wait_ready().wait_equal()
    load.check(old.http)


def test_a_frozen_leader_is_down_although_it_has_never_answered_over_http(make_networked_ensemble):
    """Its election connection stays open, which is otherwise a sign that such a member runs."""
    ensemble = make_networked_ensemble(settings=DEFAULTS, start=False)
    for one, other in itertools.permutations(ensemble, 2):
        ensemble.network.drop(one.id, other.id, port=7181)
    ensemble.start().wait_ready()
    others = ensemble.followers()
    old, _ = replace_leader(ensemble, lambda leader: leader.process.pause())
    old.process.resume()
    for other in others:
        eventually(lambda other=other: seen(other, old)["up"], "it is up again")


@pytest.mark.parametrize("lost", ["all packets", "packets from it", "packets to it"])
def test_a_leader_that_is_cut_off_is_replaced(make_networked_ensemble, lost):
    ensemble = make_networked_ensemble(settings=DEFAULTS)
    leader, others = ensemble.leader(), ensemble.followers()
    links = [(leader.id, other.id) for other in others if lost != "packets to it"]
    links += [(other.id, leader.id) for other in others if lost != "packets from it"]
    _, load = replace_leader(ensemble, lambda _: [ensemble.network.drop(*link) for link in links])
    eventually(lambda: leader.role() == "looking", "it knows that it no longer leads", 4)
    # Its last report from before the fault is valid for 4 s.
    until = time.monotonic() + 4
    while time.monotonic() < until:
        assert seen(others[0], leader)["role"] != "leader"
    for link in links:
        ensemble.network.heal(*link)
    ensemble.wait_ready().wait_equal()
    load.check(leader.http)


def test_a_leader_whose_disk_hangs_is_replaced(make_faulty_ensemble):
    ensemble = make_faulty_ensemble(DEFAULTS)
    old, load = replace_leader(
        ensemble, lambda leader: (leader.folder / "sync").write_text("6000"), ("down", "looking")
    )
    # It still answers, although it waits for its disk.
    eventually(lambda: old.role() == "looking", "it says that it no longer leads", 2)
    old.http.put(znode("/late"), "x", Request_Timeout="500ms").expect(503)
    (old.folder / "sync").write_text("0")
    ensemble.wait_ready().wait_equal()
    load.check(old.http)


def test_sessions_on_a_member_without_heartbeats_outlive_a_silent_leader(make_ensemble):
    ensemble = make_ensemble(settings=DEFAULTS, observers=(3,), kinds=["aviary"] * 4, start=False)
    ensemble[3].configure({"cluster.silenceLimit": "off"})
    ensemble.start().wait_ready().wait_sessions()
    leader, slow, before = ensemble.leader(), ensemble[3], epochs(ensemble)
    session = slow.http.post("/v1/sessions", {"timeout": "4s"}).json["token"]
    slow.http.put(znode("/mine") + "?mode=ephemeral", Aviary_Session=session).expect(201)
    leader.process.pause()
    try:
        eventually(lambda: epochs([slow]) != before, "the member notices it", 20)
        renewal = f"/v1/sessions/{session[:16]}/keepalive"
        answer = eventually(
            lambda: (a := slow.http.post(renewal, Aviary_Session=session)).status != 503 and a,
            "the member follows the new leader",
        )
        assert answer.status < 300
    finally:
        leader.process.resume()


def test_a_new_member_gets_a_large_state_while_writes_go_on(make_ensemble):
    ensemble = make_ensemble(settings=DEFAULTS)
    leader, (steady, new) = ensemble.leader(), ensemble.followers()
    new.stop()
    create_many(leader, 600_000, "x" * 300)
    shutil.rmtree(new.data / "version-2")
    with Load([steady], count=2) as load:
        began = time.monotonic()
        new.start().wait_ready(60)
    assert load.longest_gap(began) < 0.5
    assert steady.synchronizations() == ["DIFF"]


def test_a_leader_stays_when_all_disks_hang_for_a_second(make_faulty_ensemble):
    ensemble = make_faulty_ensemble(DEFAULTS)
    before = epochs(ensemble)
    with Load(ensemble, count=2) as load:
        eventually(lambda: load.acknowledged > 50, "writes work")
        for delay in ("1200", "0"):
            for member in ensemble:
                (member.folder / "sync").write_text(delay)
            count = load.acknowledged
            eventually(lambda count=count: load.acknowledged > count + 4, "writes go on")
    assert epochs(ensemble) == before


def test_a_leader_stays_when_it_gets_only_half_of_the_time(make_ensemble):
    ensemble = make_ensemble(settings=DEFAULTS)
    before = epochs(ensemble)
    with Load(ensemble, count=4):
        for victims in ([ensemble.leader()], ensemble.followers(), list(ensemble)):
            for pause in [0.02] * 25 + [0.2] * 6:
                for victim in victims:
                    victim.process.pause()
                time.sleep(pause)
                for victim in victims:
                    victim.process.resume()
                time.sleep(pause)
        # A pause of the whole machine.
        for member in ensemble:
            member.process.pause()
        time.sleep(3)
        for member in ensemble:
            member.process.resume()
        time.sleep(1)
    assert epochs(ensemble) == before


def test_a_leader_stays_through_a_burst_of_costly_requests(make_ensemble):
    ensemble = make_ensemble(settings=DEFAULTS)
    before, leader = epochs(ensemble), ensemble.leader()
    leader.http.put(znode("/a")).expect(201)
    body = json.dumps({"operations": [{"op": "set", "path": "/a"}] * 2_000})
    head = f"POST /v1/transactions HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}"
    request = f"{head}\r\n\r\n{body}".encode()
    with contextlib.ExitStack() as stack:
        address = ("127.0.0.1", leader.seat.http)
        connections = [stack.enter_context(socket.create_connection(address)) for _ in range(150)]
        for connection in connections:
            connection.sendall(request)
        assert {connection.recv(12) for connection in connections} == {b"HTTP/1.1 200"}
    assert epochs(ensemble) == before


def test_a_leader_stays_when_a_session_with_very_many_ephemerals_ends(make_ensemble):
    """This takes longer than the limit, and each new leader would have to do it again."""
    ensemble = make_ensemble(settings={"cluster.silenceLimit": "300ms"}).wait_sessions()
    leader = ensemble.leader()
    session = leader.http.post("/v1/sessions", {"timeout": "20s"}).json["token"]
    names = map("".join, itertools.product(string.ascii_letters, repeat=4))
    for _ in range(230):
        creates = [{"op": "create", "mode": "ephemeral", "path": f"/{next(names)}"} for _ in range(1_000)]
        leader.http.post("/v1/transactions", {"operations": creates}, Aviary_Session=session).expect(200)
    before = epochs(ensemble)
    leader.http.delete(f"/v1/sessions/{session[:16]}", Aviary_Session=session).expect(204)
    ensemble.wait_equal()
    assert epochs(ensemble) == before


def test_a_leader_stays_under_ten_times_the_writes_that_it_can_take(make_ensemble):
    """1,500 connections each have 200 writes waiting, and the tree is large enough that its
    snapshots take time."""
    ensemble = make_ensemble(settings={**DEFAULTS, "http.connections.perAddress": 2_000})
    before = epochs(ensemble)
    leader = ensemble.leader()
    create_many(leader, 1_000_000)
    write = b"PUT /v1/znodes/hot HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx"
    connections = [
        socket.create_connection(("127.0.0.1", member.seat.http))
        for member in ensemble
        for _ in range(500)
    ]
    try:
        for connection in connections:
            connection.sendall(write * 200)
        # In the same time, the ensemble has done at most a tenth of these writes.
        done = eventually(lambda: leader.http.get(znode("/hot")).json.get("stat"), "writes begin")
        assert 10 * done["version"] <= 200 * len(connections)

        def snapshot(member):
            with member.client(timeout=60) as client:
                answer = client.post("/v1/snapshots")
            # An automatic snapshot is just as good.
            assert answer.status < 300 or answer.json["code"] == "snapshot-running"

        with ThreadPoolExecutor() as pool:
            list(pool.map(snapshot, ensemble))
        eventually(
            lambda: leader.http.get(znode("/hot")).json["stat"]["version"] > 50_000,
            "many writes are done",
            60,
        )
    finally:
        for connection in connections:
            connection.close()
    assert "wrote snapshot" in leader.process.output()
    assert epochs(ensemble) == before
