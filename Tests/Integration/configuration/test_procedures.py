"""The procedures of docs/guides/configuration.md."""

import json

import pytest
from harness.application import CONFIG, LEADER, SETTINGS
from harness.client import document
from harness.procedures import entries, read

pytestmark = pytest.mark.long


def saved(file, text):
    file.write_text(text)
    return file


def test_documents_are_written_beside_the_application(shared):
    token = shared.run("access", "add", "deployer", "owner:/app")
    target = document(CONFIG, values="exact")
    with shared.members[1].client(token) as http:
        tag = http.get(f"{target}&consistency=linearizable").expect(200).etag
        shared.app.check()
        http.put(target, {"beta": False, "db": {"pool": 20}}, If_Match=tag).expect(200)
        patch = {"config": {"db": {"pool": 30}, "beta": None}}
        http.patch(document("/app", values="exact"), patch).expect(200)
        assert http.get(target).expect(200).json == {"db": {"pool": 30}}


def test_a_file_from_git_is_compared_and_applied(shared, agree, tmp_path):
    text = shared.run("get", CONFIG, "--recursive", "--format", "yaml")
    file = saved(tmp_path / "app.yaml", text.replace("host: a", "host: b") + "\nversion: 1.10\n")
    difference = shared.attempt("diff", CONFIG, file)
    assert difference.returncode == 1 and "a -> b" in difference.stdout
    agree(shared, "apply", CONFIG, file)
    assert read(shared) == SETTINGS | {"db": {"host": "b", "pool": "20"}, "version": "1.10"}
    shared.run("diff", CONFIG, file)


def test_one_key_is_applied_to_the_busy_subtree(shared, agree, tmp_path):
    agree(shared, "apply", "/app", saved(tmp_path / "key.yaml", "config:\n  color: green\n"))
    assert read(shared) == SETTINGS | {"color": "green"}


@pytest.mark.parametrize(("answer", "color"), [("y", "green"), ("n", "red")])
def test_apply_asks_again_if_its_difference_has_changed(shared, tmp_path, answer, color):
    conversation = shared.converse(
        *("apply", "/app", saved(tmp_path / "key.yaml", "config:\n  color: green\n")),
        answers=f"y{answer}",
        meanwhile=lambda: shared.run("set", f"{CONFIG}/color", "red"),
    )
    assert len(conversation.questions) == 2, conversation.text
    assert "red -> green" in conversation.questions[1]
    assert (conversation.returncode == 0) == (answer == "y")
    assert read(shared)["color"] == color


def test_a_saved_file_has_no_entries_of_locks(shared, agree, tmp_path):
    whole = json.loads(shared.run("get", "/app", "--recursive", "--format", "json"))
    assert entries(shared, LEADER) and whole["leader"] == {}
    shared.app.check()
    difference = shared.attempt("diff", "/app", saved(tmp_path / "app.json", json.dumps(whole)))
    assert difference.returncode == 1, difference.stderr
    assert "+ /app/jobs/deploy/" not in difference.stdout

    part = {"leader": whole["leader"], "jobs": whole["jobs"], "config": {"color": "green"}}
    agree(shared, "apply", "/app", saved(tmp_path / "part.json", json.dumps(part)))
    assert read(shared)["color"] == "green"


def test_environments_are_merged_and_pruned(shared, agree, tmp_path):
    base = saved(tmp_path / "base.yaml", "db:\n  host: a\n  pool: 5\n")
    prod = saved(tmp_path / "prod.yaml", "db:\n  pool: 50\n")
    agree(shared, "apply", CONFIG, base, prod, "--prune", "--retype")
    assert read(shared) == {"db": {"host": "a", "pool": "50"}}


def test_a_program_gets_its_values_and_is_not_restarted(shared, tmp_path):
    program = ("sh", "-c", 'echo "$DB_HOST"; sleep 2')
    assert shared.run("exec", CONFIG, "--", *program) == "a"

    template = saved(tmp_path / "app.mustache", "postgres://{{db.host}}/?pool={{db.pool}}\n")
    shared.run("render", CONFIG, template, tmp_path / "app.conf", "--once")
    assert (tmp_path / "app.conf").read_text() == "postgres://a/?pool=20\n"


def test_a_bad_change_is_found_and_undone(shared, agree):
    shared.run("set", f"{CONFIG}/db/host", "wrong")
    shared.run("set", f"{CONFIG}/db/pool", "40")
    shared.app.check()
    line = shared.run("history", f"{CONFIG}/db/host", "-n", 1).splitlines()[1]
    assert "alice" in line
    agree(shared, "undo", line.split()[0])
    assert read(shared)["db"] == {"host": "a", "pool": "40"}


def test_keys_are_found_and_measured(shared):
    assert shared.run("find", "/app", "host") == f"{CONFIG}/db/host"
    assert CONFIG in shared.run("du", "/app").split()
