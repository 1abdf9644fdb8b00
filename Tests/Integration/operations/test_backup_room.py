"""Scheduled backups on the same small disk as the data."""

import os

import pytest
from harness import CANNOT
from harness.faults import disks
from harness.waiting import eventually

from .managed import NO_DISK_ALARM

MIB = 1 << 20
SETTINGS = {"backup.interval": "1s", "disk.reserve": "2MiB", "preAllocSize": 1024}


@pytest.fixture
def disk(nodes):
    if reason := disks.why_no_mounts():
        pytest.skip(f"{CANNOT} mount: {reason}")
    small = disks.SmallDisk(nodes[0].folder, "64m")
    yield small
    nodes[0].process.kill()
    small.unmount()


def backups(node):
    """Their zxids, the oldest first."""
    return sorted(
        int(file.name.split(".")[1], 16) for file in node.folder.glob("backups/snapshot.*.sha256")
    )


def write_and_wait_for_backup(node, path, value):
    with node.client() as client:
        zxid = int(client.put(f"/v1/znodes{path}", value).expect(200, 201).json["zxid"], 16)
    eventually(lambda: backups(node)[-1] >= zxid, "the write is in a backup")


def start_with_backups(node, settings):
    node.run("init", *node.place)
    node.configure(SETTINGS | NO_DISK_ALARM | settings)
    write_and_wait_for_backup(node.start(), "/large", os.urandom(MIB // 2))
    for number in range(3):
        write_and_wait_for_backup(node, "/small", str(number))
    assert not node.cluster()["notices"]
    return backups(node)


def test_the_oldest_backups_give_way_down_to_two(nodes, disk):
    node = nodes[0]
    before = start_with_backups(node, {})
    disk.fill(leaving=5 * MIB)
    node.wait_for_notice("The oldest ones give way")
    eventually(lambda: len(backups(node)) == 2, "two backups remain")
    assert backups(node)[0] >= before[-2]
    write_and_wait_for_backup(node, "/small", "writes and backups go on")
    assert "NOTICE" in node.run("status")
    disk.clear()
    eventually(lambda: not node.cluster()["notices"], "the notice ends")


def test_a_chosen_number_of_backups_is_kept_with_a_warning(nodes, disk):
    node = nodes[0]
    before = start_with_backups(node, {"backup.keep": 24})
    disk.fill(leaving=6 * MIB)
    node.wait_for_notice("When that disk is full, writes stop")
    write_and_wait_for_backup(node, "/small", "the warning comes first")
    assert set(before) < set(backups(node))
    assert "backup.keep" in node.run("status")
