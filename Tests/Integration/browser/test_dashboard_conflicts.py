"""The dashboard's writes, if another client writes first, or one transaction is too small."""

import json
from urllib.parse import quote

import pytest
from harness.client import znode
from playwright.sync_api import expect

from .dashboard import examine, finish, press, type_value
from .team import BOB, MARKUP, ODD, document
from .team import enter as enter
from .team import node as node
from .team import top as top


def put(node, path, value):
    return node.http.put(znode(path, parents=True), value, **BOB).expect(200, 201)


def plan(left_out=(), **rows):
    """A rollback of /a. Each row is `name@mzxid`, or only the name of a missing znode."""
    lists = {kind: rows.get(kind, "").split() for kind in ("delete", "change", "create")}
    for kind, names in lists.items():
        lists[kind] = [
            dict(zip(("path", "mzxid"), f"/a/{name}".split("@"), strict=False)) for name in names
        ]
    return {"path": "/a", "except": [f"/a/{name}" for name in left_out], **lists}


def test_what_a_rollback_offers_to_leave_out(node, visit):
    cases = [
        (plan(change="k@1"), plan(change="k@1"), []),
        (plan(change="k@1 beat@2"), plan(change="k@1 beat@3"), ["/a/beat"]),
        (plan(change="k@1 beat@2"), plan(["beat"], change="k@1"), []),
        (plan(delete="new@1 new/beat@2"), plan(["new/beat"]), []),
        (plan(), plan(create="q/job-0000000007"), ["/a/q"]),
        (plan(), plan(delete="job-0000000007@1"), ["/a/job-0000000007"]),
        (plan(), plan(delete="cache/x@1"), ["/a/cache/x"]),
        (plan(delete="cache/x@1"), plan(delete="cache/y@2"), ["/a/cache"]),
        (plan(), plan(["cache/x"], delete="cache/y@2"), ["/a/cache"]),
        (plan(change="db/x@1 db/y@1"), plan(change="db/x@2 db/y@2"), ["/a/db/x", "/a/db/y"]),
        (plan(), plan(delete="new@1 new/x@1"), ["/a/new"]),
    ]
    script = """async cases => {
        const { busyPaths } = await import('/dashboard/rollback-plan.js')
        return cases.map(([seen, now]) => busyPaths(seen, now))
    }"""
    assert visit(node).evaluate(script, [list(case) for case in cases]) == [c[2] for c in cases]


def test_edited_keys_that_change_are_shown_again(node, top, enter):
    page = enter("tree" + top)
    press(page, "Edit as document")
    type_value(page, json.dumps({ODD: "mine"}))
    press(page, "Review")
    expect(page.locator("dialog .change")).to_have_count(4)
    put(node, f"{top}/db/late", "theirs")
    press(page, "Save")
    expect(page.get_by_role("dialog")).to_contain_text("Another client has changed db/late")
    expect(page.locator("dialog .change")).to_have_count(5)
    examine(page, "document-conflict")
    assert document(node, top)["db"]["late"] == "theirs"
    # The same value again is the same difference.
    put(node, f"{top}/db/late", "theirs")
    finish(page, "Save")
    assert document(node, top) == {ODD: "mine"}


@pytest.mark.long
def test_shapes_of_a_document_survive_an_edit(node, top, enter):
    target = f"/v1/documents{quote(top)}?values=exact"
    page = enter("tree" + top)
    for wanted in (
        {"a": {"b": 1}, "c": "x", "own": {".": "value", "key": "1x"}},
        {"a": "leaf", "c": {"d": [1, None]}, "own": {"key": "1x"}},
        {"a": None, "c": {"d": [1, None]}, "own": {"key": "1x"}, "x/y": True},
        {"a": None, "c": {}, "own": {"key": "1x"}},
        {"c": {"e": None}},
        {},
    ):
        press(page, "Edit as document")
        type_value(page, json.dumps(wanted))
        finish(page, "Review", "Save")
        assert node.http.get(target, **BOB).json == wanted


def test_an_upload_ignores_other_keys(node, top, enter):
    page = enter("tree" + top)
    press(page, "Upload")
    file = {"name": "a.json", "mimeType": "application/json", "buffer": b'{"new":"x"}'}
    page.get_by_label("File").set_input_files(file)
    page.get_by_label("Use it as").select_option("document")
    press(page, "Continue")
    expect(page.locator("dialog .change")).to_have_count(1)
    put(node, f"{top}/db/pool", "21")
    finish(page, "Upload")
    assert document(node, top)["new"] == "x"


def test_deleting_asks_again_only_after_a_real_change(node, top, enter):
    page = enter(f"tree{top}/db/pool")
    press(page, "Delete")
    node.http.put(znode(f"{top}/db/pool/child", retype=True), "x", **BOB).expect(201)
    press(page, "Delete")
    page.get_by_label("To confirm").fill("pool")
    assert document(node, top)["db"]["pool"]["child"] == "x"
    put(node, f"{top}/db/pool", "20")
    finish(page, "Delete")
    assert document(node, top)["db"] == {"host": MARKUP}


@pytest.mark.long
def test_large_changes_go_in_steps(node, top, enter):
    for batch in range(12):
        keys = {f"{number}-{'x' * 2500}": "1x" for number in range(100)}
        node.http.put("/v1/documents" + quote(f"{top}/wide/{batch}"), keys, **BOB).expect(200)
    before = document(node, f"{top}/wide")
    page = enter(f"tree{top}/wide")
    press(page, "Delete")
    page.get_by_label("To confirm").fill("wide")
    press(page, "Delete")
    expect(page.get_by_role("alert")).to_contain_text("too large for one transaction")
    examine(page, "delete-in-steps")
    assert document(node, f"{top}/wide") == before
    finish(page, "Delete in steps")
    assert document(node, f"{top}/wide") is None

    press(page, "History")
    press(page, f"Restore {top}/wide")
    expect(page.get_by_role("dialog")).to_contain_text("too large for one transaction")
    finish(page, "Restore in steps")
    assert document(node, f"{top}/wide") == before
