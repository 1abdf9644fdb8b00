"""Commands that print much: they read ahead, or follow events."""

import json
import random

from harness import aviary
from harness.access import only_for
from harness.client import acl, znode
from harness.seed import SEED
from harness.waiting import eventually


def put_all(http, values):
    puts = [{"op": "put", "path": path, "text": text, "parents": True} for path, text in values]
    for first in range(0, len(puts), 500):
        http.post("/v1/transactions", {"operations": puts[first : first + 500]}).expect(200)


def last_list(watcher):
    return json.loads(watcher.output().splitlines()[-1])


def listed(cli, top):
    return [*map(json.loads, cli.run("ls", top, "--values", "--json").stdout.splitlines())]


def values_of(children):
    return [(each["name"], each.get("text"), each.get("base64")) for each in children]


def test_pages_keep_their_order(cli, http, top):
    names = [f"n{number:05}" for number in range(10_500)]
    before = http.put(znode(top)).zxid
    put_all(http, [(f"{top}/{name}", name) for name in names])
    assert cli.run("ls", top).stdout.split() == names
    assert cli.run("ls", top, "--values").stdout.splitlines() == [f"{n}\t{n}" for n in names]
    events = cli.start(aviary.binary(), "events", top, "--since", before)
    eventually(lambda: names[-1] in events.output(), "all events are printed")
    assert [line.split()[-1] for line in events.output().splitlines()] == names


def test_tree_shows_each_folder_in_its_place(cli, http, top):
    dice = random.Random(SEED)
    leaves = {
        "/".join(dice.choices("abcdefghijklmnopqrstuvwxyz"[:width], k=depth))
        for width, depth in [(26, 2), (3, 5)] * 200
    }
    put_all(http, [(f"{top}/{leaf}", "") for leaf in sorted(leaves)])
    paths = {tuple(leaf.split("/")[:end]) for leaf in leaves for end in range(6)}
    shown = cli.run("tree", top, "--json").stdout.splitlines()
    assert [json.loads(line)["path"] for line in shown] == [
        "/".join([top, *names]) for names in sorted(paths)
    ]


def test_watched_children_are_those_of_the_folder(cli, http, top):
    put_all(http, [(f"{top}/old{number}", "") for number in range(3000)])
    watcher = cli.start(aviary.binary(), "watch", top, "--children", "--json")
    eventually(watcher.output, "it watches")
    dice = random.Random(SEED)
    for _ in range(60):
        target = znode(f"{top}/{dice.choice(['a', 'old7', 'old', 'z', 'ä'])}")
        if dice.random() < 0.4:
            http.delete(target).expect(204, 404)
        else:
            http.put(target, dice.choice([b"", b"text\n", b"\xff"])).expect(200, 201)
    wanted = values_of(listed(cli, top))
    eventually(lambda: values_of(last_list(watcher)) == wanted, "it has the last list")


def test_a_watched_child_that_becomes_unreadable_loses_its_value(cli, http, root, top):
    put_all(http, [(f"{top}/hidden", "secret")])
    watcher = cli.start(aviary.binary(), "watch", top, "--children", "--json")
    eventually(watcher.output, "it watches")
    root.put(acl(f"{top}/hidden"), only_for("ann", "password")).expect(200)
    http.put(znode(f"{top}/other"), "x").expect(201)
    wanted = [("hidden", None, None), ("other", "x", None)]
    eventually(lambda: values_of(last_list(watcher)) == wanted, "the value is gone")


def test_a_large_value_with_many_escapes_is_printed(cli, http, top):
    """With quadratic work, this would take minutes."""
    http.put(znode(f"{top}/value", parents=True), b"\xff\n" * 500_000).expect(201)
    assert cli.run("ls", top, "--values").stdout == "value\t" + "\\xff\\n" * 500_000 + "\n"
