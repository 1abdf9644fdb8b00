"""A node whose files are deleted gives up nothing before it has written its state again."""

import contextlib
import random
import shutil
import subprocess

import pytest
from harness import CANNOT, aviary
from harness.client import znode
from harness.faults.disks import SmallDisk, why_no_mounts
from harness.waiting import eventually

SETTINGS = {"preAllocSize": 64, "disk.reserve": "256KiB"}
VALUES = {f"/k{number}": random.Random(number).randbytes(500_000) for number in range(6)}


@pytest.fixture
def on_small_disks(make_ensemble):
    if reason := why_no_mounts():
        pytest.skip(f"{CANNOT} mount: {reason}")
    with contextlib.ExitStack() as stack:

        def make(count):
            ensemble = make_ensemble(["aviary"] * count, SETTINGS, start=False)
            disks = []
            for member in ensemble:
                disks.append(SmallDisk(member.data, "40m"))
                stack.callback(disks[-1].unmount)
                (member.data / "myid").write_text(str(member.id))
            fill(ensemble.start().wait_ready().wait_announced())
            return ensemble, disks

        yield make


def fill(ensemble):
    """Half of the values are only in the log."""
    for number, (path, value) in enumerate(VALUES.items()):
        ensemble[1].http.put(znode(path), value).expect(201)
        for member in ensemble.wait_equal() if number == 2 else []:
            eventually(lambda m=member: m.http.post("/v1/snapshots").status == 201, "a snapshot")
    ensemble.wait_equal()


def check(ensemble):
    for member in ensemble.wait_ready():
        # A node that restarts by itself closes its connections.
        with member.client() as http:
            assert {path: http.get(znode(path, raw=True)).body for path in VALUES} == VALUES


def delete(member, pattern):
    subprocess.run(f"rm version-2/{pattern}", shell=True, cwd=member.data, check=True)


def wait_for_alarm(member):
    eventually(lambda: "files-lost" in member.view()["alarms"], "it notices")


@pytest.mark.parametrize(("count", "deleted"), [(3, "log.*"), (1, "snapshot.*")])
def test_the_nodes_wait_for_room_and_come_back(on_small_disks, count, deleted):
    ensemble, disks = on_small_disks(count)
    for member in ensemble:
        delete(member, deleted)
    for disk in disks:
        disk.fill()
    for member in ensemble:
        wait_for_alarm(member)
        eventually(lambda m=member: "cannot be written again" in m.process.output(), "it tries")
        assert not (member.data / "set-aside").exists()
    eventually(
        lambda: all("files-lost" in each["alarms"] for each in ensemble[1].cluster()["members"]),
        "the first node has the others' reports",
    )
    status = aviary.run("status", "-e", f"127.0.0.1:{ensemble[1].seat.http}").stdout
    assert "Do not restart" in status
    for wrong in ("start the node again", "Delete znodes", "history.retention", "firewall"):
        assert wrong not in status
    for disk in disks:
        disk.clear()
    check(ensemble)
    ensemble.kill()
    check(ensemble.start())


def test_whole_files_stay_whole_while_the_disk_is_full(on_small_disks):
    ensemble, (disk,) = on_small_disks(1)
    disk.fill()
    delete(ensemble[1], "aviary.lock")
    eventually(lambda: "cannot be written again" in ensemble[1].process.output(), "it tries")
    ensemble.kill()
    disk.clear()
    check(ensemble.start())


@pytest.mark.parametrize("is_moved", [False, True])
def test_a_start_finishes_the_swap(make_ensemble, is_moved):
    ensemble = make_ensemble(["aviary"], SETTINGS)
    node = ensemble[1]
    fill(ensemble)
    delete(node, "log.*")
    eventually(lambda: "has written its state again" in node.process.output(), "it notices")
    check(ensemble)
    node.kill()
    # The folders as a crash leaves them, before the first renaming or after it.
    (node.data / "aviary-new").mkdir()
    (node.data / "version-2").rename(node.data / "aviary-new/version-2")
    if not is_moved:
        next(node.data.glob("set-aside/*/version-2")).rename(node.data / "version-2")
    check(ensemble.start())
    assert not (node.data / "aviary-new").exists()


def test_a_forgotten_new_folder_replaces_no_newer_data(make_ensemble, tmp_path):
    """0.9 does not know the folder, and can run beside it for weeks."""
    ensemble = make_ensemble(["aviary"], SETTINGS)
    node = ensemble[1]
    node.http.post("/v1/snapshots").expect(201)
    node.stop()
    shutil.copytree(node.data / "version-2", tmp_path / "aviary-new/version-2")
    fill(ensemble.start().wait_ready())
    node.stop()
    shutil.move(tmp_path / "aviary-new", node.data)
    check(ensemble.start())
