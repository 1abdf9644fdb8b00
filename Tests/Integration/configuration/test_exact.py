"""Documents with `values=exact`."""

import json
import random
import re
import subprocess

import yaml
from harness import aviary
from harness.client import document, tree, znode
from harness.seed import SEED
from harness.waiting import eventually

NAMES = ["a", "b", "a/b", "a%2Fb", "", ".", "..", "😀", "\n", "/base64", "/note"]
LEAVES = [
    None,
    "",
    {},
    1234,
    "1234",
    0.5,
    True,
    "true",
    "null",
    "aGk=",
    [],
    [None, {"": "1"}],
    "[]",
]


def random_object(draw, depth=0):
    return {
        name: random_object(draw, depth + 1)
        if depth < 3 and draw.random() < 0.3
        else draw.choice(LEAVES)
        for name in draw.sample(NAMES, draw.randrange(5))
    }


def exact(path, **query):
    return document(path, values="exact", **query)


def has(http, path, content, **query):
    """Compares as JSON, because Python takes True for 1."""
    found = http.get(exact(path, **query)).expect(200).json
    assert json.dumps(found, sort_keys=True) == json.dumps(content, sort_keys=True)


def test_random_json_through_undo_rollback_export_and_import(http, top):
    draw = random.Random(SEED)
    for number in range(40):
        first, second = random_object(draw), random_object(draw) | {"number": number}
        http.delete(znode(top, recursive=True)).expect(204, 404)
        moment = http.put(exact(top), first).expect(200).json["zxid"]
        has(http, top, first)
        changed = http.put(exact(top), second, If_Match="*")
        if changed.status != 200:
            changed.problem(409, "has-own-value")
            assert all('".":' in json.dumps(each) for each in (first, second))
            continue
        zxid = changed.json["zxid"]
        has(http, top, first, at=moment)
        http.put(tree(f"{top}-{number}"), http.get(tree(top)).body).expect(200)
        has(http, f"{top}-{number}", second)
        if number % 2:
            http.post("/v1/undo", {"zxid": zxid}).expect(200)
        else:
            back = {"path": top, "to": moment}
            tag = http.post("/v1/rollbacks", back | {"dryRun": True}).etag
            http.post("/v1/rollbacks", back, If_Match=tag).expect(200)
        has(http, top, first)


def test_a_note_is_undone_key_by_key(http, top):
    http.put(exact(top), {"a": 1, "b": 2}).expect(200)
    zxid = http.patch(exact(top), {"a": "1"}).expect(200).json["zxid"]
    http.patch(exact(top), {"b": "2"}).expect(200)
    http.post("/v1/undo", {"zxid": zxid}).expect(200)
    has(http, top, {"a": 1, "b": "2"})
    assert http.get(znode(top + "/b", raw=True)).text == "2"


def test_apply_and_get(cli, http, top):
    text = (
        "pw: null\npin: '1234'\nlimits: {}\nlabels: {example.org/tier: web}\nhosts: [a, {b: 0.5}]"
    )
    (cli.folder / "a.yaml").write_text(text)
    assert cli.run("apply", top, "a.yaml", "-y").stderr == ""
    cli.run("diff", top, "a.yaml", "--values", "exact")
    printed = cli.run("get", top, "--format", "yaml").stdout
    assert yaml.safe_load(printed) == yaml.safe_load(text)
    assert (
        cli.run("exec", top, "--", "sh", "-c", "echo $PW,$LABELS_EXAMPLE_ORG_TIER").stdout
        == ",web\n"
    )
    (cli.folder / "a.yaml").write_text("labels: hunter2")
    assert "--prune" in cli.run("apply", top, "a.yaml", "-y", "--values", "exact", status=65).stderr
    for form in ([], ["--json"]):
        shown = cli.run("diff", top, "a.yaml", "--prune", "--names-only", *form, status=1).stdout
        assert f"{top}/labels" in shown and "hunter2" not in shown


def test_sourcing_variables_runs_nothing(cli, http, top):
    names = subprocess.check_output(["bash", "-c", "compgen -v"], env={}, text=True).split()
    http.put(document(top), dict.fromkeys(names, "x[$(touch ran)]")).expect(200)
    # Each refusal names some of the dangerous keys.
    while (ended := aviary.run("get", top, "--format", "env", env=cli.variables)).returncode:
        dangerous = re.findall(r"--allow (\w+)", ended.stderr)
        assert dangerous and ended.stdout == ""
        http.patch(document(top), dict.fromkeys(dangerous)).expect(200)
    (cli.folder / "a.env").write_text(ended.stdout)
    subprocess.run(["bash", "-exc", ". ./a.env; ls"], cwd=cli.folder, check=True)
    assert not (cli.folder / "ran").exists()
    cli.run("diff", top, "a.env", "--prune")


def test_a_copy_keeps_the_value_of_a_folder(cli, http, top):
    http.put(exact(top), {"db": {".": "own", "port": 1}, "none": None}).expect(200)
    assert http.get(znode(top + "/db", raw=True)).text == "own"
    watching = cli.start("aviary", "watch", top, "--values", "exact", "--json")
    eventually(lambda: '"port":1},"none":null' in watching.output(), "it prints the types")
