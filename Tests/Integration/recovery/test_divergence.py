"""A state that is not the quorum's, although the node has applied the same transactions."""

import pytest
from harness.client import children, znode
from harness.faults.disk import falsify
from harness.load import Load
from harness.faults.memory import rot
from harness.waiting import eventually


def diverge(ensemble, member):
    ensemble[1].http.put(znode("/x"), "the right value").expect(201)
    for number in range(5):
        ensemble[1].http.put(znode(f"/y{number}"), "y").expect(201)
    ensemble.wait_equal()
    ensemble.stop()
    falsify(member, b"the right value", b"the wrong value")


def test_a_member_that_a_quorum_contradicts_takes_the_leaders_state(make_ensemble):
    ensemble = make_ensemble()
    victim = ensemble[1]
    diverge(ensemble, victim)
    ensemble.start().wait_ready()
    eventually(lambda: victim.metric("aviary_repairs_total") == 1, "it has been noticed", 30)
    eventually(lambda: victim.synchronizations()[-1] == "SNAP", "it is in line again", 30)
    ensemble.wait_equal()
    for member in ensemble:
        assert member.http.get(znode("/x")).expect(200).json["text"] == "the right value"
    eventually(lambda: ensemble[2].cluster()["alarms"] == [], "the alarms are over")
    # What it told of the past was wrong as well: others have it right.
    created = victim.http.get(znode("/x")).expect(200).json["stat"]["czxid"]
    victim.http.put(znode("/x"), "later").expect(200)

    def past():
        answer = victim.http.get(znode("/x", at=created)).expect(200, 307, 410)
        return answer.status == 200 and answer.json["text"]

    assert eventually(past, "its history is whole again", 30) == "the right value"
    victim.http.put(znode("/x"), "the right value").expect(200)
    ensemble.wait_equal()
    # A start from its own disk finds the right state as well.
    victim.kill()
    victim.start().wait_ready()
    ensemble.wait_equal()
    assert victim.metric("aviary_repairs_total") == 0


def test_a_state_is_replaced_while_others_write(make_ensemble):
    ensemble = make_ensemble()
    victim = ensemble[1]
    diverge(ensemble, victim)
    ensemble.start(2, 3).wait_ready()
    with Load(ensemble.running, count=4) as load:
        eventually(lambda: load.acknowledged > 200, "the load runs")
        ensemble.start(1)
        eventually(lambda: victim.metric("aviary_repairs_total") == 1, "it is repaired", 60)
        before = load.acknowledged
        eventually(lambda: load.acknowledged > before + 200, "writes go on")
    ensemble.wait_equal()
    assert victim.http.get(znode("/x")).expect(200).json["text"] == "the right value"
    latest = ensemble.leader().http.put(znode("/mark")).expect(201).json["zxid"]
    load.check(victim.http, min_zxid=latest)


def test_a_leader_in_the_minority_hands_over_first(make_ensemble):
    ensemble = make_ensemble()
    leader = ensemble[3]
    diverge(ensemble, leader)
    # With the highest number and the same history it leads again, if it is there in time.
    ensemble.start(3)
    eventually(lambda: leader.http.get("/livez").status == 200, "it runs")
    ensemble.start(1, 2).wait_ready()
    eventually(lambda: leader.metric("aviary_repairs_total") == 1, "it has been noticed", 30)
    assert "leading in broadcast" in leader.process.output().rsplit("serving HTTP", 1)[1]
    eventually(lambda: ensemble.leader().id != 3, "another one leads", 30)
    leader.wait_ready()
    ensemble.wait_equal()
    assert leader.http.get(znode("/x")).expect(200).json["text"] == "the right value"


def test_without_a_majority_there_is_an_alarm_and_nothing_else(make_ensemble):
    ensemble = make_ensemble()
    victim = ensemble[1]
    diverge(ensemble, victim)
    ensemble.start(1, 2).wait_ready()
    for number in (1, 2):
        eventually(
            lambda n=number: "digest-differs" in ensemble[n].cluster()["alarms"],
            "both tell of it",
            30,
        )
    assert victim.metric("aviary_repairs_total") == 0
    # The third one settles it.
    ensemble.start(3).wait_ready()
    eventually(lambda: victim.metric("aviary_repairs_total") == 1, "it is repaired", 30)
    ensemble.wait_equal()


def test_two_that_are_wrong_in_different_ways_get_the_quorums_state(make_ensemble):
    ensemble = make_ensemble(["aviary"] * 5)
    diverge(ensemble, ensemble[1])
    falsify(ensemble[2], b"the right value", b"the weird value")
    # Members 1 and 2 contradict each other, too, and are the first that each of them could ask.
    ensemble.start().wait_ready()
    # At the first attempt: the second one is a minute later.
    for number in (1, 2):
        victim = ensemble[number]
        eventually(
            lambda v=victim: v.metric("aviary_repairs_total") == 1, "it has been noticed", 40
        )
        victim.wait_ready()
    ensemble.wait_equal()
    for member in ensemble:
        assert member.http.get(znode("/x")).expect(200).json["text"] == "the right value"


SCRUBBING = {"recovery.scrub": "1s"}
RIGHT, WRONG = b"what was written here", b"what was rotten here!"


def expect_scrubs(member, count=2):
    """The whole state has been read that many times more."""
    before = member.metric("aviary_scrubs_total")
    eventually(lambda: member.metric("aviary_scrubs_total") >= before + count, "scrubs", 30)


def scrubbed_ensemble(make_ensemble):
    ensemble = make_ensemble(settings=SCRUBBING)
    # Each node publishes its address a moment after it is ready, and that changes the digest.
    eventually(
        lambda: len(ensemble[1].http.get(children("/aviary/nodes")).json["children"]) == 3,
        "all have published their addresses",
    )
    ensemble[1].http.put(znode("/x"), RIGHT).expect(201)
    ensemble.wait_equal()
    return ensemble


@pytest.mark.parametrize("leads", [False, True], ids=["of-a-follower", "of-the-leader"])
def test_memory_that_rots_is_replaced_by_the_leaders_state(make_ensemble, leads):
    ensemble = scrubbed_ensemble(make_ensemble)
    victim = ensemble.leader() if leads else ensemble.followers()[0]
    rot(victim.process, RIGHT, WRONG)
    eventually(lambda: victim.metric("aviary_repairs_total") == 1, "it has been noticed", 30)
    eventually(lambda: ensemble.leader() is not victim, "another one leads", 30)
    eventually(lambda: victim.synchronizations()[-1:] == ["SNAP"], "it is in line again", 30)
    ensemble.wait_equal()
    for member in ensemble:
        assert member.http.get(znode("/x", raw=True)).expect(200).body == RIGHT
    # Nothing else is found.
    victim.http.put(znode("/x"), "later").expect(200)
    ensemble.wait_equal()
    expect_scrubs(victim)
    assert victim.metric("aviary_repairs_total") == 1
    assert victim.digest_mismatches() == 0


def test_damage_that_a_snapshot_finds_is_repaired_before_the_next_scrub(make_ensemble):
    ensemble = make_ensemble()
    ensemble[1].http.put(znode("/x"), RIGHT).expect(201)
    ensemble.wait_equal()
    victim = ensemble.followers()[0]
    rot(victim.process, RIGHT, WRONG)
    assert victim.http.post("/v1/snapshots").status >= 500
    eventually(lambda: victim.metric("aviary_repairs_total") == 1, "it has been noticed", 30)
    eventually(lambda: victim.http.get(znode("/x", raw=True)).body == RIGHT, "it is repaired", 30)
    ensemble.wait_equal()


def test_a_digest_that_rots_is_replaced_as_well(make_ensemble):
    ensemble = scrubbed_ensemble(make_ensemble)
    victim = ensemble.followers()[0]
    right = int(victim.digest()[1], 16)
    rot(victim.process, right.to_bytes(8, "little"), (right ^ 1 << 40).to_bytes(8, "little"))
    eventually(lambda: victim.metric("aviary_repairs_total") == 1, "it has been noticed", 30)
    eventually(lambda: victim.synchronizations()[-1:] == ["SNAP"], "it is in line again", 30)
    ensemble.wait_equal()


def test_memory_that_rots_is_read_from_the_disk_while_the_others_need_the_node(make_ensemble):
    ensemble = scrubbed_ensemble(make_ensemble)
    victim, other = ensemble.followers()
    other.stop()
    rot(victim.process, RIGHT, WRONG)

    def is_right():
        return victim.http.get(znode("/x", raw=True)).body == RIGHT

    eventually(is_right, "it has read its disk again", 30)
    victim.wait_ready()
    ensemble.leader().http.put(znode("/y")).expect(201)
    assert victim.metric("aviary_repairs_total") == 0
    other.start().wait_ready()
    ensemble.wait_equal()
    assert victim.http.get(znode("/x", raw=True)).expect(200).body == RIGHT
