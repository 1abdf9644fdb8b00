"""`aviary du` shows what fills a tree, and says what it leaves out."""

import json

import pytest
from harness.client import tree
from harness.single import running as running


def fill(node, top, values):
    lines = [{"path": path, "text": text} for path, text in {"/": "", **values}.items()]
    node.http.put(tree(top, atomic="false"), "\n".join(map(json.dumps, lines))).expect(200)


@pytest.mark.parametrize(("siblings", "crowded"), [(25, "/parts"), (5000, "/a"), (5000, "/z")])
def test_the_child_with_the_most_znodes_is_listed(running, siblings, crowded):
    top = f"/tables{siblings}{crowded[1:]}"
    values = {f"/key{number}": "value" for number in range(siblings)} | {"/large": "x" * 900}
    fill(running, top, values | {crowded: ""} | {f"{crowded}/{n}": "" for n in range(300)})
    ended = running.command("du", top)
    rows = [line.split()[-2:] for line in ended.stdout.splitlines()[2:]]
    assert len(rows) == 20
    assert (rows[0], rows[-1]) == (["1", f"{top}/large"], ["301", top + crowded])
    assert f"not listed: {siblings - 18} children, with {siblings - 18} znodes" in ended.stderr
    sizes = running.http.get(f"/v1/sizes{top}").expect(200).json
    assert [child["bytes"] for child in sizes["children"]] == [900] + [5] * 18 + [0]
    assert sizes["otherBytes"] == 5 * (siblings - 18)


def test_only_a_cut_list_has_a_notice(running):
    fill(running, "/few", {"/a": "1", "/b": ""})
    assert running.command("du", "/few", "-n", "2").stderr == ""
    assert "1 child, with 1 znode and 0 B" in running.command("du", "/few", "-n", "1").stderr
    assert "2 children, with 2 znodes and 1 B" in running.command("du", "/few", "-n", "0").stderr
