"""The dashboard's page Access, and signing in with the ensemble's tokens."""

import re

import pytest
from harness.access import admin_token, bearer, token_of, write_tokens
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import examine, finish, press, sign_in

BOB = bearer(token_of("bob"))


@pytest.fixture
def settings(tmp_path):
    return {"http.tokens": write_tokens(tmp_path / "tokens", alice="owner /<b>team", bob="admin")}


def open_access(visit, node, token):
    page = visit(node, "access")
    expect(page.get_by_role("dialog")).to_contain_text("aviary access add NAME admin")
    page.get_by_label("Keep me signed in").check()
    sign_in(page, token)
    return page


def take_token(page):
    token = page.locator(".token").inner_text()
    finish(page, "Close")
    assert token not in page.content()
    return token


def whoami(node, token):
    return node.http.get("/v1/whoami", **bearer(token))


def test_tokens_are_taken_over_added_replaced_and_revoked(make_ensemble, settings, visit):
    node = make_ensemble(("aviary",), settings)[1]
    page = open_access(visit, node, token_of("bob"))
    expect(page.locator("section").first.get_by_role("row", name="owner:/<b>team")).to_contain_text(
        "in the tokens file"
    )
    press(page, "Turn on replicated access")
    for text in ("cannot be undone", "refuses ZooKeeper", "alice, bob"):
        expect(page.get_by_role("dialog")).to_contain_text(text)
    assert not node.http.get("/v1/access", **BOB).json["replicated"]
    finish(page, "Turn on")

    press(page, "New token")
    page.get_by_label("Name").fill("alice")
    page.get_by_label("Subtree").fill("/shared")
    press(page, "Add a right")
    page.get_by_label("Role").last.select_option("owner")
    page.get_by_label("Subtree").last.fill("/app")
    page.get_by_label("Expires in").fill("30d")
    press(page, "Create")
    expect(page.get_by_role("alert")).to_contain_text("exists")
    examine(page, "new-token")
    page.get_by_label("Name").fill("ci+1@shop")
    press(page, "Create")
    first = take_token(page)
    grants = whoami(node, first).json["subtrees"]
    assert {each["path"]: each["role"] for each in grants} == {"/shared": "read", "/app": "owner"}

    press(page, "Replace ci+1@shop")
    page.get_by_label("Overlap").fill("1h")
    press(page, "Replace")
    tokens = (first, take_token(page))
    rows = page.locator("section").first.get_by_role("row", name="ci+1@shop")
    expect(rows).to_have_count(2)
    expect(rows.filter(has_text="never")).to_have_count(0)
    assert [whoami(node, token).json["subtrees"] for token in tokens] == [grants, grants]
    examine(page, "access")
    press(page, "Revoke ci+1@shop")
    finish(page, "Revoke")
    expect(rows).to_have_count(0)
    assert [whoami(node, token).status for token in tokens] == [401, 401]


def hold_answer_to_post(route, held):
    if route.request.method != "POST":
        route.fallback()
        return
    answer = route.fetch()
    held.append(lambda: route.fulfill(response=answer))


def test_replacing_and_revoking_your_own_token(make_ensemble, settings, visit):
    node = make_ensemble(("aviary",), settings)[1]
    node.http.put("/v1/access", **BOB).expect(200)
    page = open_access(visit, node, token_of("bob"))
    press(page, "Replace bob")
    # The page's next poll is refused before the new token arrives.
    held = []
    page.route("**/v1/access", lambda route: hold_answer_to_post(route, held))
    press(page, "Replace")
    eventually(lambda: page.evaluate("!sessionStorage.length") and held, "the old token is dropped")
    held[0]()
    take_token(page)
    whoami(node, token_of("bob")).expect(401)
    page.reload()
    press(page, "Revoke bob")
    expect(page.get_by_role("dialog")).to_contain_text("locks you out")
    press(page, "Revoke")
    expect(page.get_by_role("dialog", name="Sign in")).to_be_visible()
    sign_in(page, token_of("alice"))
    expect(page.get_by_text("Sign in as an administrator")).to_be_visible()
    expect(page.get_by_role("link", name="Access")).to_have_count(0)


def test_absent_members_are_named_and_503_keeps_the_sign_in(make_ensemble, settings, visit):
    ensemble = make_ensemble(settings=settings)
    node, (absent, other) = ensemble.leader(), ensemble.followers()
    root = bearer(admin_token(node))
    eventually(lambda: node.http.put("/v1/access", **root).expect(200), "all members are known")
    token = node.http.post("/v1/access", {"name": "carol", "rights": ["admin"]}, **root).json[
        "token"
    ]
    page = open_access(visit, node, token)
    absent.kill()
    press(page, "Revoke alice")
    with page.expect_response("**/v1/access/alice*") as revocation:
        press(page, "Revoke")
    # A running member is listed too if its report is late.
    unconfirmed = revocation.value.json()["unconfirmed"]
    assert absent.id in unconfirmed
    listed = ", ".join(map(str, unconfirmed))
    expect(page.get_by_text(f"have not confirmed the change: {listed}.")).to_be_visible()
    other.kill()
    node.kill()
    node.start()
    eventually(lambda: whoami(node, token).status == 503, "the node waits for a leader")
    page.reload()
    expect(page.get_by_text("cannot check the ensemble")).to_be_visible()
    other.start()
    expect(page.locator("section").first.get_by_role("row", name="carol")).to_be_visible()
    expect(page.get_by_role("dialog")).to_have_count(0)


def test_the_tree_marks_a_public_folder(make_ensemble, settings, visit):
    node = make_ensemble(("aviary",), settings)[1]
    page = open_access(visit, node, token_of("bob"))
    press(page, "Turn on replicated access")
    finish(page, "Turn on")
    for name in ("flags", "flags2"):
        node.http.put(f"/v1/documents/{name}", {"dark": "on"}, **BOB).expect(200)
    node.http.put("/v1/public/flags", **BOB).expect(200)
    page.evaluate("location.hash = '#/tree/flags/dark'")
    expect(page.get_by_role("treeitem", name=re.compile(r"^\W*flags(?!2)"))).to_contain_text(
        "public"
    )
    expect(page.get_by_text("/flags is public")).to_be_visible()
    examine(page, "public-folder")
    page.get_by_role("treeitem", name="flags2").click()
    expect(page.get_by_text("is public")).to_have_count(0)
