"""A node that would lose much, or has another ensemble's data, waits for an administrator's flag."""

import shutil

import pytest
from harness import aviary
from harness.client import znode
from harness.waiting import eventually

FLAG = "/v1/recovery/flag"
REPORT = "/v1/recovery/report"
REASON = {"reason": "looked at, and not needed"}
LOST = 120


def recovery(member):
    return member.http.get("/v1/recovery").expect(200).json


def wait_held(member, cause):
    state = eventually(
        lambda: (r := recovery(member)) and r["state"] == "held" and r["report"] and r,
        f"{member.id} is held",
        60,
    )
    assert state["cause"] == cause
    return member.http.get(REPORT).expect(200)


def wait_healthy(ensemble, member):
    member.wait_ready(60)
    eventually(lambda: recovery(member)["state"] == "healthy", f"{member.id} is healthy")
    latest = ensemble.leader().http.put(znode("/latest"), "x").expect(200, 201).json["zxid"]
    member.http.get(znode("/latest"), Aviary_Min_Zxid=latest).expect(200)


def fill(member, folder, count):
    member.http.put(znode(folder)).expect(201)
    for number in range(count):
        member.http.put(znode(f"{folder}/{number}"), f"{number}").expect(201)


def swap_data(source, target):
    """`target` gets the data that `source` has, as if the disks were mistaken for each other."""
    shutil.rmtree(target.data)
    shutil.copytree(source.data, target.data)


def diverged(ensemble, elections=4, kept=2):
    """Members 1 and 2 were put back to an older state and went on from there; 3 was not.

    With one election, their epoch has the same number as the epoch in which member 3 wrote.
    """
    fill(ensemble[1], "/base", 3)
    ensemble.stop()
    for number in (1, 2):
        shutil.copytree(ensemble[number].data, ensemble.folder / f"backup{number}")
    ensemble.start().wait_ready()
    fill(ensemble[3], "/lost", LOST)
    ensemble.stop()
    for number in (1, 2):
        shutil.rmtree(ensemble[number].data)
        shutil.copytree(ensemble.folder / f"backup{number}", ensemble[number].data)
    for _ in range(elections - 1):
        ensemble.start(1, 2).wait_ready()
        ensemble.stop()
    ensemble.start(1, 2).wait_ready()
    fill(ensemble[1], "/kept", kept)
    ensemble.start(3)
    return ensemble


def test_a_node_is_held_too_if_the_others_use_its_epoch_number_again(make_ensemble):
    ensemble = diverged(make_ensemble(), elections=1, kept=LOST + 50)
    report = wait_held(ensemble[3], "would-lose").json
    assert LOST <= report["lost"] < LOST + 20
    assert {path for one in report["transactions"] for path in one["paths"]} >= {
        f"/lost/{number}" for number in range(LOST)
    }


def test_a_node_that_would_lose_committed_transactions_waits_for_the_flag(make_ensemble):
    ensemble = diverged(make_ensemble())
    held = ensemble[3]
    answer = wait_held(held, "would-lose")
    report = answer.json
    assert LOST < report["lost"] < LOST + 20
    assert report["common"] < report["mine"] and report["common"] < report["theirs"]
    assert answer.etag == f'"{report["digest"]}"'
    paths = [path for one in report["transactions"] for path in one["paths"]]
    assert [path for path in paths if path.startswith("/lost/")] == [
        f"/lost/{number}" for number in range(LOST)
    ]
    assert len(report["transactions"]) == report["lost"]
    by_path = [(row["path"], row["subtree"], row["writes"]) for row in report["writesByPath"]]
    assert by_path == [("/lost", True, LOST + 1)]
    assert all(one["time"] > 1_600_000_000_000 for one in report["transactions"])
    held.http.get(REPORT, If_None_Match=answer.etag).expect(304)

    # It takes no part, says so, and the others see it.
    held.http.get("/readyz").problem(503, "electing")
    assert "held" in held.cluster()["alarms"]
    assert held.cluster()["recovery"]["state"] == "held"
    others = eventually(
        lambda: (c := ensemble[1].cluster()) and "held" in c["alarms"] and c,
        "the others see the alarm",
    )
    assert others["healthy"] is True and others["recovery"]["state"] == "healthy"
    ensemble[1].http.put(znode("/kept/still"), "x").expect(201)

    # Only the right word does anything.
    held.http.put(FLAG, REASON).problem(428, "precondition-required")
    refused = held.http.put(FLAG, REASON, If_Match='"0123"').expect(412)
    assert refused.etag == answer.etag
    held.http.put(FLAG, {"action": "x"}, If_Match=answer.etag).problem(400, "bad-request")
    ensemble[1].http.put(FLAG, REASON, If_Match=answer.etag).problem(409, "not-held")
    ensemble[1].http.get(REPORT).problem(404, "no-report")
    assert recovery(held)["report"] == report["digest"], "nothing has changed"

    held.http.put(FLAG, REASON, If_Match=answer.etag).expect(202)
    wait_healthy(ensemble, held)
    held.http.get(znode("/lost/1")).problem(404, "no-node")
    held.http.get(znode("/kept/still")).expect(200)
    # The flag was good once, and everybody can read who raised it.
    held.http.put(FLAG, REASON, If_Match=answer.etag).problem(409, "not-held")
    audit = (held.data / "recovery.audit").read_text()
    assert report["digest"] in audit and REASON["reason"] in audit
    # Nothing was thrown away.
    kept = (held.data / "version-2/aviary-detached").glob("*/log.*")
    assert any(b"/lost/7" in file.read_bytes() for file in kept)


def test_how_much_may_be_lost_is_configured(make_ensemble):
    settings = {"recovery.maxLostTransactions": LOST + 50}
    ensemble = diverged(make_ensemble(settings=settings))
    wait_healthy(ensemble, ensemble[3])
    ensemble[3].http.get(znode("/lost/1")).problem(404, "no-node")


def test_the_data_of_another_ensemble_never_take_part(make_ensemble):
    ensemble, other = make_ensemble(), make_ensemble()
    fill(ensemble[1], "/ours", 2)
    fill(other[1], "/theirs", 300)
    other.wait_equal()
    other.stop()
    ensemble[3].stop()
    swap_data(other[3], ensemble[3])
    leader = ensemble.leader()
    ensemble.start(3)
    held = ensemble[3]
    report = wait_held(held, "other-ensemble").json
    assert report["lost"] is None and report["common"] is None
    assert any("/theirs/299" in one["paths"] for one in report["transactions"])
    # Also with the others started anew it wins no election, and nobody takes its state.
    leader.stop()
    leader.start()
    ensemble[1].wait_ready()
    ensemble[2].wait_ready()
    for number in (1, 2):
        ensemble[number].http.get(znode("/ours/1")).expect(200)
        ensemble[number].http.get(znode("/theirs/1")).problem(404, "no-node")
    assert recovery(held)["state"] == "held"

    flags = held.data / "flags"
    flags.mkdir()
    (flags / "force_recovery").write_text("not this one\n")
    eventually(
        lambda: not (flags / "force_recovery").exists(), "a wrong flag is taken away", 30
    )
    assert recovery(held)["state"] == "held"
    # The node is not held at once after a start. It must not refuse the flag before.
    held.stop()
    (flags / "force_recovery").write_text(report["digest"] + "\nit was the wrong disk\n")
    held.start()
    wait_healthy(ensemble, held)
    held.http.get(znode("/ours/1")).expect(200)
    held.http.get(znode("/theirs/1")).problem(404, "no-node")
    (flags / "force_recovery").write_text(report["digest"] + "\n")
    eventually(
        lambda: not (flags / "force_recovery").exists(), "a second use is refused", 30
    )
    assert recovery(held)["state"] == "healthy"


def test_one_member_from_a_backup_does_not_hold_the_others(make_ensemble):
    """Its data replace the ensemble of the others, but no quorum has decided so."""
    ensemble = make_ensemble()
    fill(ensemble[1], "/old", 5)
    ensemble[3].stop()
    restored = ensemble.folder / "restored"
    restoring = aviary.run("data", "restore", ensemble[3].data, "--output", restored)
    assert restoring.returncode == 0, restoring.stderr
    shutil.rmtree(ensemble[3].data / "version-2")
    shutil.copytree(restored / "version-2", ensemble[3].data / "version-2")
    fill(ensemble[1], "/new", 5)
    ensemble.start(3)
    for number in (1, 2):
        ensemble[number].stop()
        ensemble[number].start()
        wait_healthy(ensemble, ensemble[number])
    ensemble[2].http.get(znode("/new/4")).expect(200)
    assert recovery(ensemble[3])["state"] != "healthy"
    ensemble[3].stop()
    shutil.rmtree(ensemble[3].data / "version-2")
    ensemble.start(3)
    wait_healthy(ensemble, ensemble[3])


def test_two_nodes_whose_folders_were_swapped_are_what_the_folders_say(make_ensemble):
    ensemble = make_ensemble()
    fill(ensemble[1], "/ours", 5)
    ensemble[2].stop()
    ensemble[3].stop()
    # The file myid goes with its folder; who forgets it is told before anything happens.
    aside = ensemble.folder / "aside"
    shutil.move(ensemble[2].data / "version-2", aside)
    shutil.move(ensemble[3].data / "version-2", ensemble[2].data / "version-2")
    shutil.move(aside, ensemble[3].data / "version-2")
    for number in (2, 3):
        ensemble[number].start()
        process = ensemble[number].process
        assert process.wait(30) != 0
        assert f"this is node {number}" in process.output()


def test_a_mistyped_name_can_be_corrected_before_the_node_has_data(make_ensemble):
    ensemble = make_ensemble(settings={"cluster.id": "blue"}, start=False)
    node = ensemble[3]
    node.configure({"cluster.id": "bleu"})
    ensemble.start()
    eventually(lambda: "is refused, because" in node.process.output(), "it refuses the others")
    node.stop()
    node.configure({"cluster.id": "blue"})
    node.start()
    ensemble.wait_ready()


def test_a_name_in_the_configuration_that_is_not_the_datas_holds_the_node(make_ensemble):
    ensemble = make_ensemble(settings={"cluster.id": "blue"})
    fill(ensemble[1], "/ours", 2)
    assert ensemble[1].cluster()["id"] == "blue"
    ensemble.wait_equal()
    victim = ensemble[3]
    victim.stop()
    text = victim.config.read_text()
    victim.config.write_text(text.replace("cluster.id=blue", "cluster.id=green"))
    victim.start()
    wait_held(victim, "other-name")
    victim.stop()
    victim.config.write_text(text)
    victim.start()
    wait_healthy(ensemble, victim)


@pytest.mark.usefixtures("java")
@pytest.mark.long
def test_a_folder_of_the_originals_from_another_ensemble_never_leads(make_ensemble):
    ensemble = make_ensemble()
    fill(ensemble[1], "/ours", 2)
    other = make_ensemble(["java"] * 3, settings={"snapCount": 100})
    # Epochs and zxids beyond ours, so that its vote would win.
    for number in (1, 2):
        leader = other.leader()
        client = leader.kazoo()
        try:
            client.create(f"/theirs{number}")
            # Only those in the last snapshot count as committed, and up to 100 may come after it.
            for child in range(100 + LOST):
                client.create(f"/theirs{number}/{child}", b"x")
        finally:
            client.stop()
        leader.stop()
        leader.start()
        other.wait_ready()
    other.stop()
    for member in ensemble:
        member.stop()
    swap_data(other[3], ensemble[3])
    # It is there from the start, and the first to be asked.
    ensemble.start(3)
    ensemble.start(1, 2)
    ensemble[1].wait_ready()
    ensemble[2].wait_ready()
    for number in (1, 2):
        ensemble[number].http.get(znode("/ours/1")).expect(200)
        ensemble[number].http.get(znode("/theirs1")).problem(404, "no-node")
    # Without a name nothing tells that its data are not ours, but that they would be lost.
    answer = wait_held(ensemble[3], "would-lose")
    ensemble[3].http.put(FLAG, REASON, If_Match=answer.etag).expect(202)
    wait_healthy(ensemble, ensemble[3])
    ensemble[3].http.get(znode("/ours/1")).expect(200)
    ensemble[3].http.get(znode("/theirs1")).problem(404, "no-node")


@pytest.mark.usefixtures("java")
@pytest.mark.long
def test_a_quorum_of_the_originals_with_other_data_does_not_replace_ours(make_ensemble):
    ensemble = make_ensemble(["java", "java", "aviary"])
    ours = ensemble[3]
    fill(ours, "/ours", 2)
    other = make_ensemble(["java"] * 3)
    for _ in range(3):
        leader = other.leader()
        leader.stop()
        leader.start()
        other.wait_ready()
    ensemble.stop()
    other.stop()
    for number in (1, 2):
        swap_data(other[number], ensemble[number])
    ensemble.start()
    report = wait_held(ours, "other-ensemble").json
    assert any("/ours/1" in one["paths"] for one in report["transactions"])
    assert "which has no name" in report["detail"]
