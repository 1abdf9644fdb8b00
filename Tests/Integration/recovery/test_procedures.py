"""The procedures of docs/operations/recovery.md.

features/test_history_procedures.py has "A wrong change".
`AVIARY_RESCUE_ZNODES=2000000` sets the size of the tree into which a held node is rescued.
"""

import json
import os
import re
import shutil

import pytest
from harness.application import CONFIG, LEADER, SETTINGS, Harm
from harness.client import tree
from harness.faults import disk
from harness.managed import commands_in, refused
from harness.procedures import (
    ORDER_PATHS,
    ORDERS,
    entries,
    hold,
    losing_writes,
    read,
    wait_for_status,
)
from harness.recommended import start
from harness.waiting import eventually

pytestmark = pytest.mark.long

RESCUE_ZNODES = int(os.environ.get("AVIARY_RESCUE_ZNODES", 5_000))


def fill_tree(ensemble, count):
    """Imports folders of 1,000 znodes below /data."""
    with ensemble.client() as http:
        for first in range(0, count, 1_000):
            names = ["", *range(first, min(count, first + 1_000))]
            lines = "".join(json.dumps({"path": f"/{name}", "text": "x"}) + "\n" for name in names)
            http.put(tree(f"/data/{first}", parents=True), lines).expect(200)


def place_of_lost_writes(node):
    node.wait_until_current()
    notice = node.wait_for_notice("has set aside committed writes")
    return commands_in(notice["action"])[-1].split()[-1]


def test_a_node_is_down_damaged_or_without_its_data(busy):
    node = busy.leader()
    node.process.kill()
    wait_for_status(busy, f"Node {node.number} is not running", status=1)
    start(node)
    busy.app.check()

    node.run("set", "/note", "this will rot")
    busy.app.check()
    assert node.process.terminate() == 0
    (log,) = [log for log in node.data.glob("version-2/log.*") if b"will rot" in log.read_bytes()]
    damaged = disk.flip(log, log.read_bytes().index(b"will rot"), 0)
    start(node)
    assert disk.kept_aside(node, log, damaged)
    busy.app.check()

    node.process.kill()
    shutil.rmtree(node.data / "version-2")
    start(node)
    assert node.run("get", "/note") == "this will rot"


def test_there_is_no_leader(busy):
    _, *stopped = busy.members
    for node in stopped:
        node.process.kill()
    wait_for_status(busy, "no leader", status=69)
    assert busy.run("get", f"{CONFIG}/color", "--local") == "blue"
    start(*stopped)


def test_the_holder_of_a_lock_is_found(shared):
    (entry,) = entries(shared, LEADER)
    ended = shared.attempt("lock", LEADER, "--no-wait", "--", "true")
    assert ended.returncode == 75 and entry in ended.stderr, ended.stderr


def test_a_quota_refuses_writes_until_it_is_raised(shared):
    shared.run("quota", CONFIG, "--max-znodes", 5)
    assert "(quota)" in refused(shared.attempt("set", f"{CONFIG}/shape", "round"))
    shared.app.check()
    shared.run("quota", CONFIG, "--max-znodes", 100)
    shared.run("set", f"{CONFIG}/shape", "round")


def test_a_held_node_is_rescued_and_approved(busy, agree):
    fill_tree(busy, RESCUE_ZNODES)
    node = hold(busy)
    busy.run("set", "/orders/7", "refunded")
    assert "would-lose" in busy.converse("recovery", on=node, timeout=600).succeeded().text

    assert "/orders/7 (conflict)" in agree(busy, "recovery", "rescue", on=node, timeout=600).text
    assert read(busy, "/orders") == ORDERS | {"7": "refunded"}
    busy.app.check()

    agree(busy, "recovery", "approve", "--reason", "rescued", on=node, timeout=600)
    shutil.rmtree(place_of_lost_writes(node))
    assert node.run("get", ORDER_PATHS[-1]) == "paid"


def test_lost_writes_are_imported(busy):
    node = hold(busy)
    node.run("recovery", "approve", "--reason", "too early", "--yes")
    place = place_of_lost_writes(node)
    assert "/orders/1" in node.run("import", "/", place, "--on-conflict", "skip", "--dry-run")
    busy.converse("import", "/", place, "--on-conflict", "skip", on=node, answers="y").succeeded()
    assert read(busy, "/orders") == ORDERS


def test_most_nodes_are_held(busy, tmp_path):
    *held, survivor = busy.members
    with losing_writes(busy, afterwards=[Harm.REPEATED_JOB]):
        busy.diverge_majority(survivor, ["/late"], ORDER_PATHS)
        eventually(lambda: "do not approve" in held[0].attempt("recovery").stderr, "it warns")
        for node in (survivor, *held):
            node.process.terminate()
        start(*held)

    busy.run("data", "restore", survivor.data, "--output", tmp_path / "saved")
    (snapshot,) = tmp_path.glob("saved/version-2/snapshot.*")
    busy.converse("import", "/", snapshot, "--on-conflict", "skip", answers="y").succeeded()
    (survivor.data / "version-2").rename(tmp_path / "moved")
    start(survivor)
    assert survivor.run("get", "/late") == "paid"
    assert read(busy, "/orders") == ORDERS


def test_a_restore_from_the_newest_disk_loses_only_the_sessions(busy, agree):
    def zxid_of(node):
        return re.search(r"\b[0-9a-f]{16}\b", node.run("restore", "--dry-run"))[0]

    busy.app.expect(Harm.LOST_LOCK)
    for node in busy.members:
        node.process.send_kill()
    for node in busy.members:
        node.process.kill()
    *others, newest = sorted(busy.members, key=zxid_of)
    agree(busy, "restore", on=newest)
    newest.start()
    busy.app.check()
    assert busy.app.suffered() == {Harm.LOST_LOCK}

    busy.app.expect()
    for node in others:
        node.join(newest)
    newest.wait_for_voters(*sorted(node.number for node in busy.members))
    assert read(busy) == SETTINGS


def test_a_restore_from_a_backup(busy, agree, tmp_path):
    first, *others = busy.members
    busy.run("snapshot", tmp_path / "backup")
    busy.run("set", "/late", "paid")
    busy.app.check()
    new = busy.new_node()
    with losing_writes(busy):
        for node in busy.members:
            node.process.kill()
        agree(busy, "restore", tmp_path / "backup", "--ca", first.data / "ca", *new.place, on=new)
        busy.members = [new.start()]
    new.get("/v1/znodes/late").expect(404)

    for node in others:
        assert "newer writes" in agree(busy, "join", new.invitation(), *node.place, on=node).text
        busy.members.append(node.start())
    new.wait_for_voters(*sorted(node.number for node in busy.members))
    assert read(busy) == SETTINGS
