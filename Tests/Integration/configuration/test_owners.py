"""Authors, undo, the role `owner`, and tokens with several subtrees."""

import hashlib
import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.access import audit_line, bearer, only_for, replace_file
from harness.client import acl, document, tree, znode
from harness.waiting import eventually

from .support import as_user, hide, settings_in, undo


def history(http, path, member="author"):
    answer = http.get(f"/v1/history?path={path}&scope=subtree")
    return answer.status == 200 and [each[member] for each in answer.json["transactions"]]


def test_each_subtree_has_its_own_role(node, top):
    with as_user(node, "will") as will:
        will.put(znode(top)).expect(201)
        will.get(document("/shared")).expect(200)
        steps = [{"op": "check", "path": "/shared"}, {"op": "set", "path": top}]
        will.post("/v1/transactions", {"operations": steps}).expect(200)
        for answer in (
            will.put(znode("/shared/a")),
            will.patch(document("/shared"), {"a": "1"}),
            will.post("/v1/locks/shared/a", {}),
            will.post("/v1/transactions", {"operations": [{"op": "put", "path": "/shared/a"}]}),
            will.get(znode("/")),
            will.get(znode("/teams2")),
            will.get("/v1/history?path=/teams2"),
            will.get(tree(top)),
        ):
            answer.problem(403, "forbidden")


def test_undo_keeps_later_changes(http, top):
    http.put(document(top), {"a": "1", "gone": {"b": "2"}}).expect(200)
    entries = [{"scheme": "world", "id": "anyone", "perms": ["read", "admin"]}]
    http.put(acl(top + "/gone/b"), entries).expect(200)
    mistake = http.patch(
        document(top), {"a": "9", "gone": None, "new": {"c": ""}}, Idempotency_Key=top
    )
    http.put(znode(top + "/later"), "3").expect(201)
    assert len(undo(http, mistake, dryRun=True).expect(200).json["results"]) == 5
    undone = undo(http, mistake).expect(200)
    assert http.get(document(top)).json == {"a": "1", "gone": {"b": "2"}, "later": 3}
    assert http.get(acl(top + "/gone/b")).json == entries
    undo(http, mistake).problem(409, "cannot-undo")
    undo(http, undone).expect(200)
    undo(http, http.put(acl(top), entries).expect(200)).expect(200)
    http.put(znode(top + "/a"), "x").expect(200)
    http.put(znode(top), "").expect(200)


def test_the_undo_of_an_owner_is_audited(node, http, top):
    undone = undo(http, http.put(znode(top))).expect(200)
    assert "olga" in audit_line(node, "writes.log", undone).values()


def test_what_cannot_be_undone(http, top):
    with_new_child = http.put(znode(top))
    changed = http.put(znode(top + "/a"))
    http.put(document(top), {"a": "1", "p": {"c": ""}}).expect(200)
    orphan = http.delete(znode(top + "/p/c"))
    http.delete(znode(top + "/p")).expect(204)
    session = http.post("/v1/sessions", {}).expect(201)
    ephemeral = http.put(znode(top + "/e", mode="ephemeral"), Aviary_Session=session.json["token"])
    for write in (with_new_child, changed, orphan, session, ephemeral):
        undo(http, write).problem(409, "cannot-undo")
    http.post("/v1/undo", {"zxid": "7" + "0" * 15}).problem(409, "cannot-undo")


def test_an_owner_exports_imports_and_rolls_back(http, top):
    first = http.put(document(top), {"a": "1"}).json["zxid"]
    http.put(tree(top + "/copy"), http.get(tree(top)).expect(200).body).expect(200)
    assert http.get(document(top)).json == {"a": "1", "copy": {"a": "1"}}
    request = {"path": top, "to": first}
    tag = http.post("/v1/rollbacks", request | {"dryRun": True}).expect(200).etag
    http.post("/v1/rollbacks", request, If_Match=tag).expect(200)
    assert http.get(document(top)).json == {"a": "1"}
    assert set(history(http, top)) == {"olga"}


@pytest.mark.parametrize("when", ["then", "now"])
def test_an_owner_sees_nothing_that_an_acl_hides(http, root, top, when):
    http.put(document(top), {"open": "1"}).expect(200)
    secret = {"op": "create", "path": top + "/key", "text": "secret"}
    secret |= {"acl": only_for("ann", "secret")} if when == "then" else {}
    write = root.post("/v1/transactions", {"operations": [secret]}).expect(200)
    moment = write.json["zxid"]
    if when == "then":
        write = root.delete(znode(top + "/key")).expect(204)
    else:
        hide(root, top + "/key")
        http.get(tree(top)).problem(403, "forbidden")
        http.put(tree(top, dryRun=True), '{"path":"/"}').problem(403, "forbidden")
    assert history(http, top, "path") == [top + "/open", top]
    for answer in (
        undo(http, write, dryRun=True),
        http.get(tree(top, at=moment)),
        http.get(document(top, at=moment)),
        http.post("/v1/rollbacks", {"path": top, "to": moment, "dryRun": True}),
    ):
        answer.problem(403, "forbidden")


def test_the_bounds_of_an_owner(http, root, top):
    http.put(znode(top)).expect(201)
    foreign = root.put(znode("/shared/foreign")).expect(201)
    line = '{"path":"/"}\n'
    entry = json.dumps({"path": f"/{'a' * 32}__lock__0000000001"})
    closed = json.dumps({"path": "/", "acl": only_for("ann", "secret")})
    for answer in (
        undo(http, foreign),
        http.get("/v1/history?path=/&scope=subtree"),
        http.post("/v1/rollbacks", {"path": "/shared", "to": foreign.json["zxid"], "dryRun": True}),
        http.put(tree("/shared/a"), line),
        http.put(tree(top), "ZKSN"),
        http.put(tree(top, atomic="false"), line),
        http.put(tree(top), line + entry),
        http.put(tree(top, onConflict="replace"), closed),
        http.get("/v1/snapshots"),
    ):
        answer.problem(403, "forbidden")
        assert "foreign" not in answer.text
    root.put(acl(top), [{"scheme": "world", "id": "anyone", "perms": ["read"]}]).expect(200)
    http.put(tree(top), line + '{"path":"/a"}').problem(403, "forbidden")


def test_authors_outlive_their_node_a_restart_and_a_lost_disk(make_ensemble, tmp_path):
    ensemble = make_ensemble(settings=settings_in(tmp_path))
    receiver = ensemble.followers()[0]
    receiver.http.put(znode("/teams"), "old").expect(201)
    as_user(receiver, "will").put(znode("/teams"), "good").expect(200)
    ensemble.stop()
    ensemble.start().wait_ready()
    mistake = as_user(receiver, "olga").put(znode("/teams"), "bad").expect(200)
    receiver.kill()
    for name in ("version-2", "aviary-history"):
        (receiver.data / name).rename(tmp_path / name)
    receiver.start().wait_ready()
    for member in ensemble:
        olga = as_user(member, "olga")
        eventually(
            lambda olga=olga: history(olga, "/teams") == ["olga", "will", None],
            "all have the authors",
        )
    # This node has the transaction only in a file.
    undo(as_user(receiver, "olga"), mistake).expect(200)
    assert receiver.http.get(znode("/teams")).json["text"] == "good"


@pytest.mark.usefixtures("java")
def test_zookeeper_follows_and_leads_transactions_with_authors(make_ensemble, tmp_path):
    ensemble = make_ensemble(["aviary", "java", "aviary"], settings_in(tmp_path), start=False)
    for member in ensemble.aviaries:
        (member.data / "initialize").touch()
    ensemble.start(1, 3)
    for number in (1, 3):
        ensemble[number].wait_ready()
    as_user(ensemble[3], "olga").put(document("/teams"), {"a": "1"}).expect(200)
    ensemble.start(2).wait_ready()
    ensemble[1].stop()
    ensemble.leader()
    eventually(
        lambda: as_user(ensemble[3], "olga").put(znode("/teams/a"), "2").status == 200, "a write"
    )
    ensemble[3].kill()
    ensemble[1].start().wait_ready()
    assert ensemble.leader() is ensemble[2]
    as_user(ensemble[1], "olga").put(znode("/teams/a"), "3").expect(200)
    ensemble[3].start().wait_ready()
    eventually(lambda: ensemble[3].http.get(znode("/teams/a")).json["text"] == "3", "it is current")
    authors = history(as_user(ensemble[3], "olga"), "/teams/a")
    assert (authors[0], authors[-1]) == (None, "olga")


def test_a_revoked_token_loses_its_connection_and_its_wait(make_ensemble, tmp_path):
    node = make_ensemble(["aviary"], settings_in(tmp_path))[1]
    token = "t" * 40
    replace_file(tmp_path / "tokens", f"bob read {hashlib.sha256(token.encode()).hexdigest()}\n")
    node.http.put(znode("/password"), "old").expect(201)
    kept, waiting = (node.client(headers=bearer(token)) for _ in range(2))
    eventually(lambda: kept.get(znode("/password")).status == 200, "the token works")
    tag = kept.get(znode("/password")).headers["ETag"]
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(waiting.get, znode("/password") + "?wait=30s", If_None_Match=tag)
        eventually(lambda: node.metric("aviary_http_waiting"), "the read waits")
        replace_file(tmp_path / "tokens", f"ann read {'0' * 64}\n")
        eventually(lambda: kept.get(znode("/password")).status == 401, "the token is revoked")
        node.http.put(znode("/password"), "new").expect(200)
        answer.result().problem(401, "unauthenticated")
