"""A leader that is told to stop hands over. ensembles/test_regions.py measures how fast."""

import json
import os
import re
import signal
import time

import pytest
from harness import CANNOT, aviary
from harness.client import Client, znode
from harness.faults import disks
from harness.handover import Logs, successor_in
from harness.managed import refused, succeeded
from harness.port_ranges import ports_in_a_row
from harness.processes import Process
from harness.waiting import eventually

from .machines import INIT, join, run, wait_for_status


def wait_until_all_follow(leader):
    """A leader hands over only to voters that have answered it."""
    eventually(lambda: leader.cluster()["failureTolerance"] == 1, "all members follow")


def test_a_stop_of_the_leader_needs_no_election(three):
    a, b, c, _ = three
    wait_until_all_follow(a)
    logs = Logs([b.process, c.process])
    assert a.process.terminate() == 0
    for node in (b, c):
        roles = {member["id"]: member["role"] for member in node.cluster()["members"]}
        assert roles[a.number] != "leader"
    for node in (b, c):
        node.wait_until_current()
    assert b.cluster()["leader"] == logs.successor()


@pytest.fixture
def third_is_full(founded):
    """The disk of the third member is in memory, so that member acknowledges first."""
    if reason := disks.why_no_mounts():
        pytest.skip(f"{CANNOT} mount: {reason}")
    a, b, c, _ = founded
    disk = disks.SmallDisk(c.folder, "64m")
    try:
        b.join(a)
        c.run("join", a.invitation(), *c.place)
        c.configure({"disk.reserve": "2MiB", "preAllocSize": 1024})
        c.start().wait_for_voters(1, 2, 3)
        wait_until_all_follow(a)
        disk.fill(leaving=1 << 20)
        eventually(lambda: "no-space" in c.get("/v1/node").json["alarms"], "the disk is full")
        yield a, b, c
    finally:
        if c.process.alive:
            c.process.kill()
        disk.unmount()


def test_a_member_with_a_full_disk_is_no_successor(third_is_full):
    a, b, c = third_is_full
    logs = Logs([b.process, c.process])
    assert a.process.terminate() == 0
    b.wait_until_current()
    c.wait_until_current()
    assert logs.successor() == b.number
    b.run("set", "/after", "the stop")
    assert "Node 3 refuses writes" in refused(b.attempt("members", "lead", c.number))


@pytest.mark.long
def test_a_removed_leader_avoids_a_member_with_a_full_disk(third_is_full):
    a, b, c = third_is_full
    # The leader reviews its successors once a second.
    eventually(lambda: "no-space" in a.cluster()["members"][2]["alarms"], "the leader knows")
    time.sleep(2)
    b.run("members", "remove", a.number)
    b.wait_until_current()
    assert f"server {b.number} takes over the leadership" in b.process.output()


def test_a_move_away_from_a_preferred_leader_has_a_note(three):
    a, b, *_ = three
    b.configure({"cluster.preferredLeader": "true"})
    b.process.terminate()
    b.start()
    wait_until_all_follow(a)
    # Members report their settings once a second. The leader's move to itself changes nothing.
    eventually(lambda: a.attempt("members", "lead", a.number).stderr, "it knows the preference")
    moved = a.attempt("members", "lead", b.number)
    assert succeeded(moved) == f"Node {b.number} leads."
    assert not moved.stderr

    wait_until_all_follow(b)
    moved = a.attempt("members", "lead", a.number)
    assert succeeded(moved) == f"Node {a.number} leads."
    assert "will be taken back" in moved.stderr
    assert f"node {b.number} has cluster.preferredLeader=true" in moved.stderr


def test_the_leader_of_a_local_ensemble(tmp_path):
    port = ports_in_a_row(3)
    command = [aviary.binary(), "local", "--http-port", port]
    command += ["--quorum-port", ports_in_a_row(3), "--election-port", ports_in_a_row(3)]
    local = Process("local", command, tmp_path / "log", env=aviary.environment(), cwd=tmp_path)
    local.start()
    try:
        eventually(lambda: "Ctrl-C stops" in local.output(), "the ensemble is up")
        with Client(port) as client:
            eventually(
                lambda: client.get("/v1/cluster").json["failureTolerance"] == 1, "all follow"
            )
            leader = client.get("/v1/cluster").expect(200).json["leader"]
        others = sorted({1, 2, 3} - {leader})
        logs = Logs([local])
        os.kill(int(re.search(rf"node {leader} .* pid (\d+)", local.output())[1]), signal.SIGTERM)
        eventually(lambda: "Start it again" in local.output(), "the leader has exited")
        for number in others:
            with Client(port + number - 1) as client:
                client.put(znode(f"/at{number}")).expect(201)
        lines = logs.new()[0].splitlines()
        own = ["\n".join(line for line in lines if line.startswith(f"[{n}]")) for n in others]
        assert successor_in(own) in others
    finally:
        local.kill()
        print(local.tail())


@pytest.mark.long
def test_the_leader_under_systemd(machines):
    a, b, c, _ = machines
    run(a, INIT)
    join(b, "b", a)
    join(c, "c", a)
    wait_for_status(a, "1 node may fail")
    assert json.loads(run(a, "aviary status --json || true"))["leader"] == 1
    new_lines = "journalctl --sync; journalctl -q -u aviary -o cat --cursor-file /tmp/cursor"
    for machine in (b, c):
        run(machine, new_lines)
    run(a, "systemctl restart aviary")
    wait_for_status(a, "1 node may fail")
    assert successor_in([run(machine, new_lines) for machine in (b, c)]) in (2, 3)
