"""The notice about writes that were set aside, and the import of their folder."""

import shlex
import shutil

import pytest
from harness.managed import backups, commands_in, refused
from harness.recommended import RecommendedEnsemble, start
from harness.waiting import eventually


def follow_notice(node, lost_path):
    notice = node.wait_for_notice("has set aside committed writes")
    bring_back, end_notice = map(shlex.split, commands_in(notice["action"]))
    node.wait_until_current()
    node.get(f"/v1/znodes{lost_path}").expect(404)
    node.run(*bring_back[1:])
    assert node.run("get", lost_path) == "paid"
    assert not list(node.data.rglob("*.import-*"))

    place = end_notice[-1]
    node.run("set", lost_path, "changed")
    node.run("import", lost_path, place, "--on-conflict", "replace")
    assert node.run("get", lost_path) == "paid"
    shutil.rmtree(place)
    eventually(lambda: notice not in node.cluster()["notices"], "the notice ends")


@pytest.mark.parametrize("has_log_disk", [False, True])
def test_a_restore_and_a_join_over_newer_writes(nodes, tmp_path, has_log_disk):
    def options(node):
        log_disk = ("--data-log-dir", node.folder / "log") if has_log_disk else ()
        # A debug build is slow to read the unused end of a large log.
        return ("--pre-alloc-size", 1024, *log_disk)

    a, b, *_ = nodes
    a.run("init", *a.place, *options(a))
    b.join(a.start(), *options(b)).wait_for_voters(1, 2)
    a.run("snapshot", tmp_path / "backup")
    b.run("set", "/late", "paid")
    for node in (b, a):
        node.process.kill()
    a.run("restore", tmp_path / "backup", "--yes")
    follow_notice(a.start(), "/late")
    a.run("rm", "/late")
    invitation = a.invitation()
    assert "add --yes" in refused(b.attempt("join", invitation, *b.place))
    assert not (b.data / "set-aside").exists()
    b.run("join", invitation, *b.place, "--yes")
    b.start().wait_for_voters(1, 2)
    follow_notice(b, "/late")


def test_a_small_divergence_with_a_log_disk(nodes, tmp_path):
    survivor = nodes[2]

    def prepare(node):
        if node is survivor:
            node.configure({"dataLogDir": node.folder / "log", "recovery.maxLostTransactions": 100})

    ensemble = RecommendedEnsemble(nodes[:3], tmp_path / "alice").found(prepare)
    ensemble.diverge(survivor, ["/first", "/second", "/late"])
    follow_notice(survivor, "/late")


def test_the_runbook_keeps_both_sides_when_most_nodes_are_held(recommended, tmp_path):
    *held, survivor = recommended.members
    orders = [f"/orders/{number}" for number in range(120)]
    recommended.diverge_majority(survivor, ["/late"], orders)
    eventually(lambda: "do not approve" in held[0].attempt("recovery").stderr, "it warns")

    for node in (survivor, *held):
        node.process.terminate()
    start(*held)
    recommended.run("data", "restore", survivor.data, "--output", tmp_path / "saved")
    (snapshot,) = tmp_path.glob("saved/version-2/snapshot.*")
    recommended.run("import", "/", snapshot, "--on-conflict", "skip")
    (survivor.data / "version-2").rename(tmp_path / "moved")
    start(survivor)
    assert survivor.run("get", "/late") == "paid"
    assert survivor.run("get", orders[-1]) == "paid"


def test_a_backup_that_is_ahead_is_kept_although_writes_reuse_its_zxid_at_once(nodes):
    node = nodes[0]
    node.run("init", *node.place)
    node.configure({"backup.interval": "1s", "preAllocSize": 1024})
    node.start().process.terminate()
    shutil.copytree(node.data, node.folder / "copy")

    def start_and_write(paths):
        with node.start().client() as client:
            answers = [client.put(f"/v1/znodes{path}", "paid").expect(201) for path in paths]
        return int(answers[-1].json["zxid"], 16)

    written = start_and_write([f"/lost-{number}" for number in range(12)])
    eventually(lambda: backups(node)[-1] >= written, "the writes are in a backup")
    node.process.kill()
    lost = backups(node)[-1]
    shutil.rmtree(node.data)
    (node.folder / "copy").rename(node.data)
    # The first backup is due only after the writes.
    node.configure({"backup.interval": "1h"})
    later = start_and_write([f"/later-{number}" for number in range(30)])
    assert later > lost and later >> 32 == lost >> 32

    notice = node.wait_for_notice("has a backup with writes that the ensemble has lost")
    node.run(*shlex.split(commands_in(notice["action"])[0])[1:])
    assert node.run("get", "/lost-11") == "paid"


def test_a_restore_names_a_backup_that_is_ahead(nodes, tmp_path):
    node = nodes[0]
    ahead = tmp_path / "backups/ahead/snapshot.100000100"
    ahead.parent.mkdir(parents=True)
    node.run("init", *node.place)
    node.configure({"backup.directory": tmp_path / "backups"})
    node.start().run("snapshot", ahead)
    node.process.terminate()
    assert f"WARNING: the backup {ahead} has writes" in node.attempt("restore").stdout
