"""Folders that are lost, swapped, or put back as they were some time ago."""

import contextlib
import http.client
import shutil
import time

import pytest
from harness import aviary
from harness.client import znode
from harness.waiting import eventually

EPOCHS = ("acceptedEpoch", "currentEpoch", "aviary.epochs.1", "aviary.epochs.2")


def write(ensemble, path, through=None):
    member = through or ensemble.leader()
    return member.http.put(znode(path), path).expect(201).json["zxid"]


def check(ensemble, *paths):
    ensemble.wait_ready().wait_equal()
    for member in ensemble:
        for path in paths:
            assert member.http.get(znode(path)).expect(200).json["text"] == path
        state = member.http.get("/v1/recovery").expect(200).json
        assert state["state"] == "healthy" and state["progress"] is None


def nobody_leads(ensemble, *numbers, seconds=4):
    """For several elections in a row."""
    for number in numbers:
        eventually(lambda n=number: ensemble[n].role() == "looking", "it looks", 30)
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for number in numbers:
            assert ensemble[number].role() == "looking"
            ensemble[number].http.get("/readyz").expect(503)
        time.sleep(0.1)


def new_epoch(ensemble):
    """Everybody promises, and accepts, another leader."""
    ensemble.stop()
    ensemble.start().wait_ready()


def copy(member, folder):
    shutil.copytree(member.data, folder)


def put_back(member, folder):
    shutil.rmtree(member.data)
    shutil.copytree(folder, member.data)


def test_two_of_three_are_wiped_one_after_the_other(make_ensemble):
    ensemble = make_ensemble()
    write(ensemble, "/first")
    written = ["/first"]
    for number in (2, 3):
        victim = ensemble[number]
        victim.kill()
        shutil.rmtree(victim.data / "version-2")
        written.append(f"/without-{number}")
        ensemble.wait_ready()
        write(ensemble, written[-1])
        victim.start().wait_ready()
        assert victim.synchronizations()[-1] == "SNAP"
        eventually(
            lambda victim=victim: victim.http.get("/v1/recovery").json["state"] == "healthy",
            "it is healthy",
        )
    # The two that were wiped have everything by themselves.
    ensemble[1].kill()
    eventually(lambda: ensemble.leader(), "another one leads")
    write(ensemble, "/last")
    ensemble[1].start()
    check(ensemble, *written, "/last")


def test_a_member_without_its_snapshot_and_its_sidecar_gets_the_state(make_ensemble):
    ensemble = make_ensemble()
    member = ensemble.followers()[0]
    write(ensemble, "/first", member)
    member.kill()
    for file in [*member.snapshot_files(), *member.data.glob("version-2/aviary.log.*")]:
        file.unlink()
    member.start()
    check(ensemble, "/first")


@pytest.mark.long
def test_a_member_that_is_behind_is_not_held_for_missing_sidecars(make_ensemble):
    """It has more writes than may be lost. The others have overwritten and purged all of them."""
    ensemble = make_ensemble(settings={"history.retention.bytes": "1KiB"}, start=False)
    member, *others = ensemble
    for other in others:
        other.configure({"snapCount": 100})
    ensemble.start().wait_ready()
    for _ in range(1_100):
        member.http.put(znode("/same"), "earlier").expect(200, 201)
    member.kill()
    for file in member.data.glob("version-2/aviary.log.*"):
        file.unlink()
    old_logs = [log for other in others for log in other.log_files()]

    def are_old_logs_purged():
        is_written = others[0].http.put(znode("/same"), "/same").status == 200
        return is_written and not any(log.exists() for log in old_logs)

    eventually(are_old_logs_purged, "the others have purged their logs", 60, pause=0)
    # After a start, they no longer have these writes in memory either.
    for other in others:
        other.stop()
    ensemble.start(2, 3).wait_ready()
    member.start()
    check(ensemble, "/same")
    assert member.synchronizations()[-1] == "SNAP"
    assert "discards committed writes" not in member.process.output()


def test_whole_folders_that_are_swapped_are_what_they_say(make_ensemble):
    ensemble = make_ensemble()
    write(ensemble, "/ours")
    ensemble.wait_equal()
    first, second = ensemble.followers()
    first.stop()
    second.stop()
    shutil.move(first.data, ensemble.folder / "aside")
    shutil.move(second.data, first.data)
    shutil.move(ensemble.folder / "aside", second.data)
    ensemble.start(first.id, second.id)
    check(ensemble, "/ours")
    assert first.http.get("/v1/node").expect(200).json["id"] == second.id
    assert second.http.get("/v1/node").expect(200).json["id"] == first.id
    write(ensemble, "/more")
    check(ensemble, "/ours", "/more")


@pytest.mark.parametrize("lost", [EPOCHS[:2], EPOCHS], ids=["the files", "their copies as well"])
def test_epochs_that_are_gone(make_ensemble, lost):
    ensemble = make_ensemble()
    write(ensemble, "/ours")
    ensemble.wait_equal()
    victim, other = ensemble.followers()
    victim.stop()
    for name in lost:
        (victim.data / "version-2" / name).unlink()
    if lost == EPOCHS:
        # It must not help anybody to lead: it may have promised anything.
        ensemble.stop()
        ensemble.start(victim.id, other.id)
        eventually(
            lambda: victim.http.get("/v1/recovery").json["state"] in ("repairing", "stranded"),
            "it waits",
            30,
        )
        nobody_leads(ensemble, victim.id, other.id)
        progress = other.http.get("/v1/recovery").expect(200).json["progress"]
        assert progress in (None, {"phase": "election", "receivedBytes": None})
        ensemble.start(next(m.id for m in ensemble if m not in (victim, other)))
    else:
        victim.start()
    check(ensemble, "/ours")


def test_epochs_of_an_earlier_time(make_ensemble):
    ensemble = make_ensemble()
    write(ensemble, "/ours")
    victim = ensemble[1]
    victim.stop()
    older = {name: (victim.data / "version-2" / name).read_bytes() for name in EPOCHS}
    victim.start().wait_ready()
    for _ in range(2):
        new_epoch(ensemble)
    write(ensemble, "/later")
    ensemble.wait_equal()
    victim.stop()
    for name, content in older.items():
        (victim.data / "version-2" / name).write_bytes(content)
    victim.start()
    check(ensemble, "/ours", "/later")


def test_an_old_copy_and_an_empty_disk_make_no_quorum(make_ensemble):
    ensemble = make_ensemble()
    write(ensemble, "/before")
    ensemble.wait_equal()
    ensemble.stop()
    copy(ensemble[1], ensemble.folder / "copy")
    ensemble.start().wait_ready()
    write(ensemble, "/acknowledged")
    ensemble.wait_equal()
    ensemble.stop()
    put_back(ensemble[1], ensemble.folder / "copy")
    shutil.rmtree(ensemble[2].data / "version-2")
    ensemble.start(1, 2)
    # An empty disk does not vote as long as it has not heard that all are empty.
    nobody_leads(ensemble, 1, 2)
    # The third cannot know whether the other two have acknowledged a write without it.
    ensemble.start(3)
    eventually(lambda: "server 1 has an earlier disk" in ensemble[3].process.output(), "it says so")
    nobody_leads(ensemble, 1, 2, 3)
    ensemble[2].stop()
    (ensemble[2].data / "initialize").touch()
    ensemble.start(2)
    check(ensemble, "/before", "/acknowledged")


@pytest.mark.parametrize(
    "lost",
    [
        pytest.param("log-disk", id="disk"),
        pytest.param("log-disk/version-2/log.*", id="files"),
        pytest.param("log-disk/version-2/*log.*", id="files and notes"),
    ],
)
def test_a_log_that_is_lost_makes_no_quorum_with_a_member_that_was_away(make_ensemble, lost):
    # Relative to each member's own folder.
    ensemble = make_ensemble(settings={"dataLogDir": "log-disk"})
    leader, (victim, away) = ensemble.leader(), ensemble.followers()
    write(ensemble, "/before")
    ensemble.wait_equal()
    victim.take_snapshot()
    away.kill()
    write(ensemble, "/acknowledged")
    victim.kill()
    leader.kill()
    for path in victim.folder.glob(lost):
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    ensemble.start(victim.id, away.id)
    nobody_leads(ensemble, victim.id, away.id)
    ensemble.start(leader.id)
    check(ensemble, "/before", "/acknowledged")


@pytest.mark.parametrize("since", ["a start", "an election"])
def test_an_outdated_copy_of_the_logs_wins_no_election(make_ensemble, since):
    ensemble = make_ensemble(settings={"dataLogDir": "log-disk"})
    leader, (victim, away) = ensemble.leader(), ensemble.followers()
    write(ensemble, "/before")
    ensemble.wait_equal()
    shutil.copytree(victim.folder / "log-disk", victim.folder / "copy")
    away.kill()
    restarted = victim if since == "a start" else leader
    restarted.stop()
    restarted.start().wait_ready()
    eventually(lambda: write(ensemble, "/acknowledged"), "a write is acknowledged")
    ensemble.kill()
    shutil.rmtree(victim.folder / "log-disk")
    (victim.folder / "copy").rename(victim.folder / "log-disk")
    ensemble.start(victim.id, away.id)
    nobody_leads(ensemble, victim.id, away.id)
    ensemble.start(leader.id)
    check(ensemble, "/before", "/acknowledged")
    victim.stop()
    victim.start().wait_ready()
    assert victim.synchronizations()[-1] == "DIFF"


@pytest.mark.parametrize("disk", ["log-disk", "data"])
def test_disks_that_are_mounted_too_late_have_lost_nothing(make_ensemble, disk):
    ensemble = make_ensemble(settings={"dataLogDir": "log-disk"})
    write(ensemble, "/ours")
    ensemble.wait_equal()
    ensemble.stop()
    for member in ensemble:
        (member.folder / disk / "version-2").rename(member.folder / "unmounted")
    ensemble.start()
    for member in ensemble:
        eventually(
            lambda member=member: member.http.get("/v1/recovery").json["cause"] == "lost-data",
            "it notices the loss",
            30,
        )
    ensemble.stop()
    for member in ensemble:
        shutil.rmtree(member.folder / disk / "version-2")
        (member.folder / "unmounted").rename(member.folder / disk / "version-2")
    ensemble.start()
    check(ensemble, "/ours")


def restore(ensemble, *arguments):
    """Every member gets the state of member 3, as a new ensemble."""
    restored = ensemble.folder / "restored"
    arguments = (ensemble[3].data, *arguments, "--output", restored)
    ended = aviary.run("data", "restore", *map(str, arguments), timeout=120)
    assert ended.returncode == 0, ended.stderr
    for member in ensemble:
        install(restored, member)
    return restored


def install(restored, member):
    shutil.rmtree(member.data / "version-2")
    shutil.copytree(restored / "version-2", member.data / "version-2")


def test_restored_data_replace_logs_in_a_separate_folder(make_ensemble):
    ensemble = make_ensemble(settings={"dataLogDir": "log-disk"})
    write(ensemble, "/ours")
    ensemble.wait_equal()
    ensemble.stop()
    restore(ensemble, "--data-log-dir", ensemble[3].folder / "log-disk")
    ensemble.start()
    check(ensemble, "/ours")


@pytest.mark.long
def test_a_member_that_gets_restored_data_again_makes_no_quorum_with_one_that_was_away(
    make_ensemble,
):
    ensemble = make_ensemble()
    write(ensemble, "/before")
    ensemble.wait_equal()
    ensemble.stop()
    restored = restore(ensemble)
    ensemble.start().wait_ready()
    ensemble[2].kill()
    ensemble.wait_ready()
    write(ensemble, "/acknowledged")
    ensemble[3].kill()
    install(restored, ensemble[3])
    ensemble[1].kill()
    ensemble.start(2, 3)
    for number in (2, 3):
        eventually(lambda n=number: not ensemble[n].ready(), "it answers")
    deadline = time.monotonic() + 6
    while time.monotonic() < deadline:
        assert not ensemble[2].ready() and not ensemble[3].ready()
        time.sleep(0.1)
    ensemble.start(1)
    check(ensemble, "/before", "/acknowledged")


def test_a_node_keeps_its_writes_if_an_older_folder_replaces_its_own(make_ensemble):
    """As if its disk were unmounted lazily, and an older copy appeared below it."""
    node = make_ensemble(["aviary"], settings={"snapCount": 40}).wait_sessions()[1]
    node.http.put(znode("/first")).expect(201)
    folder = node.data / "version-2"
    shutil.copytree(folder, node.data / "copy")
    folder.rename(node.data / "own")
    (node.data / "copy").rename(folder)
    acknowledged = []
    with contextlib.suppress(OSError, http.client.HTTPException):
        for number in range(200):
            if node.http.put(znode(f"/{number}")).status == 201:
                acknowledged.append(str(number))
    eventually(lambda: "has written its state again" in node.process.output(), "it notices")
    assert "emptied or replaced" in node.process.output()
    node.kill()
    children = node.start().wait_ready().http.get("/v1/children/").expect(200).json["children"]
    assert {"first", *acknowledged} <= set(children)
    assert list(node.data.glob("set-aside/*/version-2/log.*"))
