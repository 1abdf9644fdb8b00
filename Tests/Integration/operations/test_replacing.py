"""The history survives when members are replaced."""

import contextlib
import json
import os
import subprocess
import threading

import pytest
from harness import CANNOT, aviary, earlier
from harness.client import znode
from harness.faults.disks import SmallDisk, why_no_mounts
from harness.managed import NO_DISK_ALARM, Node
from harness.waiting import eventually


@pytest.fixture
def machine(tmp_path):
    """Makes a node that is not set up yet."""
    made = []

    def make(name):
        made.append(Node(tmp_path / name))
        return made[-1]

    yield make
    for node in made:
        if node.process.alive:
            node.process.kill()
        if node.folder.with_suffix(".log").exists():
            print(node.process.tail(15))


def found(node):
    node.run("init", *node.place)
    node.configure(NO_DISK_ALARM)
    return node.start()


def write_history(node, megabytes=10):
    """So much that a new member gets a whole state. Returns the zxid of each version of /config."""
    zxids = []
    with node.client() as client:
        for number in range(2 * megabytes):
            zxids.append(client.put(znode("/config"), f"v{number}").expect(200, 201).zxid)
            client.put(znode("/ballast"), os.urandom(500_000)).expect(200, 201)
    return zxids


def version_at(node, zxid):
    return node.get(znode("/config", at=zxid))


def replace(old, by, through=None):
    by.run("join", (through or old).invitation(), *by.place, "--replace", old.number)
    by.configure(NO_DISK_ALARM)
    return by.start()


def roles(node):
    return {m["id"]: m["role"] for m in json.loads(node.run("members", "--json"))["members"]}


def hold_fetch(node, faults, tmp_path):
    """The node's fetch hangs at the end of its first file, until the returned file is deleted."""
    switch = tmp_path / "fetch-hangs"
    switch.write_text("1")
    node.process._env.update(LD_PRELOAD=str(faults), TEST_FAULT_FETCH=str(switch))
    return switch


@contextlib.contextmanager
def writing(nodes, token):
    """A client that counts, at the last of `nodes`. No acknowledged number may be lost."""
    acknowledged, stop = [], threading.Event()

    def count():
        number = 0
        while not stop.wait(0.02):
            number += 1
            with contextlib.suppress(OSError), nodes[-1].client(token) as client:
                if client.put(znode(f"/count/{number}", parents=True)).status == 201:
                    acknowledged.append(number)

    thread = threading.Thread(target=count)
    thread.start()
    try:
        yield
        before = len(acknowledged)
        eventually(lambda: len(acknowledged) > before, "the client still writes")
    finally:
        stop.set()
        thread.join()
    listed = set(nodes[-1].run("ls", "/count").split())
    assert {str(number) for number in acknowledged} <= listed


def test_the_only_member_is_replaced(machine):
    old, new = found(machine("old")), machine("new")
    zxids = write_history(old, megabytes=6)
    replace(old, by=new).wait_for_voters(2)
    old.process.kill()
    for number, zxid in enumerate(zxids):
        assert version_at(new, zxid).expect(200).json["text"] == f"v{number}"
    assert "the history reaches back" in new.process.output(), "it was fetched"
    assert len(list(new.data.glob("aviary-history/events.*"))) <= 3


@pytest.mark.long
def test_the_vote_moves_at_once_and_the_old_member_observes(machine, faults, tmp_path):
    old, new = found(machine("old")), machine("new")
    zxids = write_history(old)
    switch = hold_fetch(new, faults, tmp_path)
    replace(old, by=new)
    eventually(lambda: roles(new) == {1: "observer", 2: "participant"}, "the vote moves")
    for node in (old, new):
        assert "Keep node 1 running" in eventually(
            lambda n=node: "Keep node" in (text := n.run("status")) and text, "status says so"
        )
    assert "fetching the history from node 1" in new.run("status")
    # The join goes on after a restart.
    new.process.kill()
    new.start().wait_for_notice("fetching the history")
    assert roles(new) == {1: "observer", 2: "participant"}
    switch.unlink()
    new.wait_for_voters(2)
    old.wait_for_log("was removed from the ensemble")
    assert version_at(new, zxids[0]).expect(200).json["text"] == "v0"
    assert "history" not in eventually(lambda: new.run("status"), "all is well")


@pytest.mark.long
def test_a_stopped_member_is_removed_with_a_warning(machine, faults, tmp_path):
    old, new = found(machine("old")), machine("new")
    zxids = write_history(old, megabytes=20)
    switch = hold_fetch(new, faults, tmp_path)
    replace(old, by=new)
    eventually(lambda: roles(new) == {1: "observer", 2: "participant"}, "the vote moves")
    old.process.kill()
    switch.unlink()
    new.run("set", "/works", "without the old member")
    eventually(lambda: roles(new) == {2: "participant"}, "it is removed", timeout=60, pause=0.5)
    new.wait_for_log("the fetch made no progress for 30 s")
    new.wait_for_notice("did not send it")
    eventually(lambda: version_at(new, zxids[0]).status == 410, "the history is gone", timeout=90)


@pytest.mark.long
def test_a_script_replaces_three_members_while_a_client_writes(machine, faults, tmp_path):
    members = [found(machine("a"))]
    for name in "bc":
        members.append(machine(name).join(members[0]))
    members[0].wait_for_voters(1, 2, 3)
    zxids = write_history(members[0])
    token = members[0].run("access", "add", "counter", "write")
    successors = [machine(name) for name in "def"]
    # No new member is done before the last old one has lost its vote.
    for new in successors:
        switch = hold_fetch(new, faults, tmp_path)
    with writing(members, token):
        for new in successors:
            old = members[0]
            members.append(replace(old, by=new, through=members[-1]))
            eventually(lambda n=new: roles(n)[n.number] == "participant", "the vote moves")
            if new is successors[-1]:
                assert roles(new)[old.number] == "observer"
                switch.unlink()
            eventually(lambda o=old, n=new: o.number not in roles(n), "the old member is removed")
            members.pop(0).process.kill()
    for node in successors:
        eventually(lambda n=node: version_at(n, zxids[0]).json["text"] == "v0", "it has all", 90)


@pytest.mark.long
@pytest.mark.parametrize("limit", ["retention", "disk"])
def test_a_small_member_keeps_the_newest_part(machine, limit):
    if limit == "disk" and (reason := why_no_mounts()):
        pytest.skip(f"{CANNOT} mount a small disk: {reason}")
    old, new = found(machine("old")), machine("new")
    zxids = write_history(old, megabytes=20)
    new.run("join", old.invitation(), *new.place, "--replace", 1)
    with contextlib.ExitStack() as stack:
        if limit == "disk":
            stack.callback(SmallDisk(new.data / "aviary-history", 16 << 20).unmount)
        else:
            new.configure({"history.retention.bytes": "12MiB"})
        new.start().wait_for_voters(2)
        assert version_at(new, zxids[-4]).expect(200).json["text"] == f"v{len(zxids) - 4}"
        old.process.kill()
        eventually(
            lambda: version_at(new, zxids[0]).problem(410, "history-gone"), "the rest is gone"
        )
        new.wait_for_notice("room for only the newest part")
        new.wait_for_log("room for only the newest part")


@pytest.mark.long
@pytest.mark.parametrize("command", [("remove", 1), ("replace", 1, 2)])
def test_the_removal_of_the_only_copy_waits_for_the_fetch(machine, faults, tmp_path, command):
    old, new = found(machine("old")), machine("new")
    zxids = write_history(old)
    switch = hold_fetch(new, faults, tmp_path)
    new.join(old).wait_for_voters(1, 2)
    new.wait_for_notice("fetching the history from node 1")
    with new.client() as client:
        client.delete("/v1/cluster/members/1").problem(409, "only-copy")
    words = [aviary.binary(), "members", *map(str, command), "--dir", new.folder]
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as removal:
        assert "waiting until another member has the history" in removal.stderr.readline()
        switch.unlink()
        assert removal.wait(60) == 0
    assert roles(new) == {2: "participant"}
    assert version_at(new, zxids[0]).expect(200).json["text"] == "v0"


@pytest.mark.long
def test_a_fetching_member_hides_no_old_events(machine, faults, tmp_path):
    old, new = found(machine("old")), machine("new")
    write_history(old)
    hold_fetch(new, faults, tmp_path)
    new.join(old).wait_for_notice("fetching the history from node 1")
    answer = new.get("/v1/events?path=/config&since=oldest").expect(307)
    assert f":{old.port}/" in answer.headers["Location"]
    assert "fetching them" in new.attempt("history", "/config").stderr


@pytest.mark.long
def test_the_only_copy_is_given_up_by_force(machine, faults, tmp_path):
    old, new = found(machine("old")), machine("new")
    write_history(old)
    hold_fetch(new, faults, tmp_path)
    new.join(old).wait_for_voters(1, 2)
    new.wait_for_notice("fetching the history from node 1")
    new.run("members", "remove", 1, "--force")
    assert roles(new) == {2: "participant"}


@pytest.mark.old_binary
def test_a_member_of_an_earlier_release_is_replaced(machine):
    executable = os.environ["AVIARY_OLD_BINARY"]
    old, new = machine("old"), machine("new")
    earlier.runs(old, executable)
    zxids = write_history(found(old))
    members = [old]
    with writing(members, old.run("access", "add", "counter", "write")):
        members.append(replace(old, by=new))
        new.wait_for_voters(2)
    old.process.kill()
    lines = new.get("/v1/history?path=/config").expect(200).json["transactions"]
    assert len(lines) == len(zxids) and {line["author"] for line in lines} == {"admin-token"}
    # The earlier release reads the files that this one has fetched.
    new.process.terminate()
    earlier.runs(new, executable)
    assert version_at(new.start(), zxids[0]).expect(200).json["text"] == "v0"
