"""Rollbacks, imports and edits that other clients overtake while a person reads."""

import json
import os
import pty
import subprocess
from contextlib import contextmanager

import pytest
from harness import aviary
from harness.client import document, tree, znode
from harness.waiting import eventually


class Person:
    """Sits at a command's terminal."""

    def __init__(self, process, keyboard, screen):
        self.process, self.keyboard, self.screen = process, keyboard, screen
        self.questions, self.seen = 0, 0

    def read(self):
        """The text up to the next question."""
        self.questions += 1
        eventually(lambda: self.screen.read_text().count("[y/N]") == self.questions, "it asks")
        text = self.screen.read_text()
        new, self.seen = text[self.seen :], len(text)
        return new

    def agree(self):
        os.write(self.keyboard, b"y\n")


@contextmanager
def person(cli, *arguments, status=0):
    keyboard, terminal = pty.openpty()
    screen = cli.folder / "screen"
    command = [aviary.binary(), *arguments]
    with screen.open("w") as output:
        process = subprocess.Popen(
            command, stdin=terminal, stdout=output, stderr=output, env=cli.variables, cwd=cli.folder
        )
    try:
        yield Person(process, keyboard, screen)
        assert process.wait(30) == status, screen.read_text()
    finally:
        process.kill()
        process.wait()
        os.close(keyboard)
        os.close(terminal)


def add_job(http, top):
    http.post(znode(f"{top}/jobs", name="job-", sequential=True), "work").expect(201)


@pytest.fixture
def good(http, top):
    """The moment before a wrong edit, since which a counter and a queue have gone on."""
    moment = http.put(document(top), {"color": "blue", "count": "0", "jobs": ""}).expect(200).zxid
    http.put(znode(f"{top}/color"), "red").expect(200)
    for number in range(1, 13):
        http.put(znode(f"{top}/count", version=number - 1), f"{number}").expect(200)
    add_job(http, top)
    return moment


def in_use(output):
    return [line.split()[0] for line in output.splitlines() if "  by a program" in line]


def state(http, top):
    found = http.get(document(top)).expect(200).json
    return found["color"], found["count"], len(found["jobs"])


def test_a_rollback_offers_to_leave_out_what_has_changed(cli, http, top, good):
    with person(cli, "rollback", top, "--to", good) as asked:
        assert in_use(asked.read()) == [f"{top}/count", f"{top}/jobs"]
        http.put(znode(f"{top}/count"), "13").expect(200)
        add_job(http, top)
        asked.agree()
        assert f"changed {top}/count, {top}/jobs meanwhile" in asked.read()
        http.put(znode(f"{top}/count"), "14").expect(200)
        add_job(http, top)
        asked.agree()
    assert state(http, top) == ("blue", "14", 3)


def test_a_rollback_does_not_leave_out_all_of_its_work(cli, http, top, good):
    spared = ["--except", f"{top}/count", "--except", f"{top}/jobs"]
    with person(cli, "rollback", top, "--to", good, *spared) as asked:
        asked.read()
        http.put(znode(f"{top}/color"), "green").expect(200)
        asked.agree()
        assert "This is new" in asked.read()
        asked.agree()
    assert state(http, top) == ("blue", "12", 1)


def test_a_rollback_of_a_busy_queue_gives_up(cli, http, top, good):
    with person(cli, "rollback", f"{top}/jobs", "--to", good, status=65) as asked:
        for _ in range(2):
            asked.read()
            add_job(http, top)
            asked.agree()
    assert "Stop them" in cli.text("screen")
    assert state(http, top) == ("red", "12", 3)


def test_a_rollback_with_yes_takes_exceptions(cli, http, top, good):
    cli.run("rollback", top, "--to", good, "-y", "--except", f"{top}/job", status=64)
    words = ["rollback", top, "--to", good, "-y", "--json", "--except", f"{top}/jobs"]
    assert in_use(cli.run(*words, status=65).stderr) == [f"{top}/count"]
    ended = cli.run(*words, "--except", f"{top}/count")
    assert json.loads(ended.stdout)["except"] == [f"{top}/count", f"{top}/jobs"]
    assert state(http, top) == ("blue", "12", 1)
    mistyped = cli.run("rollback", top, "--to", good, "--dry-run", "--except", f"{top}/job")
    assert f"spares nothing at {top}/job:" in mistyped.stderr and "keep" not in mistyped.stdout
    for stray in top, "jobs":
        refused = cli.run("rollback", top, "--to", good, "--except", stray, status=64)
        assert "full path below" in refused.stderr


def test_a_tag_approves_one_difference_and_a_star_any_in_steps(http, top, good):
    request = {"path": top, "to": good}
    tag = http.post("/v1/rollbacks", request | {"dryRun": True}).expect(200).etag
    for bad in top, ["/elsewhere"], [top], [1], [f"{top}/{'a' * 70_000}"] * 2:
        http.post("/v1/rollbacks", request | {"except": bad}, If_Match=tag).expect(400)
    http.post("/v1/rollbacks", request | {"except": [f"{top}/jobs"]}, If_Match=tag).expect(412)
    http.post("/v1/rollbacks", request, If_Match="*").problem(400, "bad-request")
    http.post("/v1/rollbacks", request | {"atomic": False}).problem(428, "precondition-required")
    http.post("/v1/rollbacks", request | {"atomic": False}, If_Match="*").expect(200)
    assert state(http, top) == ("blue", "0", 0)


def test_the_preview_of_an_import_warns_of_what_is_in_use(cli, http, top, good):
    (cli.folder / "old").write_bytes(http.get(tree(top, at=good)).expect(200).body)
    assert "warning" not in cli.run("import", top, "old", "--on-conflict", "skip").stderr
    ended = cli.run("import", top, "old", "--on-conflict", "replace", "--prune", "--dry-run")
    assert in_use(ended.stderr) == [f"{top}/count", f"{top}/jobs"]


def test_an_import_that_brings_jobs_back_is_refused(cli, http, top, good):
    (cli.folder / "old").write_bytes(http.get(tree(top)).expect(200).body)
    http.delete(znode(f"{top}/jobs/job-0000000000")).expect(204)
    assert in_use(cli.run("import", top, "old", status=65).stderr) == [f"{top}/jobs"]


@pytest.mark.parametrize("prune", [[], ["--prune"]])
def test_apply_asks_again_only_for_another_difference(cli, http, top, prune):
    http.put(document(top), {"a": 1, "b": 1}).expect(200)
    (cli.folder / "a.yaml").write_text("{a: 2, b: 2}")
    with person(cli, "apply", top, "a.yaml", *prune) as asked:
        asked.read()
        http.put(znode(f"{top}/b"), "7").expect(200)
        asked.agree()
        news = asked.read()
        assert f"{top}/b: 7 -> 2" in news and f"{top}/a" not in news
        http.put(znode(f"{top}/a"), "1").expect(200)
        session = http.post("/v1/sessions", {}).json["token"]
        http.put(znode(f"{top}/e", mode="ephemeral"), Aviary_Session=session).expect(201)
        asked.agree()
    assert http.get(document(top)).json == {"a": 2, "b": 2, "e": ""}


def test_apply_gives_up_on_a_key_that_keeps_changing(cli, http, top):
    (cli.folder / "a.yaml").write_text("count: 0")
    with person(cli, "apply", top, "a.yaml", status=65) as asked:
        for number in "12":
            asked.read()
            http.put(znode(f"{top}/count", parents=True), number).expect(200, 201)
            asked.agree()
    assert f"{top}/count. Remove such keys" in cli.text("screen")


@pytest.mark.parametrize("options", [[], ["--prune"], ["--values", "exact"]])
@pytest.mark.parametrize("is_held_later", [True, False])
def test_a_file_that_was_saved_under_a_lock_can_be_applied(cli, http, top, options, is_held_later):
    http.put(document(top), {"a": "x"}).expect(200)
    session = http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
    http.post(f"/v1/locks{top}/job", {"value": "me"}, Aviary_Session=session["token"]).expect(201)
    text = cli.run("get", top, "--recursive").stdout
    assert json.loads(text) == {"a": "x", "job": {}}
    (cli.folder / "a.json").write_text(text.replace('"x"', '"y"'))
    if not is_held_later:
        http.delete(f"/v1/sessions/{session['id']}", Aviary_Session=session["token"]).expect(204)
    assert cli.run("apply", top, "a.json", "-y", *options).stderr == ""
    cli.run("diff", top, "a.json", *options)
    assert http.get(document(top)).json == {"a": "y", "job": {}}
    assert bool(http.get(f"/v1/locks{top}/job").json["holders"]) == is_held_later


def test_a_change_that_is_too_large_names_the_way_that_works(cli, root, node, top):
    cli.use([node], "root")
    name = "n" * 2_000
    lines = [{"path": "/"}] + [{"path": f"/{name}{number}"} for number in range(1_100)]
    (cli.folder / "large").write_text("\n".join(map(json.dumps, lines)))
    empty = root.put(znode(top)).expect(201).zxid
    for command in (
        ["import", top, "large"],
        ["rollback", top, "--to", empty, "-y"],
        ["import", top, "large"],
        ["rm", "-r", top],
    ):
        refusal = cli.run(*command, status=70).stderr
        assert "--in-steps" in refusal and "jute.maxbuffer" not in refusal
        cli.run(*command, "--in-steps")
    root.get(znode(top)).expect(404)


def test_a_session_with_too_many_ephemerals_is_told_so(root, top):
    session = root.post("/v1/sessions", {"timeout": "40s"}).json["token"]
    root.put(znode(top)).expect(201)
    for number in range(100):
        operation = {"op": "create", "path": f"{top}/{'n' * 30_000}{number}", "mode": "ephemeral"}
        answer = root.post("/v1/transactions", {"operations": [operation]}, Aviary_Session=session)
        if answer.status != 200:
            break
    detail = answer.problem(413, "transaction-too-large")["detail"]
    assert f"has {number} ephemerals" in detail and "several sessions" in detail
