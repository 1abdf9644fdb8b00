"""The timeline outlasts the nodes, and the status is true at the worst moment."""

import json
import os
import time

import pytest
from harness import aviary, earlier
from harness.client import document, znode
from harness.clock import Clock
from harness.managed import succeeded
from harness.recommended import start
from harness.single import node as node
from harness.waiting import eventually

DAY = 86_400_000


def timeline(member):
    return member.get("/v1/cluster/timeline?since=1d").expect(200).json


def kinds(answer):
    return [change["kind"] for change in answer["changes"]]


def is_saved(member, text):
    return text in (member.data / "aviary-timeline").read_text()


def test_all_members_mark_the_same_changes_and_keep_them_when_all_die(recommended, tmp_path):
    run, members = recommended.run, recommended.members
    (tmp_path / "app.json").write_text(json.dumps({f"k{n}": n for n in range(10)}))
    run("set", "/plain", "x")
    run("set", "/plain", "y", "-m", "a secret reason")
    applied = json.loads(run("apply", "/app", tmp_path / "app.json", "-y", "--json"))["zxid"]
    run("cp", "/app", "/copy")
    run("mv", "/copy", "/moved")
    (tmp_path / "export").write_text(run("export", "/app") + "\n")
    run("import", "/imported", tmp_path / "export")
    run("undo", json.loads(run("rm", "-r", "/app", "--json"))["zxid"], "-y")
    run("set", "/app/k1", "7")
    last = json.loads(run("rollback", "/app", "--to", applied, "-y", "--json"))["zxid"]
    wanted = ["edit", "message", "apply", "copy", "move", "import"]
    wanted += ["deletion", "undo", "edit", "rollback"]
    for member in members:
        eventually(lambda m=member: is_saved(m, last), "the marks are saved")
        assert [kind for kind in kinds(timeline(member)) if kind != "members"] == wanted
        assert not any(is_saved(member, word) for word in ("secret", "alice", "/app"))
    assert "Latest changes: rollback at" in recommended.attempt("status").stdout

    # A program's write makes no mark.
    run("create", "/last-", "sign of life", "--sequential")
    for member in members:
        member.process.kill()
    died = time.time() * 1000
    members[0].process.start()

    answer = eventually(lambda: members[0].get("/v1/cluster", recommended.token), "it answers")
    told = answer.expect(200).json
    assert (told["condition"], told["unchecked"], told["members"]) == ("down", True, [])
    assert "prod" not in answer.text
    assert members[0].get("/v1/cluster", "avy_" + "0" * 64).expect(200).json == told
    members[0].get("/v1/cluster/timeline", recommended.token).expect(503)
    status = recommended.attempt("status")
    assert status.returncode == 69 and "has no leader" in status.stdout, status.stderr
    start(*members[1:])
    back = time.time() * 1000

    def tells(member):
        (outage,) = [each for each in timeline(member)["outages"] if each.get("blackout")]
        assert outage["from"] == pytest.approx(died, abs=2000)
        assert outage["to"] == pytest.approx(back, abs=3000)
        return [kind for kind in kinds(timeline(member)) if kind != "members"] == wanted

    for member in members:
        eventually(lambda m=member: tells(m), "it tells of the time when all were down")


def test_a_damaged_or_unwritable_file_costs_only_the_timeline(node):
    file = node.data / "aviary-timeline"
    node.serve().http.put(document("/app"), {"a": 1}).expect(200)
    node.stop()
    whole = file.read_bytes()
    assert b'"apply"' in whole
    for damaged in (whole[: len(whole) // 2], b"\0" * 100):
        file.write_bytes(damaged)
        node.serve().http.get(znode("/app/a")).expect(200)
        assert kinds(node.http.get("/v1/cluster/timeline").json) == []
        node.stop()
    file.with_suffix(".tmp").mkdir()
    node.serve().http.put(document("/app"), {"a": 2}, Aviary_Purpose="deploy").expect(200)
    eventually(lambda: "timeline cannot be saved" in node.process.output(), "it warns")
    eventually(lambda: kinds(node.http.get("/v1/cluster/timeline").json) == ["apply"], "it goes on")


def test_a_start_before_the_clock_is_set_loses_nothing(node, faults, tmp_path):
    clock = Clock(tmp_path / "clock", faults)
    clock.set_ahead(DAY)
    node.process._env.update(clock.variables)
    node.serve().http.put(znode("/key"), "x").expect(201)

    def story():
        return [each["text"] for each in node.http.get("/v1/cluster/timeline").json["incidents"]]

    eventually(lambda: story() == ["Node 1 leads."], "it has a story")
    node.stop()
    clock.set_ahead(0)
    node.start().wait_ready()
    eventually(lambda: "Node 1 leads." in story(), "it records by the wrong clock")
    clock.set_ahead(DAY)
    eventually(lambda: story()[:2] == ["Node 1 leads.", "Node 1 is back."], "it has the old story")


def test_the_status_counts_only_the_clients_znodes(node):
    node.serve()
    for number in range(5):
        succeeded(node.command("set", "/app/key", str(number)))
    assert node.http.get("/v1/cluster").json["znodes"] == 2


def test_a_single_node_without_its_log_is_told_to_restore(node):
    node.serve().http.put(znode("/key"), "x").expect(201)
    node.kill()
    for log in (node.data / "version-2").glob("log.*"):
        log.unlink()
    node.start()
    advice = eventually(lambda: node.http.get("/v1/cluster").json["advice"], "it has advice")
    assert "aviary data restore" in str(advice)
    assert not any(word in str(advice) for word in ("firewall", "other nodes", "Look again"))


def test_a_deletion_has_its_time(node):
    created = node.serve().http.put(znode("/key"), "x").expect(201)
    node.http.delete(znode("/key")).expect(204)
    (event,) = node.http.get(f"/v1/events?path=/key&since={created.zxid}").json["events"]
    assert event["time"] == node.http.get("/v1/history?path=/key").json["transactions"][0]["time"]


@pytest.mark.long
def test_an_idle_node_writes_the_file_once_a_minute(node):
    file = node.serve().data / "aviary-timeline"
    writes = []

    def has_three_writes():
        if (written := file.stat().st_mtime) not in writes:
            writes.append(written)
        return len([each for each in writes if each > writes[0] + 20]) == 2

    eventually(has_three_writes, "two minutes have passed", timeout=150, pause=0.5)
    assert writes[-1] - writes[-2] >= 59


@pytest.mark.old_binary
def test_a_member_of_the_last_release_keeps_the_file_and_the_marks(recommended):
    old = recommended.members[1]
    recommended.run("set", "/app/key", "x")
    recommended.run("mv", "/app", "/before")
    old.wait_until_current()
    old.process.terminate()
    earlier.runs(old, os.environ["AVIARY_OLD_BINARY"])
    old.start()
    current, endpoint = (
        ("--context", "prod", "--endpoints", f"https://127.0.0.1:{member.port}")
        for member in recommended.members[:2]
    )
    recommended.run("cp", "/before", "/after", *current)
    assert recommended.run("get", "/after/key", *endpoint) == "x"
    assert "not shown" not in recommended.attempt("status", *endpoint).stderr
    eventually(lambda: {"move", "copy"} <= set(kinds(timeline(old))), "it has all marks")
    old.process.terminate()
    earlier.runs(old, aviary.binary())
    old.start()
    eventually(lambda: {"move", "copy"} <= set(kinds(timeline(old))), "it has all marks again")
