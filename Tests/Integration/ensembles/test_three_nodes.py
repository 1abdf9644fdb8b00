"""Three nodes of Aviary: what one is told, all know, whoever dies."""

import shutil
import socket
import threading
import time

import pytest
from harness.client import znode
from harness.load import Load
from harness.waiting import eventually


def test_written_on_one_and_read_on_another_without_a_session(make_ensemble):
    ensemble = make_ensemble()
    for number in range(50):
        for writer in ensemble:
            path = f"/w{writer.id}-{number}"
            zxid = writer.http.put(znode(path), path).expect(201).json["zxid"]
            for reader in ensemble:
                answer = reader.http.get(znode(path), Aviary_Min_Zxid=zxid).expect(200)
                assert answer.json["text"] == path
                assert answer.zxid >= zxid


def test_a_linearizable_read_sees_every_write_that_was_acknowledged_before(make_ensemble):
    ensemble = make_ensemble()
    for number in range(100):
        writer, reader = ensemble[1 + number % 3], ensemble[1 + (number + 1) % 3]
        writer.http.put(znode("/counter"), str(number)).expect(200, 201)
        target = znode("/counter", consistency="linearizable")
        assert reader.http.get(target).expect(200).json["text"] == str(number)


def test_all_members_tell_the_same_of_the_cluster(make_ensemble):
    ensemble = make_ensemble()
    leader = ensemble.leader()
    for member in ensemble:
        eventually(
            lambda member=member: member.cluster()["failureTolerance"] == 1,
            f"{member.id} has heard of all",
        )
        cluster = member.cluster()
        assert cluster["leader"] == leader.id
        assert cluster["healthy"] is True
        assert cluster["failureTolerance"] == 1
        assert [m["id"] for m in cluster["members"]] == [1, 2, 3]
        roles = {m["id"]: m["role"] for m in cluster["members"]}
        assert roles[leader.id] == "leader"
        assert sorted(roles.values()) == ["follower", "follower", "leader"]


@pytest.mark.parametrize("longest_gap", [None, pytest.param(1.5, marks=pytest.mark.timing)])
def test_kill_9_of_the_leader_under_load_loses_nothing(make_ensemble, longest_gap):
    ensemble = make_ensemble()
    victim = ensemble.leader()
    survivors = ensemble.followers()
    with Load(survivors) as load:
        eventually(lambda: load.acknowledged > 500, "the load runs")
        killed = time.monotonic()
        victim.kill()
        ensemble.leader()
        before = load.acknowledged
        eventually(lambda: load.acknowledged > before + 500, "writes go on")
    gap = load.longest_gap(since=killed)
    print(f"writes resumed after {gap * 1000:.0f} ms")
    assert longest_gap is None or gap < longest_gap, f"nobody was answered for {gap:.3f} s"
    victim.start()
    ensemble.wait_ready()
    latest = ensemble.leader().http.put(znode("/mark")).expect(201).json["zxid"]
    for member in ensemble:
        load.check(member.http, min_zxid=latest)
        assert member.digest_mismatches() == 0


def test_a_leader_that_loses_its_quorum_goes_on_when_it_is_back(make_ensemble):
    ensemble = make_ensemble()
    ensemble.leader().http.put(znode("/first")).expect(201)
    for turn in range(3):
        leader, others = ensemble.leader(), ensemble.followers()
        for member in others:
            member.kill()
        eventually(lambda: leader.role() == "looking", "it notices")
        for member in others:
            member.start()
        ensemble.wait_ready()
        # It lets others go first, so any member may lead now.
        assert leader.process.alive
        zxid = others[0].http.put(znode(f"/turn{turn}")).expect(201).json["zxid"]
        for member in ensemble:
            member.http.get(znode(f"/turn{turn}"), Aviary_Min_Zxid=zxid).expect(200)


def test_sigkill_of_all_three_under_load_loses_nothing(make_ensemble):
    ensemble = make_ensemble()
    for _ in range(2):
        with Load(ensemble, base=f"/load{time.monotonic_ns()}", timeout=5) as load:
            eventually(lambda: load.acknowledged > 500, "the load runs")
            ensemble.kill()
        ensemble.start().wait_ready()
        latest = ensemble[1].http.put(znode("/mark")).expect(200, 201).json["zxid"]
        for member in ensemble:
            load.check(member.http, min_zxid=latest)


def test_without_a_quorum_a_write_says_so_and_changes_nothing(make_ensemble):
    ensemble = make_ensemble(settings={"http.request.timeout": "2s"})
    ensemble[1].http.put(znode("/before"), b"1").expect(201)
    survivor, *others = ensemble
    for member in others:
        member.kill()
    eventually(lambda: survivor.role() == "looking", "it notices")
    problem = survivor.http.put(znode("/never"), b"1").problem(
        503, "no-quorum", "electing", outcome="not-applied"
    )
    assert problem["retryable"] is True
    survivor.http.get(znode("/before")).expect(503)
    assert survivor.http.get(znode("/before", consistency="local")).expect(200).json["text"] == "1"
    assert survivor.http.get("/livez").status == 200
    assert survivor.http.get("/readyz").status == 503
    assert survivor.cluster()["healthy"] is False
    for member in others:
        member.start()
    ensemble.wait_ready()
    survivor.http.get(znode("/never", consistency="linearizable")).problem(404, "no-node")


def test_a_paused_leader_is_replaced_and_serves_no_stale_linearizable_read(make_ensemble):
    ensemble = make_ensemble()
    old = ensemble.leader()
    old.http.put(znode("/x"), b"old").expect(201)
    others = ensemble.followers()
    old.process.pause()
    eventually(
        lambda: others[0].client(timeout=12).put(znode("/x"), b"new").status == 200,
        "the others go on",
        timeout=60,
    )
    old.process.resume()
    with old.client(timeout=20) as client:
        answer = client.get(znode("/x", consistency="linearizable"))
    # Right after it wakes up it may not know yet; then it must say so, not answer from before.
    assert answer.status == 503 or answer.json["text"] == "new"
    ensemble.wait_ready()
    assert old.http.get(znode("/x")).json["text"] == "new"


def test_a_follower_that_was_away_is_sent_a_diff(make_ensemble):
    ensemble = make_ensemble()
    away = ensemble.followers()[0]
    away.kill()
    leader = ensemble.leader()
    for number in range(100):
        zxid = leader.http.put(znode(f"/d{number}"), str(number)).expect(201).json["zxid"]
    away.start().wait_ready()
    for number in range(100):
        answer = away.http.get(znode(f"/d{number}"), Aviary_Min_Zxid=zxid).expect(200)
        assert answer.json["text"] == str(number)
    assert away.synchronizations()[-1] == "DIFF"


def test_a_follower_that_lost_its_disk_is_sent_a_snapshot(make_ensemble):
    ensemble = make_ensemble()
    leader, empty = ensemble.leader(), ensemble.followers()[0]
    with Load([leader]) as load:
        eventually(lambda: load.acknowledged > 1000, "there is something to send")
    empty.kill()
    shutil.rmtree(empty.data / "version-2")
    empty.start().wait_ready()
    latest = leader.http.put(znode("/mark")).expect(201).json["zxid"]
    load.check(empty.http, min_zxid=latest)
    assert empty.synchronizations()[-1] == "SNAP"
    # And it is on its disk, not only in its memory.
    empty.kill()
    empty.start().wait_ready()
    load.check(empty.http, min_zxid=latest)


def test_what_only_a_dead_leader_logged_is_gone_when_it_returns(make_ensemble):
    ensemble = make_ensemble(settings={"http.request.timeout": "5s"})
    old, others = ensemble.leader(), ensemble.followers()
    old.http.put(znode("/kept"), b"kept").expect(201)
    # The others hear nothing: the proposal waits in their sockets and dies with them.
    for member in others:
        member.process.pause()
    writer = threading.Thread(target=_write_in_vain, args=(old,), daemon=True)
    writer.start()
    eventually(
        lambda: any(b"never-acknowledged" in file.read_bytes() for file in old.log_files()),
        "the leader has logged the proposal",
        timeout=8,
    )
    ensemble.kill()
    writer.join(20)
    for member in others:
        member.start()
    ensemble.wait_ready()
    zxid = others[0].http.put(znode("/later"), b"later").expect(201).json["zxid"]
    old.start().wait_ready()
    for member in ensemble:
        member.http.get(znode("/lost"), Aviary_Min_Zxid=zxid).problem(404, "no-node")
        assert member.http.get(znode("/kept")).expect(200).json["text"] == "kept"
        assert member.http.get(znode("/later")).expect(200).json["text"] == "later"
        assert member.digest_mismatches() == 0
    assert old.synchronizations() == ["TRUNC"]
    assert not any(b"never-acknowledged" in file.read_bytes() for file in old.log_files())


def _write_in_vain(member):
    with member.client(timeout=15) as client:
        try:
            answer = client.put(znode("/lost"), b"never-acknowledged")
        except OSError:
            return
        assert answer.status in (503, 504), answer


def test_members_restart_one_after_the_other_under_load(make_ensemble):
    ensemble = make_ensemble()
    with Load(ensemble) as load:
        for member in list(ensemble):
            enough = load.acknowledged + 200
            eventually(lambda enough=enough: load.acknowledged > enough, "the load runs")
            member.stop()
            member.start()
            ensemble.wait_ready()
    latest = ensemble[1].http.put(znode("/mark")).expect(201).json["zxid"]
    for member in ensemble:
        load.check(member.http, min_zxid=latest)


def test_garbage_on_the_ports_between_members_disturbs_nobody(make_ensemble):
    ensemble = make_ensemble()
    leader = ensemble.leader()
    garbage = [b"GET / HTTP/1.1\r\n\r\n", b"\x7f\xff\xff\xff" * 64, b"\xff" * 200, b"\x00" * 65_536]
    for member in ensemble:
        for port in (member.seat.election, member.seat.quorum):
            for data in garbage:
                try:
                    with socket.create_connection(("127.0.0.1", port), timeout=5) as connection:
                        connection.sendall(data)
                except OSError:
                    # Only the leader listens on its quorum port; and it may close early.
                    continue
    ensemble[1].http.put(znode("/still"), b"here").expect(201)
    assert ensemble.leader() is leader
    assert all(member.process.alive for member in ensemble)


@pytest.mark.parametrize("observer", [3])
def test_an_observer_serves_reads_and_writes_but_makes_no_quorum(make_ensemble, observer):
    ensemble = make_ensemble(observers=(observer,))
    member = ensemble[observer]
    assert member.role() == "observer"
    zxid = member.http.put(znode("/through"), b"x").expect(201).json["zxid"]
    for other in ensemble:
        other.http.get(znode("/through"), Aviary_Min_Zxid=zxid).expect(200)
    ensemble.leader()
    next(voter for voter in ensemble if voter.id != observer).kill()
    eventually(lambda: member.http.put(znode("/through")).status == 503, "no quorum is left")
