"""What is protected stays protected."""

import json

import pytest
from harness.access import token_of
from harness.client import acl, children, document, tree, znode

from .support import as_user, settings_in

ALL = ["read", "write", "create", "delete", "admin"]
OWN = [{"scheme": "auth", "id": "", "perms": ALL}]
OPEN = [{"scheme": "world", "id": "anyone", "perms": ALL}]
ANN = {"Aviary-Auth": "digest ann:secret"}


@pytest.fixture
def ann(node):
    with as_user(node, "olga", **ANN) as client:
        yield client


@pytest.fixture
def vault(ann, top):
    ann.put(znode(top)).expect(201)
    ann.put(acl(top), OWN).expect(200)
    return top


def test_a_new_znode_gets_the_acl_of_its_parent(ann, http, vault):
    ann.put(znode(f"{vault}/put"), "s").expect(201)
    ann.post(znode(vault, name="post"), "s").expect(201)
    ann.put(znode(f"{vault}/a/b", parents=True), "s").expect(201)
    operations = [
        {"op": "create", "path": f"{vault}/c"},
        {"op": "put", "path": f"{vault}/c/d/e", "parents": True},
        {"op": "create", "path": f"{vault}/f/open", "parents": True, "acl": OPEN},
        {"op": "create", "path": f"{vault}/f/open/child"},
    ]
    ann.post("/v1/transactions", {"operations": operations}).expect(200)
    ann.put(tree(f"{vault}/g/h", parents=True), '{"path":"/"}\n{"path":"/i"}\n').expect(200)
    for name in ["put", "post", "a", "a/b", "c", "c/d", "c/d/e", "f", "g", "g/h", "g/h/i"]:
        assert ann.get(acl(f"{vault}/{name}")).json == ann.get(acl(vault)).json, name
        http.get(znode(f"{vault}/{name}")).expect(401, 403)
    http.get(znode(f"{vault}/f/open/child")).expect(200)


def test_a_follower_knows_of_a_protection_before_it_copies(ensemble, http, top):
    leader, follower = ensemble.leader(), ensemble.followers()[0]
    with as_user(leader, "olga", **ANN) as first, as_user(follower, "olga", **ANN) as second:
        for number in range(10):
            folder = f"{top}/{number}"
            second.put(znode(folder, parents=True)).expect(201)
            follower.process.pause()
            first.put(acl(folder), OWN).expect(200)
            second._connection.request("PUT", znode(f"{folder}/secret"), "s", second._headers)
            follower.process.resume()
            assert second._connection.getresponse().read()
            http.get(znode(f"{folder}/secret")).expect(401, 403)


@pytest.mark.parametrize(("choice", "statuses"), [("inherit", [401, 403]), ("keep", [200])])
def test_an_import_opens_nothing_by_accident(cli, http, vault, choice, statuses):
    http.put(document(f"{vault}-open"), {"db": {"password": "s"}}).expect(200)
    (cli.folder / "a.ndjson").write_text(cli.run("export", f"{vault}-open").stdout)
    words = ["import", f"{vault}/copy", "a.ndjson", "--user", "ann:secret"]
    assert "--acl inherit" in cli.run(*words, status=65).stderr
    cli.run(*words, "--acl", choice)
    http.get(znode(f"{vault}/copy/db/password")).expect(*statuses)


@pytest.mark.parametrize("is_on_disk", [False, True])
def test_a_deletion_opens_no_earlier_value(make_ensemble, tmp_path, is_on_disk):
    member = make_ensemble(["aviary"], settings_in(tmp_path))[1]
    with as_user(member, "olga", **ANN) as ann, as_user(member, "root") as root:
        before = root.put(znode("/teams")).zxid
        moment = ann.put(znode("/teams/late"), "hunter2").expect(201).zxid
        ann.put(acl("/teams/late"), OWN).expect(200)
        ann.delete(znode("/teams/late")).expect(204)
        ann.put(znode("/teams/late"), "open").expect(201)
        root.post("/v1/snapshots").expect(200, 201)
    if is_on_disk:
        member.stop()
        member.start().wait_ready()
    targets = [
        znode("/teams/late", at=moment),
        children("/teams", at=moment, include="data"),
        document("/teams", at=moment),
        tree("/teams", at=moment),
        f"/v1/events?path=/teams&scope=subtree&since={before}&include=value,previous",
    ]
    with as_user(member, "olga", **ANN) as ann, as_user(member, "olga") as other:
        for target in targets:
            assert "hunter2" in ann.get(target).expect(200).text
            assert "hunter2" not in other.get(target).expect(200, 401, 403).text, target
        rollback = {"path": "/teams", "to": moment, "dryRun": True}
        other.post("/v1/rollbacks", rollback).problem(403, "forbidden")


@pytest.mark.parametrize("command", ["diff", "undo"])
def test_json_masks_protected_values(cli, ann, vault, command):
    ann.put(znode(f"{vault}/password"), "old-secret").expect(201)
    zxid = ann.put(znode(f"{vault}/password"), "new-secret").expect(200).zxid
    (cli.folder / "a.json").write_text('{"password":"old-secret"}')
    words = ["diff", vault, "a.json"] if command == "diff" else ["undo", zxid, "--dry-run"]
    words += ["--json", "--user", "ann:secret"]
    status = int(command == "diff")
    masked = cli.run(*words, status=status).stdout
    assert "secret" not in masked and json.loads(masked)["results"][-1]["protected"]
    assert "new-secret" in cli.run(*words, "--show-protected", status=status).stdout


def test_an_import_does_not_lift_a_protection(cli, ann, http, top):
    http.put(document(top), {"password": "old"}).expect(200)
    (cli.folder / "a.ndjson").write_text(cli.run("export", top).stdout.replace('"old"', '"new"'))
    ann.put(acl(f"{top}/password"), OWN).expect(200)
    cli.variables["AVIARY_TOKEN"] = token_of("root")
    words = ["import", top, "a.ndjson", "--on-conflict", "replace"]
    assert "--acl inherit" in cli.run(*words, status=65).stderr
    cli.run(*words, "--acl", "inherit")
    assert ann.get(znode(f"{top}/password")).json["text"] == "new"
    http.get(znode(f"{top}/password")).expect(401, 403)


def test_a_rollback_brings_a_secret_back_protected(cli, ann, http, top):
    moment = ann.put(znode(f"{top}/late", parents=True), "s").expect(201).zxid
    ann.put(acl(f"{top}/late"), OWN).expect(200)
    ann.delete(znode(f"{top}/late")).expect(204)
    cli.run("rollback", top, "--to", moment, "-y", "--user", "ann:secret")
    assert ann.get(znode(f"{top}/late")).json["text"] == "s"
    http.get(znode(f"{top}/late")).expect(401, 403)
