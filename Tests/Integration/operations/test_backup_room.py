"""Scheduled backups on the same small disk as the data."""

import os

import pytest
from harness import CANNOT
from harness.faults import disks
from harness.managed import NO_DISK_ALARM, backups
from harness.waiting import eventually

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


@pytest.fixture
def btrfs(nodes):
    if reason := disks.why_no_btrfs():
        pytest.skip(f"{CANNOT} mount btrfs: {reason}")
    small = disks.BtrfsDisk(nodes[0].folder, "256m")
    yield small
    nodes[0].process.kill()
    small.unmount()


def snapshots(node):
    return list(node.data.glob("version-2/snapshot.*"))


def write_and_wait_for_backup(node, path, value):
    with node.client() as client:
        zxid = int(client.put(f"/v1/znodes{path}", value).expect(200, 201).json["zxid"], 16)
    eventually(lambda: backups(node)[-1] >= zxid, "the write is in a backup")


def start_with_backups(node, settings, prepare=lambda: None):
    node.run("init", *node.place)
    prepare()
    node.configure(SETTINGS | NO_DISK_ALARM | settings)
    write_and_wait_for_backup(node.start(), "/large", os.urandom(MIB // 2))
    for number in range(3):
        write_and_wait_for_backup(node, "/small", str(number))
    assert not node.cluster()["notices"]
    return backups(node)


def take_the_room_of_spare_snapshots(node, disk, leaving):
    """Leaves so many bytes free after the node has removed its own old files."""
    before = backups(node)
    assert len(snapshots(node)) > 2
    disk.fill(leaving=10 * MIB)
    eventually(lambda: len(snapshots(node)) == 2, "the spare snapshots go")
    assert set(before) <= set(backups(node))
    disk.fill(leaving=leaving)


def test_spare_snapshots_give_way_and_then_the_oldest_backups_down_to_two(nodes, disk):
    node = nodes[0]
    before = start_with_backups(node, {})
    take_the_room_of_spare_snapshots(node, disk, leaving=4 * MIB)
    node.wait_for_notice("The oldest ones give way")
    eventually(lambda: len(backups(node)) == 2, "two backups remain")
    assert backups(node)[0] >= before[-2]
    write_and_wait_for_backup(node, "/small", "writes and backups go on")
    assert "NOTICE" in node.run("status")
    disk.clear()
    eventually(lambda: not node.cluster()["notices"], "the notice ends")


def test_backups_make_room_for_a_leaders_state_on_a_node_without_a_leader(nodes, disk):
    node, other, *_ = nodes
    start_with_backups(node, {})
    other.join(node).wait_for_voters(1, 2)
    other.process.kill()
    eventually(lambda: node.get("/readyz").status == 503, "the node has no leader")
    before = backups(node)
    # The margin is free, but not the room for two snapshots.
    disk.fill(leaving=5 * MIB + MIB // 4)
    eventually(lambda: len(backups(node)) < len(before), "the oldest backups go", timeout=10)


def test_a_chosen_number_of_backups_is_kept_with_a_warning(nodes, disk):
    node = nodes[0]
    before = start_with_backups(node, {"backup.keep": 24})
    take_the_room_of_spare_snapshots(node, disk, leaving=6 * MIB)
    node.wait_for_notice("When that disk is full, writes stop")
    write_and_wait_for_backup(node, "/small", "the warning comes first")
    assert set(before) < set(backups(node))
    assert "backup.keep" in node.run("status")


def test_backups_in_a_btrfs_subvolume_give_way(nodes, btrfs):
    node = nodes[0]

    def use_subvolume():
        (node.folder / "backups").rmdir()
        btrfs.make_subvolume("backups")
        assert (node.folder / "backups").stat().st_dev != node.data.stat().st_dev

    start_with_backups(node, {}, prepare=use_subvolume)
    btrfs.fill(leaving=12 * MIB)
    node.wait_for_notice("The oldest ones give way")
    # All these backups would need more than the free space.
    for number in range(8):
        write_and_wait_for_backup(node, f"/large-{number % 2}", os.urandom(MIB // 2))
    node.wait_for_log("the disk needs the room of the backup")


@pytest.mark.long
def test_a_disk_of_the_size_in_the_manual_keeps_all_backups(nodes):
    if reason := disks.why_no_mounts():
        pytest.skip(f"{CANNOT} mount: {reason}")
    node, tree_mib = nodes[0], 30
    disk = disks.SmallDisk(node.folder, f"{512 + (5 + 25) * tree_mib}m")
    try:
        node.run("init", *node.place)
        node.configure({"backup.interval": "1s"} | NO_DISK_ALARM)
        node.start()
        # The first round fills the tree, and each of the others overwrites half of it.
        for round_number in range(27):
            with node.client() as client:
                for number in range(tree_mib if round_number else 2 * tree_mib):
                    client.put(f"/v1/znodes/{number}", os.urandom(MIB // 2)).expect(200, 201)
            write_and_wait_for_backup(node, "/round", str(round_number))
        eventually(lambda: len(backups(node)) == 24, "all backups are there")
        assert "the disk needs the room of the backup" not in node.process.output()
        assert "to make room for backups" in node.process.output()
        assert not node.cluster()["notices"]
        assert node.run("get", "/round", "--at", f"{backups(node)[-2]:016x}")
    finally:
        node.process.kill()
        disk.unmount()
