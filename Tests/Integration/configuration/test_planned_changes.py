"""Dry runs, limits and concurrent writers, on leaders and followers."""

import json
import random
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.access import audit_line
from harness.client import acl, document, tree, znode
from harness.seed import SEED

from .support import as_user, hide, random_document, undo

PERMISSIONS = ["read", "write", "create", "delete", "admin"]


def verdict(answer):
    return answer.json.get("code", "ok")


def _write_some(send, path, rng):
    """A folder's own value can be in the way of a note."""
    while (answer := send(document(path, values="exact"), random_document(rng))).status == 409:
        answer.problem(409, "has-own-value")
    return answer.expect(200)


def test_a_dry_run_and_its_write_agree_on_each_node(ensemble, root, top):
    rng, seen = random.Random(SEED), Counter()
    owners = [as_user(member, "olga") for member in ensemble]
    for number in range(150):
        path = f"{top}/{number}"
        moment = _write_some(root.put, path, rng).zxid
        lines = root.get(tree(path)).body
        last = _write_some(root.patch, path, rng)
        for line in root.get(tree(path)).text.splitlines():
            if rng.random() < 0.2:
                entry = {"scheme": "world", "id": "anyone", "perms": rng.sample(PERMISSIONS, 4)}
                root.put(acl((path + json.loads(line)["path"]).rstrip("/")), [entry]).expect(200)
        if rng.random() < 0.5:
            limits = {"maxZnodes": rng.randrange(1, 5), "maxBytes": rng.randrange(4)}
            root.put("/v1/quotas" + path, limits).expect(200)
        rollback = {"path": path, "to": moment, "restoreAcl": True, "atomic": rng.random() < 0.5}
        method, target, body = rng.choice(
            [
                ("PUT", document(path, values="exact") + "&", json.dumps(random_document(rng))),
                ("PATCH", document(path, values="exact") + "&", json.dumps(random_document(rng))),
                ("PUT", tree(path, prune=True, onConflict="replace") + "&", lines),
                ("POST", "/v1/rollbacks", rollback),
                ("POST", "/v1/undo", {"zxid": last.zxid}),
            ]
        )
        dry = (target + "dryRun", body)
        if method == "POST":
            dry, body = (target, json.dumps(body | {"dryRun": True})), json.dumps(body)
        tag = root.request(method, *dry).headers.get("ETag")
        previews = [owner.request(method, *dry) for owner in owners]
        before = root.get(tree(path)).body
        headers = {"If-Match": tag} if tag and method != "PATCH" else {}
        done = rng.choice(owners).request(method, target, body, headers)
        (expected,) = set(map(verdict, previews))
        # Without the tag of a dry run, a write may be refused even earlier.
        assert verdict(done) == expected or not tag and done.status == 428, (target, body)
        if expected != "ok":
            assert root.get(tree(path, consistency="linearizable")).body == before
        seen[expected] += 1
    assert seen.keys() >= {"ok", "forbidden", "quota", "cannot-undo"}, seen


def test_200_clients_add_their_keys_at_once(ensemble, http, top):
    first = http.put(document(top), {}).expect(200).zxid
    barrier = threading.Barrier(200)

    def add(number):
        with ensemble[number % 3 + 1].client() as client:
            client.get("/livez")
            barrier.wait()
            return client.patch(document(top), {f"k{number}": 1}).expect(200).zxid

    with ThreadPoolExecutor(200) as pool:
        last = max(pool.map(add, range(200)))
    assert int(last, 16) - int(first, 16) <= 220
    assert len(http.get(document(top), Aviary_Min_Zxid=last).json) == 200


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_preview_at_the_size_limit_agrees_with_its_write(ensemble, node, top, role):
    http = as_user(ensemble.leader() if role == "leader" else node, "olga")

    def put(size, is_dry, **headers):
        body = dict.fromkeys("ab", "x" * 1_000_000) | {"c": "x" * size}
        return http.put(document(top, dryRun=str(is_dry).lower()), body, **headers)

    fits, exceeds = 95_000, 98_000
    while exceeds - fits > 1:
        size = (fits + exceeds) // 2
        fits, exceeds = (size, exceeds) if put(size, True).status == 200 else (fits, size)
    put(exceeds, False).problem(413, "transaction-too-large")
    put(fits, False, Idempotency_Key=top).expect(200)


@pytest.mark.long
def test_a_large_undo_works_or_names_its_rollback(ensemble, http, top):
    flags = {f"feature-flag-{number}": "on" for number in range(19_900)}
    undo(http, http.put(document(top), flags).expect(200)).expect(200)
    for part in "ab":
        http.put(document(f"{top}/{part}"), flags).expect(200)
    deletion = http.delete(znode(top, recursive=True)).expect(204)
    for member in ensemble:
        refusal = undo(as_user(member, "olga"), deletion, dryRun=True).expect(413).json
    request = {"path": refusal["rollbackPath"], "to": refusal["rollbackTo"], "atomic": False}
    tag = http.post("/v1/rollbacks", request | {"dryRun": True}).expect(200).etag
    assert http.post("/v1/rollbacks", request, If_Match=tag).json["created"] == 39_803


def test_the_undo_of_a_folder_skips_its_ephemerals(cli, http, top):
    token = http.post("/v1/sessions", {}).json["token"]
    http.put(document(top), {"a": "1"}).expect(200)
    http.put(znode(top + "/e", mode="ephemeral"), Aviary_Session=token).expect(201)
    deletion = http.delete(znode(top, recursive=True)).expect(204)
    assert f"again: {top}/e" in cli.run("undo", deletion.zxid, "--dry-run").stderr
    assert undo(http, deletion).expect(200).json["skipped"] == [top + "/e"]
    assert http.get(document(top)).json == {"a": "1"}


def test_an_undo_in_two_subtrees_does_not_name_the_root(root, top):
    token = root.post("/v1/sessions", {}).json["token"]
    operations = [
        {"op": "create", "path": top},
        {"op": "create", "path": "/elsewhere", "mode": "ephemeral"},
    ]
    written = root.post(
        "/v1/transactions", {"operations": operations}, Aviary_Session=token
    ).expect(200)
    assert f"Roll /elsewhere and {top} back" in undo(root, written).expect(409).json["detail"]


def test_the_audit_log_tells_a_dry_run_from_its_write(node, http, top):
    request = {"path": top, "to": http.put(znode(top)).zxid}
    dry = http.post("/v1/rollbacks", request | {"dryRun": True})
    for answer in dry, http.post("/v1/rollbacks", request, If_Match=dry.etag):
        line = audit_line(node, "writes.log", answer.expect(200))
        assert (line["subtree"], line["dryRun"]) == (top, answer is dry)


def test_deployments_of_different_keys_run_at_once(cli, http, root, top):
    def apply(number):
        (cli.folder / f"{number}.yaml").write_text(f"k{number}: 1")
        return json.loads(cli.run("apply", top, f"{number}.yaml", "-y", "--json").stdout)

    with ThreadPoolExecutor(12) as pool:
        list(pool.map(apply, range(24)))
    assert len(http.get(document(top)).json) == 24
    hide(root, top + "/k1")
    theirs = http.put(znode(top + "-theirs")).zxid
    again = apply(0)
    assert again["results"] == [] and again["zxid"] > theirs
