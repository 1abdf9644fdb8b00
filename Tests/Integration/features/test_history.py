"""The history behind events: what a node has missed, it gets from another."""

import shutil

import pytest
from harness.client import Client, znode
from harness.events import Held, Stream, wait_held
from harness.waiting import eventually


def events(member, since):
    return member.http.get(f"/v1/events?path=/a&include=value&since={since}")


def values(member):
    """All there ever was, batch after batch."""
    found, since = [], "oldest"
    while True:
        batch = events(member, since).expect(200).json
        found += [event["text"] for event in batch["events"]]
        since = batch["next"]
        if not batch["more"]:
            return found


def write(member, values):
    for value in values:
        member.http.put(znode("/a"), value).expect(200, 201)


def test_a_node_that_lost_its_disk_gets_the_history_back_from_another(make_ensemble):
    ensemble = make_ensemble()
    victim, other = ensemble.followers()[0], ensemble.leader()
    write(other, [f"before {number}" for number in range(300)])
    victim.kill()
    shutil.rmtree(victim.data / "version-2")
    shutil.rmtree(victim.data / "aviary-history")
    write(other, [f"meanwhile {number}" for number in range(100)])
    victim.start()
    ensemble.wait_ready()
    write(victim, ["after"])
    # Until it has the history it sends those who want it to one that does.
    first = events(victim, since="0000000100000001")
    assert first.status in (200, 307), first.body
    if first.status == 307:
        assert first.headers["Location"].startswith("http://127.0.0.1:")
    eventually(
        lambda: victim.cluster()["history"]["oldest"] == other.cluster()["history"]["oldest"],
        "the history is complete again",
    )
    expected = values(other)
    assert len(expected) == 401
    assert values(victim) == expected
    # And keeps it.
    victim.stop()
    victim.start()
    ensemble.wait_ready()
    assert values(victim) == expected


def test_the_history_is_for_members_only(make_ensemble):
    ensemble = make_ensemble()
    target = "/v1/peer/history?after=0000000000000000&through=00000000ffffffff"
    with Client(ensemble[1].seat.http) as client:
        client.get(target).problem(403, "forbidden")
        client.get(target, Aviary_Peer="AAAA").problem(403, "forbidden")
        client.get("/v1/peer/history?after=x&through=y").problem(400, "bad-zxid")


def test_a_stop_and_a_kill_keep_the_history(make_ensemble):
    ensemble = make_ensemble(settings={"snapCount": 40})
    member = ensemble.followers()[0]
    write(member, [f"{number}" for number in range(150)])
    member.stop()
    write(ensemble.leader(), [f"{number}" for number in range(150, 200)])
    member.start()
    ensemble.wait_ready()
    ensemble.kill()
    ensemble.start().wait_ready()
    write(member, ["last"])
    expected = [f"{number}" for number in range(200)] + ["last"]
    for each in ensemble:
        eventually(
            lambda each=each: values(each) == expected,
            f"{each.id} tells everything",
        )


@pytest.mark.parametrize("more", [0, 30])
def test_writes_that_a_quorum_has_lost_are_in_no_history(make_ensemble, more):
    """Two members get older folders back: what only the third still has is discarded."""
    ensemble = make_ensemble(settings={"recovery.maxLostTransactions": 100})
    one, two, alone = ensemble
    write(one, [f"before {number}" for number in range(20)])
    ensemble.kill()
    for member in (one, two):
        shutil.copytree(member.data, member.folder / "copy")
    ensemble.start().wait_ready()
    write(alone, [f"lost {number}" for number in range(10)])
    ensemble.wait_equal()
    ensemble.stop()
    for member in (one, two):
        shutil.rmtree(member.data)
        (member.folder / "copy").rename(member.data)
    # Later epochs than the one that is lost.
    for _ in range(3):
        ensemble.start(1, 2).wait_ready()
        write(one, ["after"])
        one.kill()
        two.kill()
    ensemble.start(1, 2).wait_ready()
    write(one, [f"more {number}" for number in range(more)])
    alone.start()
    ensemble.wait_ready()
    write(alone, ["together"])
    ensemble.wait_equal()
    expected = values(one)
    assert not any(value.startswith("lost") for value in expected)
    assert "discards committed writes" in alone.process.output()
    eventually(lambda: values(alone) == expected, "all tell the same")
    alone.stop()
    alone.start()
    ensemble.wait_ready()
    assert values(alone) == expected


def test_a_wait_for_a_deletion_notices_it_in_a_state_received_whole(make_ensemble):
    ensemble = make_ensemble(settings={"tickTime": 500, "syncLimit": 2})
    victim, leader = ensemble.followers()[0], ensemble.leader()
    victim.http.put(znode("/a"), "first").expect(201)
    with Held(victim, "/v1/znodes/a?until=deleted&wait=60s", timeout=30) as held:
        wait_held(victim, 1)
        victim.process.pause()
        eventually(lambda: "closing learner's" in leader.process.output(), "it is disconnected")
        leader.http.delete(znode("/a")).expect(204)
        leader.http.put(znode("/a"), "second").expect(201)
        for _ in range(40):
            leader.http.put(znode("/large"), b"x" * 1_000_000).expect(200, 201)
        victim.process.resume()
        eventually(lambda: victim.synchronizations()[-1] == "SNAP", "it gets the whole state")
        assert held.answer().expect(200).json["text"] == "second"


def test_an_open_stream_goes_on_over_a_state_received_whole(make_ensemble):
    ensemble = make_ensemble(settings={"tickTime": 500, "syncLimit": 2})
    victim, other = ensemble.followers()[0], ensemble.leader()
    # The stream must begin after this write, so it goes to the same member.
    write(victim, ["first"])
    target = "/v1/events?path=/a&path=/large"
    with Stream(victim, target, timeout=60) as stream:
        assert stream.next().name == "bookmark"
        victim.process.pause()
        # More than the leader keeps to bring anybody up to date with.
        for _ in range(40):
            other.http.put(znode("/large"), b"x" * 1_000_000).expect(200, 201)
        eventually(
            lambda: "closing learner's connection" in other.process.output(),
            "the leader has given it up",
        )
        victim.process.resume()
        eventually(lambda: victim.synchronizations()[-1] == "SNAP", "it gets the whole state")
        ensemble.wait_ready()
        write(other, ["last"])
        names = []
        for message in stream.messages():
            names.append(message.name)
            if message.name == "reset" or message.data.get("path") == "/a":
                break
        assert names == ["created", *["changed"] * 40]
