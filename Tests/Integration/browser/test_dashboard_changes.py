"""Changes in the dashboard: their differences, versions and authors."""

from urllib.parse import quote

from harness.client import acl, znode
from playwright.sync_api import expect

from .dashboard import examine, finish, press
from .team import BOB, MARKUP, document, open_session, patch
from .team import enter as enter
from .team import node as node
from .team import top as top


def test_invisible_characters_are_shown(node, top, enter):
    for value in ("pg-1", "pg-1\r", "\u202e1-gp", "pg\t1 "):
        patch(node, top, {"a\u202eb": value})
    page = enter(f"tree{top}/a\u202eb")
    press(page, "History")
    expect(page.locator("ins")).to_have_text(
        [r"+ pg\t1␣", r"+ \u{202E}1-gp", r"+ pg-1\r", "+ pg-1"]
    )
    expect(page.get_by_role("treeitem", selected=True)).to_contain_text(r"a\u{202E}b")
    assert "\u202e" not in page.locator("body").inner_text()
    examine(page, "invisible")


def test_any_two_versions_are_compared(node, top, enter):
    zxids = [patch(node, top, {"v": value}).zxid for value in ("one", None, "two", MARKUP)]
    page = enter(f"tree{top}/v")
    press(page, "History")
    press(page, "Compare versions")
    lines = page.locator("dialog .diff > *")
    expect(lines).to_have_text(["- two", f"+ {MARKUP}"])
    page.get_by_role("combobox", name="From").select_option(zxids[0])
    expect(lines).to_have_text(["- one", f"+ {MARKUP}"])
    examine(page, "versions")
    page.get_by_role("combobox", name="To").select_option(zxids[1])
    expect(lines).to_have_text(["- one"])


def test_going_back_shows_the_values_of_several_znodes(node, top, enter):
    before = document(node, top)
    page = enter("tree" + top)
    press(page, "History")
    back = page.get_by_role("button", name="Back to this state")
    expect(page.locator("article")).to_have_count(1)
    expect(back).to_have_count(0)
    patch(node, top, {"db": {"host": "bad", "pool": 0}, "new": "x"})
    back.click()
    expect(page.locator("dialog del")).to_have_text(["- x", "- bad", "- 0"])
    expect(page.locator("dialog ins")).to_have_text([f"+ {MARKUP}", "+ 20"])
    examine(page, "rollback")
    finish(page, "Roll back")
    assert document(node, top) == before


def test_an_owner_releases_a_lock_and_sees_authors(node, top, enter):
    token = open_session(node)["token"]
    node.http.post("/v1/locks" + quote(f"{top}/lock"), {}, Aviary_Session=token, **BOB).expect(201)
    page = enter("live")
    expect(page.get_by_text("Waiting for changes")).to_be_visible()
    patch(node, top, {"db": {"pool": 21}})
    press(page, "Release")
    finish(page, "Release")
    expect(page.locator(".events td:last-child")).to_have_text(["alice", "bob"])
    assert document(node, top)["lock"] == ""


def test_the_history_shows_a_change_of_type(node, top, enter):
    zxid = patch(node, top, {"db": {"pool": "20"}}).zxid
    page = enter("tree" + top)
    press(page, "History")
    expect(page.locator("article", has_text=zxid)).to_contain_text("number → string")


def test_a_copy_into_a_protected_folder_asks(node, top, enter):
    everything = ["read", "write", "create", "delete", "admin"]
    entries = [{"scheme": "ip", "id": "127.0.0.1", "perms": everything}]
    node.http.put(znode("/team/vault"), **BOB).expect(201)
    node.http.put(acl("/team/vault"), entries, **BOB).expect(200)
    page = enter("tree" + top)
    page.once("dialog", lambda question: question.accept())
    press(page, "Copy")
    page.get_by_label("New path").fill("/team/vault/copy")
    finish(page, "Copy")
    assert node.http.get(acl("/team/vault/copy/db/host"), **BOB).json == entries
