"""A node finds its data, or says what it saw."""

import os
import shutil

import pytest
from harness import CANNOT, aviary
from harness.ensemble import Seat
from harness.single import node as node
from harness.waiting import eventually
from harness.zookeeper import JavaServer

COUNT = 60


@pytest.fixture(scope="module")
def zookeeper(java, tmp_path_factory):
    """The folders `data` and `logs` of a stopped server."""
    folder = tmp_path_factory.mktemp("zookeeper")
    settings = {"dataLogDir": folder / "logs", "snapCount": 80, "preAllocSize": 64}
    server = JavaServer(Seat.take(1), folder, [], settings).start()
    try:
        client = server.wait_ready().kazoo()
        client.create("/app")
        while len(list(folder.glob("logs/version-2/log.*"))) < 2:
            client.set("/app", b"")
        eventually(lambda: server.process.output().count("Snapshot taken") > 1, "a snapshot")
        for half in (range(COUNT // 2), range(COUNT // 2, COUNT)):
            transaction = client.transaction()
            for number in half:
                transaction.create(f"/app/{number}")
            transaction.commit()
        client.stop()
    finally:
        server.kill()
    return folder


def copy(zookeeper, target, *parts):
    for part in parts or ("data", "logs"):
        shutil.copytree(zookeeper / part / "version-2", target, dirs_exist_ok=True)


def children(node):
    return len(node.http.get("/v1/children/app").expect(200).json["children"])


@pytest.mark.parametrize("value", ['"{data}"', "{data}  # disk", "~/data", "'~/data' # both"])
def test_the_folder_that_was_meant_is_used(node, zookeeper, value):
    copy(zookeeper, node.data / "version-2")
    node.process._env["HOME"] = str(node.folder)
    assert children(node.save(f"dataDir={value}").start().wait_ready()) == COUNT
    assert f"is read as {node.data}" in node.process.output()


def test_an_odd_folder_with_data_stays_in_use(node, zookeeper):
    copy(zookeeper, node.folder / "data # disk/version-2")
    assert children(node.save("dataDir={data} # disk").serve()) == COUNT
    assert "exactly this name" in node.process.output()


@pytest.mark.parametrize(
    ("place", "value", "remedy"),
    [
        ("version-2", "{data}/version-2/", "set dataDir={data}\n"),
        (".", "{data}", "move them"),
        ("version-2/version-2", "{data}", "move them"),
        ("zk/version-2", "{data}", "set dataDir={data}/zk;"),
        ("version-2", "{data}/zk", "set dataDir={data};"),
    ],
)
def test_files_one_level_off_are_named(node, zookeeper, place, value, remedy):
    copy(zookeeper, node.data / place)
    before = sorted(node.data.rglob("*"))
    assert remedy.format(data=node.data) in node.save(f"dataDir={value}").refusal()
    assert aviary.run("data", "check", value.format(data=node.data)).returncode != 0
    assert sorted(node.data.rglob("*")) == before


def test_snapshots_without_their_logs_are_refused(node, zookeeper):
    copy(zookeeper, node.data / "version-2", "data")
    assert "dataLogDir" in node.refusal()
    assert aviary.run("data", "check", node.data).returncode == 1
    copy(zookeeper, node.folder / "logs/version-2", "logs")
    assert children(node.save("dataLogDir={folder}/logs").serve()) == COUNT


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_logs_that_are_added_too_late_are_reported(node, zookeeper, has_snapshot):
    copy(zookeeper, node.data / "version-2", "data")
    (node.data / "version-2/snapshot.0").unlink()
    node.serve().http.put("/v1/znodes/new").expect(201)
    assert "would be missing" in node.process.output()
    if has_snapshot:
        node.take_snapshot()
    node.stop()
    copy(zookeeper, node.data / "version-2", "logs")
    assert aviary.run("data", "check", node.data).returncode == 1
    node.start()
    eventually(lambda: "without ZooKeeper's logs" in node.process.output(), "it is reported")


def test_logs_without_a_snapshot_need_zookeepers_setting(node, zookeeper):
    copy(zookeeper, node.data / "version-2", "logs")
    restored = aviary.run("data", "restore", node.data, "--output", node.folder / "new")
    checked = aviary.run("data", "check", node.data)
    assert checked.returncode == 1
    for text in (node.refusal(), restored.stderr, checked.stdout):
        assert "snapshot.trust.empty=true" in text
    assert children(node.save("snapshot.trust.empty=true").serve()) == COUNT


def test_the_folder_of_another_user_must_be_writable_for_its_group(node, zookeeper):
    if os.geteuid() != 0:
        pytest.skip(f"{CANNOT} give a folder away")
    copy(zookeeper, folder := node.data / "version-2")
    os.chown(folder, 4321, 0)
    folder.chmod(0o755)
    assert "belongs to the user 4321" in node.refusal()
    folder.chmod(0o775)
    assert children(node.serve()) == COUNT


def test_the_reserve_takes_room_where_allocation_makes_a_hole(node, faults):
    node.process._env |= {"LD_PRELOAD": str(faults), "TEST_FAULT_SPARSE": "1"}
    node.save("disk.reserve=1MiB").serve()
    reserve = node.data / "version-2/aviary.reserve"
    assert reserve.stat().st_blocks * 512 >= 1 << 20
    assert len(set(reserve.read_bytes())) == 256
