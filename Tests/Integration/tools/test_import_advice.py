"""An import that cannot work says why, and what helps."""

import base64
import gzip
import json
import os

import pytest
from harness.client import tree, znode
from harness.single import running as running

ZK_SHELL = {"/shop/pool": {"content": "MjA=", "acls": []}}
LONG_VALUE = base64.b64encode(os.urandom(9000)).decode()
NAVIGATOR = [{"h": {"acl": [], "path": "/shop", "data": LONG_VALUE}, "t": []}]
EXPORTS = {
    "shell.json": ("zk-shell", json.dumps(ZK_SHELL).encode()),
    "null.json": ("zk-shell", json.dumps({"/": {"content": None, "acls": []}}, indent=4).encode()),
    "long.bak": ("zk-shell", json.dumps({"/a b": {"content": LONG_VALUE, "acls": []}}).encode()),
    "znode-export.gz": ("ZooNavigator", gzip.compress(json.dumps(NAVIGATOR).encode())),
    "unpacked.json": ("ZooNavigator", json.dumps(NAVIGATOR).encode()),
}


@pytest.fixture(scope="module")
def backup(running, tmp_path_factory):
    file = tmp_path_factory.mktemp("backup") / "backup.snapshot"
    running.http.put(znode("/app/color", parents=True), "red").expect(201)
    assert running.command("snapshot", file).returncode == 0
    running.http.put(znode("/later/key", parents=True), "new").expect(201)
    return file


@pytest.mark.parametrize(
    "words", ["/restored", "/later", "/later --dry-run", "/no/parent", "/restored --prune"]
)
def test_a_snapshot_lacks_the_path(running, backup, words):
    path, *options = words.split()
    ended = running.command("import", path, backup, *options)
    assert ended.returncode == 66
    assert "A snapshot is imported at its own paths" in ended.stderr


def test_pruning_deletes_no_path_that_a_snapshot_lacks(running, backup):
    running.http.put(znode("/mistake")).expect(201)
    ended = running.command("import", "/mistake", backup, "--prune")
    assert ended.returncode == 66
    running.http.get(znode("/mistake")).expect(200)


@pytest.mark.parametrize(("rule", "value"), [("skip", "blue"), ("replace", "red")])
def test_a_conflict_names_the_option_that_ends_it(running, backup, rule, value):
    running.http.put(znode("/app/color"), "blue").expect(200)
    ended = running.command("import", "/app", backup)
    assert ended.returncode == 65
    assert f"--on-conflict {rule}" in ended.stderr
    assert running.command("import", "/app", backup, "--on-conflict", rule).returncode == 0
    assert running.http.get(znode("/app/color", raw=True)).text == value


@pytest.mark.parametrize("name", EXPORTS)
def test_the_export_of_another_tool_is_sent_to_that_tool(running, tmp_path, name):
    tool, content = EXPORTS[name]
    (tmp_path / name).write_bytes(content)
    ended = running.command("import", "/shop", tmp_path / name)
    assert ended.returncode == 64
    assert f"Connect {tool} to a node's client port" in ended.stderr
    assert "apply" not in ended.stderr
    assert tool in running.http.put(tree("/shop"), content).expect(400).json["detail"]
    if name.endswith(".json"):
        applied = running.command("apply", "/shop", tmp_path / name)
        assert f"Connect {tool} to a node's client port" in applied.stderr


@pytest.mark.parametrize(
    ("content", "advice"),
    [
        (b'{"/index.html": {"content": "Hello", "title": "Home"}}', "use `aviary apply`"),
        (gzip.compress(b'{"path":"/"}'), "unpack it first"),
        (gzip.compress(b'{"path":"/"}')[:12], "unpack it first"),
    ],
    ids=["configuration", "compressed", "cut"],
)
def test_other_files_keep_their_advice(running, tmp_path, content, advice):
    (tmp_path / "file.json").write_bytes(content)
    assert advice in running.command("import", "/shop", tmp_path / "file.json").stderr
