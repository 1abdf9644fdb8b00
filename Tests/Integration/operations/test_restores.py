"""Restores, and members that return after a restore or their removal."""

import os
import re
import shutil

from harness import aviary
from harness.managed import is_open, refused
from harness.waiting import eventually


def restart(node, expecting):
    node.process.kill()
    node.process.log.write_text("")
    node.process.start()
    node.wait_for_log(expecting)
    assert "serving HTTPS" not in node.process.output()
    assert expecting in refused(node.attempt("status"))


def test_replaced_members_stay_out_and_name_their_newer_writes(three, tmp_path):
    a, b, c, _ = three
    a.run("snapshot", tmp_path / "backup")
    os.utime(tmp_path / "backup", (1e9, 1e9))
    a.process.kill()
    b.run("set", "/late", "x")
    for old in (b, c):
        old.process.kill()
    preview = a.run("restore", tmp_path / "backup", "-y")
    assert "2001-" not in preview and re.search(r"Written: +20\d\d-", preview)
    assert "second ensemble" in preview

    # One meets its successor while it runs, and the other at its start.
    b.process.start()
    eventually(lambda: is_open(b.port), "the old member runs")
    a.start()
    b.wait_for_log("so this node serves no clients")
    restart(c, "a restored ensemble has replaced")
    eventually(lambda: list(a.folder.glob("backups/ensemble-*")), "old backups are set aside")
    eventually(lambda: a.process.output().count("backed up the") == 2, "a backup follows at once")
    a.process.kill()
    for old in (b, c):
        restart(old, "a restored ensemble has replaced")
    assert "own data" in c.run("restore", "--dry-run")

    b.process.terminate()
    joined = b.attempt("join", a.start().invitation(), *b.place, "--yes")
    assert joined.returncode == 0 and "has newer writes" in joined.stderr, joined.stderr
    b.start().wait_for_voters(1, 2)


def test_a_removed_member_answers_votes_until_all_know(three):
    a, b, c, d = three
    d.join(a).wait_for_voters(1, 2, 3, 4)
    b.process.kill()
    d.run("members", "lead", 4)
    for staying in (a, c):
        staying.wait_until_current()
    d.run("members", "remove", 4)
    d.wait_for_log("was removed from the ensemble")
    for node in (a, c):
        node.process.kill()
    restart(d, "was removed from the ensemble")
    b.process.start()
    members = b.data / "aviary.members"
    eventually(lambda: "server.4" not in members.read_text().splitlines()[0], "it is told")
    assert is_open(d.election) and not is_open(d.port)
    for node in (a, c):
        node.start()
    eventually(lambda: not is_open(d.election), "nothing is left to tell")
    for node in three:
        node.process.kill()
    assert "has no CA" in refused(d.attempt("restore", "-y"))
    d.run("restore", "-y", "--ca", a.data / "ca")
    assert d.start().run("get", "/kept") == "one"


def test_a_repeated_join_or_restore_changes_nothing(founded):
    a, b, *_ = founded
    a.process.terminate()
    a.run("restore", "--new-ca", "-y")
    authority = (a.folder / "ca.pem").read_text()
    assert "Nothing was changed" in a.run("restore", "--new-ca", "-y")
    b.join(a.start()).wait_for_voters(1, 2)
    assert "Nothing was changed" in a.run("restore", "--new-ca", "-y")
    assert "Nothing was changed" in b.run("join", a.invitation(), *b.place)
    assert (a.folder / "ca.pem").read_text() == authority and b.run("get", "/kept") == "one"
    b.process.kill()
    assert "stop it first" in refused(a.attempt("restore", "--new-ca", "-y"))


def test_an_interrupted_restore_resumes_with_its_ca(founded):
    a = founded[0]
    a.process.terminate()
    # A broken link in the place of this folder stops the command after its decision.
    (a.data / "set-aside").symlink_to("missing")
    refused(a.attempt("restore", "--new-ca", "-y"))
    authority = (a.folder / "ca.pem").read_text()
    restart(a, "`aviary restore` has not finished")
    a.process.terminate()
    (a.data / "set-aside").unlink()
    assert "Finished an interrupted" in a.run("restore", "--new-ca", "-y")
    assert (a.folder / "ca.pem").read_text() == authority
    assert "/kept" in a.start().run("history", "/kept")


def test_a_drill_leaves_the_ensemble_alone(founded, tmp_path):
    a, drill, *_ = founded
    backups = a.folder / "backups"
    a.wait_for_log("backed up the state")
    before = sorted(backups.rglob("*"))
    same_ca = ("--ca", shutil.copytree(a.data / "ca", tmp_path / "ca"))
    assert "answers at" in refused(drill.attempt("restore", backups, *same_ca, *drill.place, "-y"))
    assert "This is a drill" in drill.run("restore", backups, "--new-ca", *drill.place)
    drill.start().wait_for_log("backed up the state")
    assert sorted(backups.rglob("*")) == before and a.run("get", "/kept") == "one"


def test_the_backup_of_an_empty_successor_is_not_restored(make_ensemble, tmp_path):
    folder = tmp_path / "backups"
    folder.mkdir()
    for _ in range(2):
        settings = {"backup.directory": folder, "backup.interval": "1s"}
        (node,) = make_ensemble(["aviary"], settings, start=False)
        node.data.mkdir(exist_ok=True)
        (node.data / "initialize").touch()
        node.start().wait_ready()
        # A manifest is there before its snapshot, so only the log tells that a backup is complete.
        eventually(
            lambda n=node: (
                "backed up the state" in n.process.output()
                and (folder / "ensemble").read_text() == n.cluster()["name"]
            ),
            "it has made a backup",
        )
        node.stop()
    (earlier,) = folder.glob("ensemble-*")
    refused = aviary.run("data", "restore", folder, "--output", tmp_path / "restored")
    assert refused.returncode == 1 and earlier.name in refused.stderr
    done = aviary.run("data", "restore", earlier, "--output", tmp_path / "restored")
    assert done.returncode == 0 and "using the newest backup" in done.stderr
