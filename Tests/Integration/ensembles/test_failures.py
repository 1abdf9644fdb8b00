"""Every member knows soon how every other has failed: at once when a connection is closed, and
within syncLimit ticks in any case."""

import json
import re
import subprocess
import time
from http.client import HTTPConnection

import pytest
from harness.client import znode
from harness.events import Held, Stream
from harness.faults.firewall import forget
from harness.waiting import eventually

TICK = 1.0
SYNC_LIMIT = 4
PROMISE = SYNC_LIMIT * TICK
SETTINGS = {"tickTime": int(TICK * 1000), "syncLimit": SYNC_LIMIT, "cluster.alarmTime": "8s"}


@pytest.fixture
def ensemble(make_ensemble):
    ensemble = make_ensemble(settings=SETTINGS)
    wait_all_well(ensemble)
    return ensemble


def seen(observer, peer):
    """What one member says of another."""
    with observer.client(timeout=5) as client:
        members = client.get("/v1/cluster").expect(200).json["members"]
    return next(member for member in members if member["id"] == peer.id)


def wait_all_well(ensemble):
    for observer in ensemble:
        for peer in ensemble:
            eventually(
                lambda observer=observer, peer=peer: is_well(seen(observer, peer)),
                f"{observer.id} finds {peer.id} well",
                60,
            )


def is_well(member):
    """It is heard, and over HTTP too: what it says of its disk has come."""
    is_up = member["up"] and member["failure"] is None and member["role"] != "down"
    return is_up and member["disk"] is not None


def wait_failure(observers, peer, kinds, since):
    """How long it took until all of them knew, in seconds, and what they say."""
    for observer in observers:
        state = eventually(
            lambda observer=observer: (s := seen(observer, peer))["failure"] in kinds and s,
            f"{observer.id} knows that {peer.id} is {kinds}",
            3 * PROMISE,
        )
    return time.monotonic() - since, state


def failures(observer, peer, kind):
    with observer.client() as client:
        text = client.get("/metrics").expect(200).text
    found = re.search(
        rf'^aviary_peer_failures_total{{peer="{peer.id}",kind="{kind}"}} (\d+)', text, re.MULTILINE
    )
    return int(found[1])


def gauge(observer, name, peer):
    with observer.client() as client:
        text = client.get("/metrics").expect(200).text
    return float(re.search(rf'^{name}{{peer="{peer.id}"}} (\S+)', text, re.MULTILINE)[1])


def lines(observer, peer):
    return re.findall(rf"server {peer.id} has failed: .*", observer.process.output())


@pytest.mark.timing
@pytest.mark.parametrize("who", ["follower", "leader"])
def test_a_process_that_is_gone_is_known_at_once(ensemble, who):
    leader = ensemble.leader()
    victim = leader if who == "leader" else ensemble.followers()[0]
    others = [member for member in ensemble if member is not victim]
    observer = others[0]
    tag = observer.http.get("/v1/cluster").expect(200).etag
    with (
        Held(observer, "/v1/cluster?wait=30s", If_None_Match=tag) as held,
        Stream(others[1], "/v1/cluster") as stream,
    ):
        messages = stream.messages()
        assert next(messages).name == "cluster"
        killed = time.monotonic()
        victim.kill()
        elapsed, state = wait_failure(others, victim, ["gone"], killed)
        # Members ask each other once a second: a closed connection does not wait for that.
        assert elapsed < 0.6, f"{elapsed:.2f} s"
        assert state["role"] == "down" and state["up"] is False
        held.answer().expect(200)

        def told(message):
            members = message.data["members"]
            return any(m["id"] == victim.id and m["failure"] == "gone" for m in members)

        assert any(told(message) for message in messages)
        assert time.monotonic() - killed < 5
    for observer in others:
        assert failures(observer, victim, "gone") == 1
        assert gauge(observer, "aviary_peer_up", victim) == 0
        assert len(lines(observer, victim)) == 1, lines(observer, victim)
    victim.start().wait_ready(60)
    wait_all_well(ensemble)
    for observer in others:
        assert gauge(observer, "aviary_peer_up", victim) == 1
        assert f"server {victim.id} works again" in observer.process.output()


@pytest.mark.timing
@pytest.mark.parametrize("who", ["follower", "leader"])
def test_a_process_that_stands_still_is_known_within_sync_limit(ensemble, who):
    leader = ensemble.leader()
    victim = leader if who == "leader" else ensemble.followers()[0]
    others = [member for member in ensemble if member is not victim]
    stopped = time.monotonic()
    victim.process.pause()
    try:
        elapsed, state = wait_failure(others, victim, ["silent"], stopped)
        assert elapsed < PROMISE, f"{elapsed:.2f} s"
        assert state["role"] == "down"
        assert state["lastContactMs"] >= PROMISE * 1000 / 2
        for observer in others:
            assert failures(observer, victim, "silent") == 1
            assert failures(observer, victim, "gone") == 0
            assert gauge(observer, "aviary_peer_last_contact_seconds", victim) > PROMISE / 2
            assert len(lines(observer, victim)) == 1, lines(observer, victim)
    finally:
        victim.process.resume()
    wait_all_well(ensemble)
    # It does not blame the others for what it could not hear.
    assert not any(lines(victim, other) for other in others)


def test_a_leader_is_elected_over_connections_that_a_firewall_has_forgotten(ensemble):
    """Between elections nothing is sent, so both ends would keep the dead connections."""
    leader, rest = ensemble.leader(), ensemble.followers()
    assert forget(ensemble, {member.seat.election for member in ensemble}) >= 4
    leader.kill()

    def writes():
        with rest[0].client(timeout=3) as client:
            return client.put(znode("/after"), b"x").status in (200, 201)

    eventually(writes, "the other two have a leader", 30)


def test_lag_disk_and_contact_of_the_others_are_known(ensemble):
    observer = ensemble[1]
    zxid = ensemble[2].http.put(znode("/a"), "x").expect(201).json["zxid"]
    for peer in ensemble:
        state = eventually(
            lambda peer=peer: (s := seen(observer, peer))["zxid"] >= zxid and s, "it is told", 20
        )
        assert state["lag"] == 0
        assert state["lastContactMs"] < PROMISE * 1000
        assert 0 < state["disk"]["freeBytes"] <= state["disk"]["totalBytes"]
        assert state["alarms"] == [] or "disk-low" in state["alarms"]


# Faults of disk and clock


@pytest.fixture
def faulty(make_faulty_ensemble):
    ensemble = make_faulty_ensemble({**SETTINGS, "fsync.warningthresholdms": 300})
    wait_all_well(ensemble)
    return ensemble


def alarm_is_known(ensemble, peer, alarm, present=True, timeout=3 * PROMISE):
    for observer in ensemble:
        eventually(
            lambda observer=observer: (alarm in seen(observer, peer)["alarms"]) is present,
            f"{observer.id} knows {alarm} of {peer.id}: {present}",
            timeout,
        )


@pytest.mark.timing
def test_a_slow_disk_is_an_alarm(faulty):
    victim = faulty.followers()[0]
    began = time.monotonic()
    (victim.folder / "sync").write_text("1000")
    victim.http.put(znode("/slow"), "x").expect(201)
    alarm_is_known(faulty, victim, "slow-disk")
    assert time.monotonic() - began < PROMISE + 1
    (victim.folder / "sync").write_text("0")
    others = [member for member in faulty if member is not victim]
    assert all("slow-disk" not in seen(victim, other)["alarms"] for other in others)
    assert victim.metric("aviary_log_slow_syncs_total") >= 1
    assert "the disk is slow" in victim.process.output()
    alarm_is_known(faulty, victim, "slow-disk", present=False, timeout=25)


@pytest.mark.timing
def test_a_disk_that_hangs_is_an_alarm_while_it_does(faulty):
    victim = faulty.followers()[0]
    other = next(member for member in faulty.followers() if member is not victim)
    (victim.folder / "sync").write_text("6000")
    other.http.put(znode("/hang"), "x").expect(201)
    began = time.monotonic()
    eventually(
        lambda: "slow-disk" in seen(other, victim)["alarms"], "the alarm is told", 3 * PROMISE
    )
    assert time.monotonic() - began < PROMISE
    assert victim.metric("aviary_log_slow_syncs_total") == 0, "the sync has not ended yet"
    (victim.folder / "sync").write_text("0")


def test_slow_disks_do_not_prevent_an_election(make_faulty_ensemble):
    """Each server saves an epoch with five syncs. Two in turn take longer than the initLimit."""
    ensemble = make_faulty_ensemble({"tickTime": 400})
    for member in ensemble:
        (member.folder / "sync").write_text("500")
    ensemble.leader().kill()
    survivor = ensemble.running[0]
    eventually(
        lambda: survivor.http.put(znode("/slow"), "x").status in (200, 201), "a write works", 60
    )
    for member in ensemble:
        (member.folder / "sync").write_text("0")


@pytest.mark.timing
def test_a_disk_that_fails_to_sync_ends_the_process_and_all_know(faulty):
    victim = faulty.followers()[0]
    others = [member for member in faulty if member is not victim]
    (victim.folder / "sync").write_text("-1")
    others[0].http.put(znode("/fails"), "x").expect(201)
    for observer in others:
        eventually(
            lambda o=observer: "disk-failed" in seen(o, victim)["alarms"],
            f"{observer.id} knows what has failed",
            10,
        )
    assert victim.process.wait(30) != 0
    ended = time.monotonic()
    elapsed, _ = wait_failure(others, victim, ["gone"], ended)
    assert elapsed < PROMISE / 2
    assert "cannot sync" in victim.process.output()
    (victim.folder / "sync").write_text("0")
    victim.start().wait_ready(60)
    victim.http.get(znode("/fails")).expect(200)


def test_a_clock_that_jumps_is_an_alarm_and_so_is_one_that_differs(faulty):
    victim = faulty.followers()[0]
    others = [member for member in faulty if member is not victim]
    (victim.folder / "clock").write_text("3600000")
    alarm_is_known(faulty, victim, "clock-jump")
    alarm_is_known(faulty, victim, "clock-skew")
    for other in others:
        assert not {"clock-jump", "clock-skew"} & set(seen(victim, other)["alarms"])
    assert victim.metric("aviary_clock_jumps_total") == 1
    assert re.search(r"the wall clock has jumped by (3599|3600)\d{3} ms", victim.process.output())
    assert "the wall clock differs" in victim.process.output()
    # Nothing else depends on it.
    victim.http.put(znode("/later"), "x").expect(201)
    (victim.folder / "clock").write_text("0")
    alarm_is_known(faulty, victim, "clock-skew", present=False)
    assert victim.metric("aviary_clock_jumps_total") == 2
    alarm_is_known(faulty, victim, "clock-jump", present=False, timeout=25)


# Broken networks


@pytest.fixture
def networked(make_networked_ensemble):
    ensemble = make_networked_ensemble(settings=SETTINGS)
    wait_all_well(ensemble)
    return ensemble.network, ensemble


@pytest.mark.timing
def test_a_member_that_is_cut_off_from_one_other_is_told_from_one_that_fails(networked):
    network, members = networked
    leader, (one, two) = members.leader(), members.followers()
    cut = time.monotonic()
    network.drop(one.id, two.id)
    network.drop(two.id, one.id)
    elapsed, state = wait_failure([one], two, ["cut", "silent"], cut)
    assert elapsed < PROMISE, f"{elapsed:.2f} s"
    elapsed, _ = wait_failure([two], one, ["cut", "silent"], cut)
    assert elapsed < PROMISE + 1
    # The third is asked what it hears: whose fault it is shows soon, if it did not at once.
    wait_failure([one], two, ["cut"], cut)
    wait_failure([two], one, ["cut"], cut)
    for peer in (one, two):
        assert is_well(seen(leader, peer))
    network.heal(one.id, two.id)
    network.heal(two.id, one.id)
    wait_all_well(members)


@pytest.mark.timing
def test_packets_lost_in_one_direction_are_noticed_on_both_sides(networked):
    network, members = networked
    leader, (one, two) = members.leader(), members.followers()
    cut = time.monotonic()
    # TCP carries nothing either way when the acknowledgements are lost.
    network.drop(one.id, two.id)
    elapsed, _ = wait_failure([one], two, ["cut", "silent", "one-way"], cut)
    assert elapsed < PROMISE, f"{elapsed:.2f} s"
    wait_failure([two], one, ["cut", "silent", "one-way"], cut)
    for peer in (one, two):
        assert seen(leader, peer)["up"] is True
    network.heal(one.id, two.id)
    wait_all_well(members)


@pytest.mark.timing
def test_a_leader_that_hears_and_is_not_heard_by_one_follower_is_told(networked):
    network, members = networked
    leader, (one, two) = members.leader(), members.followers()
    cut = time.monotonic()
    network.drop(leader.id, one.id)
    elapsed, _ = wait_failure([one], leader, ["cut", "silent", "one-way"], cut)
    assert elapsed < PROMISE + 0.5, f"{elapsed:.2f} s"
    wait_failure([leader], one, ["cut", "silent", "one-way"], cut)
    assert seen(two, one)["up"] is True
    network.heal(leader.id, one.id)
    wait_all_well(members)


@pytest.mark.timing
def test_a_firewall_between_two_members_is_a_one_way_failure(networked):
    network, members = networked
    leader, (deaf, heard) = members.leader(), members.followers()
    began = time.monotonic()
    # As by a firewall: `deaf` cannot ask `heard`, which asks and hears `deaf`.
    network.drop(deaf.id, heard.id, port=7181)
    elapsed, state = wait_failure([deaf], heard, ["one-way", "cut", "silent"], began)
    assert elapsed < PROMISE, f"{elapsed:.2f} s"
    wait_failure([deaf], heard, ["one-way"], began)
    assert seen(deaf, heard)["up"] is False
    _, state = wait_failure([heard], deaf, ["one-way"], began)
    assert state["up"] is True, "it is heard there"
    assert is_well(seen(leader, deaf)) and is_well(seen(leader, heard))
    network.heal(deaf.id, heard.id, port=7181)
    wait_all_well(members)


def test_a_blackhole_route_ends_no_process(networked):
    """swift-nio forbids the error with which the kernel ends a connection over such a route."""
    network, members = networked
    leader, (one, two) = members.leader(), members.followers()
    network.lose_route(two.id, one.id)
    # Now both send votes, which are not acknowledged.
    leader.kill()
    leader.start()
    network.lose_route(one.id, two.id)
    for member, other in ((one, two), (two, one)):
        line = f"lost an election connection peer={other.id} reason=silent"
        eventually(
            lambda member=member, line=line: line in member.process.output(),
            f"{member.id} closes its connection to {other.id}",
            30,
        )
        assert member.process.alive


def test_a_leader_is_elected_while_dns_does_not_answer(make_networked_ensemble):
    """The dead member's name delays nothing, and the new leader listens at its own."""
    members = make_networked_ensemble(settings=SETTINGS, named=True)
    leader, rest = members.leader(), members.followers()
    members.forget_names()
    leader.kill()

    def writes(member):
        with member.client(timeout=3) as client:
            return client.put(znode("/after"), b"x").status in (200, 201)

    for member in rest:
        eventually(lambda member=member: writes(member), f"{member.id} has a leader", 30)


def test_a_member_that_has_dialed_with_outdated_addresses_dials_again(make_networked_ensemble):
    """Member 3 takes the messages of member 1 for those of member 2, and the other way round."""
    members = make_networked_ensemble(settings=SETTINGS, named=True)
    members[3].kill()
    for number in 1, 2:
        eventually(lambda n=number: members[n].http.put(znode(f"/{n}")).status < 300, "a leader")
    hosts = members.folder / "hosts"
    right = hosts.read_text()
    hosts.write_text(re.sub("member([12])", lambda old: f"member{3 - int(old[1])}", right))
    members[3].start()
    command = ["ip", "netns", "exec", members.network.namespace(3), "ss", "-Htn", "dport", "3888"]
    eventually(lambda: subprocess.check_output(command).count(b"ESTAB") == 2, "it has dialed both")
    hosts.write_text(right)
    members[3].wait_ready()


def test_writes_of_a_broken_connection_are_settled_when_the_node_is_back(networked):
    """They never reached the leader, which goes on leading. The client that waits is answered; that of one
    that has left does not undo what was written meanwhile."""
    network, members = networked
    leader, (member, _) = members.leader(), members.followers()

    def node(asked):
        with asked.client() as client:
            return client.get("/v1/node").expect(200).json

    epoch = node(leader)["epoch"]
    # A creation would wait for a confirmation before it is sent.
    with member.client() as client:
        for path in ("/patient", "/contested"):
            client.put(znode(path)).expect(201)
    network.drop(member.id, leader.id)
    with network.at():
        patient, impatient = (
            HTTPConnection(network.address(member.id), 7181, timeout=30) for _ in range(2)
        )
        patient.connect()
        impatient.connect()
    patient.request("PUT", "/v1/znodes/patient", b"x")
    impatient.request("PUT", "/v1/znodes/contested", b"old")
    eventually(lambda: node(member)["queues"]["writesPending"] == 2, "both are on their way")
    impatient.close()
    with leader.client() as client:
        client.put(znode("/contested"), "new").expect(200)
    eventually(lambda: not node(member)["synchronized"], "the connection is given up", 3 * PROMISE)
    network.heal(member.id, leader.id)
    assert patient.getresponse().status == 200
    assert node(leader)["epoch"] == epoch
    eventually(lambda: node(member)["queues"]["writesPending"] == 0, "neither is left")
    leader.kill()
    with member.client() as client:
        eventually(
            lambda: client.put(znode("/later"), "x").status in (200, 201), "another one leads", 30
        )
        assert client.get(znode("/contested")).json["text"] == "new"


@pytest.mark.timing
def test_a_lock_is_free_when_the_session_of_its_vanished_client_ends(networked):
    network, members = networked
    leader, (member, _) = members.leader(), members.followers()
    network.add(9)
    with network.at(9):
        client, held = (
            HTTPConnection(network.address(member.id), 7181, timeout=30) for _ in range(2)
        )
        client.connect()
        held.connect()
    client.request("POST", "/v1/sessions", b'{"timeout": "8s"}')
    session = json.loads(client.getresponse().read())
    headers = {"Aviary-Session": session["token"]}
    client.request("POST", "/v1/locks/l", b"", headers)
    assert client.getresponse().status == 201
    # A stream keeps the session, as long as its client is there.
    held.request("GET", "/v1/events?path=/l", headers={"Accept": "text/event-stream", **headers})
    assert held.getresponse().status == 200

    def is_held():
        with leader.client() as observer:
            return bool(observer.get("/v1/locks/l").expect(200).json["holders"])

    deadline = time.monotonic() + 10
    while time.monotonic() < deadline:
        assert is_held()
        time.sleep(0.5)
    network.drop(9, member.id)
    network.drop(member.id, 9)
    vanished = time.monotonic()
    eventually(lambda: not is_held(), "the lock is free", 30)
    elapsed = time.monotonic() - vanished
    print(f"free after {elapsed:.1f} s")
    # The leader looks at the end of a tick.
    assert 6 < elapsed < 8 + SETTINGS["tickTime"] / 1_000 + 1
