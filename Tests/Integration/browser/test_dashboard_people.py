"""Masks, messages, and two people in one document."""

import pytest
from harness.client import znode
from playwright.sync_api import expect

from .dashboard import examine, finish, press, put, sign_in, type_value

ALL = ["read", "write", "create", "delete", "admin"]


@pytest.fixture(scope="module")
def node(make_shared_ensemble):
    return make_shared_ensemble(["aviary"], settings={"cluster.id": "staging"})[1]


def test_protected_values_are_masked_until_a_click(node, visit):
    put(node, "/vault/pw", "hunter2")
    put(node, "/vault/host", "db1")
    page = visit(node, "tree/vault")
    sign_in(page)
    expect(page.locator(".document")).to_contain_text("hunter2")
    for path in ("/vault/pw", "/vault"):
        node.http.put(f"/v1/acl{path}", [{"scheme": "ip", "id": "127.0.0.1", "perms": ALL}]).expect(
            200
        )
    expect(page.locator("main")).not_to_contain_text("hunter2")
    press(page, "More")
    examine(page, "masked")
    press(page, "New znode")
    expect(page.locator("dialog details")).to_have_attribute("open", "")
    finish(page, "Cancel")
    for view in ("History", "Value"):
        press(page, view)
        mask = page.get_by_role("button", name="Show the protected value of /vault/pw")
        expect(mask).to_be_visible()
        expect(page.locator("main")).not_to_contain_text("hunter2")
        mask.click()
        expect(page.locator("main")).to_contain_text("hunter2")


def test_a_hidden_znode_does_not_stop_the_tree(node, visit):
    put(node, "/hidden/pw")
    node.http.put("/v1/acl/hidden", [{"scheme": "x509", "id": "CN=a", "perms": ALL}]).expect(200)
    page = visit(node, "tree/hidden/pw")
    expect(page.get_by_role("tree")).to_contain_text("hidden")
    put(node, "/later", "seen")
    expect(page.get_by_role("tree")).to_contain_text("seen")
    expect(page.get_by_role("alert")).to_have_count(0)


def test_edits_of_different_keys_merge_and_have_a_message(node, visit):
    target = "/v1/documents/app?values=exact"
    node.http.put(target, {"a": 1, "b": 1, "c": None, "d": 1}).expect(200)
    page = visit(node, "tree/app")
    sign_in(page)
    press(page, "Edit as document")
    type_value(page, '{"a":1.10,"b":1,"c":null}')
    node.http.patch(target, b'{"b":2.50}').expect(200)
    page.get_by_label("Message").fill("<b>für 100%")
    finish(page, "Review", "Save")
    assert node.http.get(target).body == b'{"a":1.10,"b":2.50,"c":null}\n'
    press(page, "History")
    expect(page.locator(".message")).to_have_text("<b>für 100%")
    examine(page, "message")
    press(page, "Compare versions")
    expect(page.locator("dialog ins").first).to_contain_text('"a": 1.10')


def test_a_service_without_instances_stays(node, visit):
    put(node, "/services/web/1", "10.0.0.7:80")
    node.http.delete(znode("/services/web/1"))
    expect(visit(node, "services").get_by_label("/services/web")).to_contain_text("0 instances")
