"""A key, its type and its name move together."""

import json
import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from urllib.parse import quote

import pytest

LEAVES = ["1.5", 1.5, "5", 5, "x", "", None, {}, False, "false", [1]]
KEYS = ["a", "b/c", "\U0001f600"]
FOLDERS = [(), ("f",), ("g/h",), ("g/h", "f")]


def patch(http, path, body, more=""):
    return http.request("PATCH", f"/v1/documents{quote(path)}?values=exact{more}", json.dumps(body))


def read(http, path):
    return http.get(f"/v1/documents{path}?values=exact&consistency=linearizable").json


def undo(http, zxid):
    return http.request("POST", "/v1/undo", json.dumps({"zxid": zxid}))


def roll_back(http, path, zxid):
    body = {"path": path, "to": zxid}
    preview = http.request("POST", "/v1/rollbacks", json.dumps(body | {"dryRun": True}))
    if preview.status != 200:
        return preview
    return http.request(
        "POST", "/v1/rollbacks", json.dumps(body), {"If-Match": preview.headers["ETag"]}
    )


def nested(leaves):
    result = {}
    for (*folders, name), value in leaves.items():
        place = result
        for each in folders:
            place = place.setdefault(each, {})
        place[name] = value
    return result


class Model:
    """Each step changes `leaves` and the node alike. Each folder keeps a leaf `z`."""

    def __init__(self, http, top, seed):
        self.http = http
        self.top = top
        self.chance = random.Random(seed)
        self.leaves = {(*folder, "z"): "z" for folder in FOLDERS}
        self.past = []
        self.record(patch(http, top, nested(self.leaves)))

    def record(self, answer, undoes=True):
        self.past.append(
            (answer.expect(200, 204).headers["Aviary-Zxid"], dict(self.leaves), undoes)
        )

    def path(self, names):
        return "/".join([self.top, *(quote(name, safe="") for name in names)])

    def write(self, key, *_):
        self.leaves[key] = self.chance.choice(LEAVES)
        depth = self.chance.randrange(len(key))
        body = nested({key[depth:]: self.leaves[key]})
        self.record(patch(self.http, self.path(key[:depth]), body, "&prune=false"))

    def delete(self, key, *_):
        if self.leaves.pop(key, ...) is not ... and self.chance.random() < 0.5:
            self.record(self.http.delete("/v1/znodes" + quote(self.path(key))))
        else:
            self.record(patch(self.http, self.top, nested({key: None})))

    def roll_back(self, _, top, place):
        zxid, then, _ = self.past[place]
        if below(top, then | self.leaves):
            self.leaves = without(below(top, self.leaves), self.leaves) | below(top, then)
            self.record(roll_back(self.http, self.path(top), zxid))

    def load(self, _, top, place):
        zxid, then, _ = self.past[place]
        if not (wanted := below(top, then)):
            return
        replaces, prunes, is_atomic = (self.chance.random() < 0.5 for _ in range(3))
        if prunes:
            self.leaves = without(without(wanted, below(top, self.leaves)), self.leaves)
        self.leaves = self.leaves | wanted if replaces else wanted | self.leaves
        target = "/v1/tree" + quote(self.path(top))
        query = f"onConflict={'replace' if replaces else 'skip'}&prune={prunes}&atomic={is_atomic}"
        lines = self.http.get(f"{target}?at={zxid}").expect(200).body
        self.record(self.http.put(f"{target}?{query}", lines, If_Match="*"), undoes=is_atomic)

    def undo(self, _key, _top, place):
        zxid, after, undoes = self.past[place]
        before = self.past[place - 1][1]
        keys = [key for key in before | after if before.get(key, ...) != after.get(key, ...)]
        if not (place and undoes and keys):
            return
        answer = undo(self.http, zxid)
        if any(self.leaves.get(key, ...) != after.get(key, ...) for key in keys):
            answer.expect(409)
        else:
            self.leaves = without(keys, self.leaves) | {k: before[k] for k in keys if k in before}
            self.record(answer)


def below(top, leaves):
    return {key: value for key, value in leaves.items() if key[: len(top)] == top}


def without(keys, leaves):
    return {key: value for key, value in leaves.items() if key not in keys}


@pytest.mark.parametrize("seed", range(3))
def test_every_kind_of_write_agrees_with_the_model(root, top, seed):
    model = Model(root, top, seed)
    chance = model.chance
    for number in range(300):
        key = (*chance.choice(FOLDERS), chance.choice(KEYS))
        step = chance.choice(
            [model.write] * 3 + [model.delete, model.roll_back, model.load, model.undo]
        )
        step(key, chance.choice([key, key[:-1]]), chance.choice(range(len(model.past))[-15:]))
        assert read(root, top) == nested(model.leaves), (number, step.__name__, key)


def test_an_emptied_folder_stays_an_object(http, top):
    patch(http, top, {"labels": {"x": "y"}}).expect(200)
    zxid = patch(http, f"{top}/labels", {"x": None}).json["zxid"]
    assert read(http, top) == {"labels": {}}
    undo(http, zxid).expect(200)
    assert read(http, top) == {"labels": {"x": "y"}}


def test_a_type_is_as_protected_as_its_key(http, cli, top):
    patch(http, top, {"other": 1}).expect(200)
    cli.run("create", f"{top}/on", "false", "--acl", "world:anyone:r")
    patch(http, top, {"on": "false"}).expect(403)


def test_a_key_is_not_restored_without_its_type(http, top):
    zxid = patch(http, top, {"tag": "1.10"}).json["zxid"]
    patch(http, top, {"tag": "latest"}).expect(200)
    patch(http, top, {".": "own"}).expect(200)
    assert roll_back(http, f"{top}/tag", zxid).expect(409).json["path"] == top


def test_writers_of_noted_keys_take_turns(ensemble, http, top):
    def zxid():
        return int(patch(http, top, {"first": "1"}).json["zxid"], 16)

    with ExitStack() as stack, ThreadPoolExecutor(200) as pool:
        clients = [stack.enter_context(ensemble[n % 3 + 1].client()) for n in range(200)]
        for name, value in [("k{}", "1.10"), ("10.0.{}.0/24", "v"), ("k{}", None)]:
            before = zxid()
            bodies = [{name.format(n): value} for n in range(200)]
            answers = pool.map(patch, clients, [top] * 200, bodies)
            assert [each.json["detail"] for each in answers if each.status != 200] == []
            print(count := zxid() - before - 1, "transactions")
            assert count <= 400


def test_people_see_real_names_and_types(http, cli, top):
    zxid = patch(http, top, {"a/b": "1", "none": None}, "&prune=false").json["zxid"]
    assert cli.run("tree", top).stdout == f'{top}\n├── a/b (a%2Fb) = "1"\n└── none = null\n'
    assert "a/b (a%2Fb)" in cli.run("ls", "-l", top).stdout
    assert cli.run("find", top, "a/b").stdout == f"{top}/a%2Fb\n"
    patch(http, top, {"a/b": 1}).expect(200)
    preview = cli.run("rollback", top, "--to", zxid, "--dry-run").stdout
    assert preview == f'change\t{top}/"a/b" (number -> string)\n'
    cli.run("set", top, "")
    assert "has-own-value" in cli.run("set", top, "x", status=65).stderr
    assert json.loads(cli.run("get", top, "-r").stdout) == {"a/b": 1, "none": None}


def test_forget_names_the_escaped_key(http, shell, node, top):
    patch(http, top, {"example.org/me": "hunter2"}).expect(200)
    ended = shell.use([node], "root").run("forget", f"{top}/example.org/me", "-y", status=66)
    assert f"{top}/example.org%2Fme" in ended.stderr
