"""Declared members of an earlier release go on, as after `helm upgrade`."""

import os

import pytest
from harness import aviary, earlier
from harness.declared import lose_data

from . import pods

RELEASES = sorted(file.name.partition(".")[0] for file in earlier.FOLDER.glob("*.declared.tar.gz"))


@pytest.fixture
def nodes(tmp_path):
    with pods.opened(tmp_path) as nodes:
        yield nodes


@pytest.mark.parametrize("release", RELEASES)
def test_the_volumes_work_and_a_lost_one_is_replaced(nodes, tmp_path, release):
    expected = earlier.unpack(f"{release}.declared", tmp_path)
    pods.start(nodes)
    pods.check(nodes, expected)
    for node in nodes:
        assert "by SNAP" not in node.process.output()
        assert not (node.data / "set-aside").exists()
    lose_data(nodes[:1])
    pods.check(nodes, expected)


@pytest.mark.parametrize("release", RELEASES)
def test_the_backups_prevent_a_founding_and_are_restored(nodes, tmp_path, release):
    expected = earlier.unpack(f"{release}.declared", tmp_path)
    lose_data(nodes)
    nodes[0].wait_for_reason("run `aviary restore` on 127.0.0.3")
    nodes[2].run("restore", "--yes")
    pods.check(nodes, expected)


@pytest.mark.old_binary
def test_running_members_are_replaced_one_by_one(nodes, tmp_path):
    executable = os.environ["AVIARY_OLD_BINARY"]
    for node in nodes:
        earlier.runs(node, executable)
    expected = pods.found(nodes, tmp_path)
    for node in reversed(nodes):
        node.process.terminate()
        earlier.runs(node, aviary.binary())
        node.process.start()
        pods.check(nodes, expected)
        # A new node joins only old ones, and later an old node only new ones.
        lose_data([node if node is nodes[2] else nodes[0]])
        pods.check(nodes, expected)
