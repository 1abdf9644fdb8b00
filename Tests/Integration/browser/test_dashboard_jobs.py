"""Daily work in the dashboard, with an owner's token, and with markup in names and values."""

import json
import re
import subprocess
from urllib.parse import quote

import pytest
from harness import aviary
from harness.access import token_of
from harness.client import acl, znode
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import DESKTOP, examine, finish, press, sign_in, type_value
from .team import BOB, MARKUP, ODD, document
from .team import enter as enter
from .team import node as node
from .team import top as top


def test_keys_and_search_lead_through_the_subtree_of_the_token(node, top, enter):
    page = enter("tree/")
    expect(page.get_by_role("heading", level=1)).to_have_text("/team")
    page.get_by_role("treeitem", name=top[6:]).click()
    expect(page.get_by_role("treeitem", name="db")).to_be_visible()
    for key in ("ArrowDown", "ArrowDown", "ArrowRight"):
        page.keyboard.press(key)
    expect(page.get_by_role("treeitem", name="host")).to_contain_text(MARKUP)
    for key in ("ArrowRight", "Enter"):
        page.keyboard.press(key)
    expect(page.locator("pre.value")).to_have_text(MARKUP)
    press(page, "Copy as curl")
    command = page.locator("dialog pre").inner_text()
    assert token_of("alice") not in command
    answer = subprocess.check_output(
        ["sh", "-c", command], env=aviary.environment() | {"AVIARY_TOKEN": token_of("alice")}
    )
    assert json.loads(answer)["text"] == MARKUP
    finish(page, "Close")
    node.http.delete(znode(f"{top}/db/pool"), **BOB).expect(204)
    expect(page.get_by_role("treeitem", name="pool")).to_have_count(0)
    page.get_by_role("searchbox").fill("ONERROR")
    page.get_by_role("link", name=top, exact=True).click()
    press(page, "Size")
    expect(page.get_by_text("4 znodes")).to_be_visible()
    examine(page, "search")


def test_sizes_show_the_child_with_the_most_znodes_and_what_is_left_out(node, top, enter):
    content = {f"key{n}": "value" for n in range(25)} | {"queue": dict.fromkeys("abcdefghij", "")}
    node.http.put("/v1/documents" + quote(f"{top}/full"), content, **BOB).expect(200)
    page = enter(f"tree{top}/full")
    press(page, "Size")
    expect(page.get_by_text("Not listed: 6 children, with 6 znodes and 30 B.")).to_be_visible()
    expect(page.get_by_role("cell", name="queue")).to_be_visible()


def test_create_copy_and_move(node, top, enter):
    readers = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["read", "admin"]}]
    node.http.put(acl(f"{top}/db/host"), readers, **BOB).expect(200)
    page = enter("tree" + top)
    press(page, "New znode")
    page.get_by_role("textbox", name="Name").fill("../b/c")
    press(page, "Create")
    expect(page.get_by_role("alert")).to_contain_text("no name in it")
    page.get_by_role("textbox", name="Name").fill("a/b/c")
    finish(page, "Create")
    expect(page.get_by_role("treeitem", selected=True)).to_have_text("c")
    before = document(node, top)
    assert before["a"] == {"b": {"c": ""}}
    page.get_by_role("link", name=top[6:]).click()
    for action, source, to in (
        ("Copy", top, "/team/copy"),
        ("Move", "/team/copy", "/team/new/place"),
    ):
        expect(page.get_by_role("heading", level=1)).to_have_text(source)
        press(page, action)
        page.get_by_label("New path").fill("/team")
        press(page, action)
        expect(page.get_by_role("alert")).to_contain_text("Nothing was changed")
        page.get_by_label("New path").fill(to)
        finish(page, action)
    assert [document(node, path) for path in (top, "/team/copy", to)] == [before, None, before]
    assert node.http.get(acl(f"{to}/db/host"), **BOB).json == readers


def test_upload_and_download(node, top, enter):
    page = enter("tree" + top)

    def upload(kind, content, *buttons):
        press(page, "Upload")
        page.get_by_label("File").set_input_files(
            {"name": "<u>.bin", "mimeType": "", "buffer": content}
        )
        page.get_by_label("Use it as").select_option(kind)
        finish(page, "Continue", *buttons)

    upload("document", '{"db": {"pool": 30}}\r\n'.encode("utf-16"), "Upload")
    with page.expect_download() as download:
        press(page, "Download")
        finish(page, "Download")
    assert json.loads(download.value.path().read_text())["db"] == {"host": MARKUP, "pool": 30}
    page.get_by_role("treeitem", name="db").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(f"{top}/db")
    # A value changes the type of a folder, so the first attempt is refused.
    upload("value", MARKUP.encode(), "Upload", "Upload")
    assert document(node, top)["db"]["."] == MARKUP
    upload("child", bytes(range(256)))
    expect(page.locator("pre.hex")).to_be_visible()
    with page.expect_download() as download:
        press(page, "Download")
    assert download.value.path().read_bytes() == bytes(range(256))


def test_editor_warns_formats_and_asks(node, top, enter):
    node.http.put(znode(f"{top}/{ODD}"), '{"limit":5}\r\n', **BOB).expect(200)
    page = enter(f"tree{top}/{ODD}")
    press(page, "Edit")
    type_value(page, '{"limit": 6,')
    expect(page.get_by_text("This is not valid JSON")).to_be_visible()
    questions = []
    page.on("dialog", lambda dialog: questions.append(dialog.message) or dialog.dismiss())
    for _ in range(3):
        page.keyboard.press("Escape")
    assert questions == ["Discard your changes?"] * 3
    type_value(page, '{"limit":12345678901234567890}')
    press(page, "Format")
    expect(page.locator(".cm-number")).to_have_text("12345678901234567890")
    press(page, "Review")
    expect(page.locator("dialog del")).to_contain_text('"limit": 5')
    finish(page, "Save")
    assert document(node, top)[ODD] == '{\r\n  "limit": 12345678901234567890\r\n}'


def test_folder_as_one_document(node, top, enter):
    page = enter("tree" + top)
    press(page, "Edit as document")
    type_value(page, json.dumps({"db": {"host": MARKUP, "pool": 30}}, indent=2))
    press(page, "Review")
    expect(page.locator("dialog .change")).to_have_text([f"delete{top}/{ODD}", f"set{top}/db/pool"])
    examine(page, "editor")
    node.http.put(znode(f"{top}/late"), "x", **BOB).expect(201)
    finish(page, "Save")
    assert document(node, top) == {"db": {"host": MARKUP, "pool": "30"}, "late": "x"}


def test_undo_and_restore(node, top, enter):
    before = document(node, top)
    mistake = node.http.put(znode(f"{top}/{ODD}"), MARKUP, **BOB).zxid
    node.http.delete(znode(f"{top}/db", recursive=True), **BOB).expect(204)
    page = enter("tree" + top)
    press(page, "History")
    entry = page.locator("article", has_text=mistake)
    for text in ("bob", '- {"limit":5}', f"+ {MARKUP}"):
        expect(entry).to_contain_text(text)
    examine(page, "subtree-history")
    press(page, f"Undo {mistake}")
    finish(page, "Undo")
    expect(page.locator("article").first).to_contain_text("alice")
    press(page, f"Restore {top}/db")
    finish(page, "Restore")
    assert document(node, top) == before
    press(page, f"Undo {mistake}")
    expect(page.get_by_role("alert")).to_contain_text("changed")
    finish(page, "Close")
    # As ZooKeeper's clients do it.
    for name in ("/db/host", "/db/pool", "/db", f"/{ODD}", ""):
        node.http.delete(znode(top + name), **BOB).expect(204)
    press(page, "5 newer changes")
    press(page, f"Restore {top}")
    finish(page, "Restore")
    assert document(node, top) == before


def test_focus_survives_an_undo(node, top, enter):
    changes = [node.http.put(znode(f"{top}/{n}"), "", **BOB).zxid for n in range(20)]
    page = enter("tree" + top)
    press(page, "History")
    press(page, f"Undo {changes[-1]}")
    finish(page, "Undo")
    newest = page.locator("article").first
    expect(newest).to_contain_text("alice")
    expect(newest.get_by_role("button", name="Back to this state")).to_have_count(0)
    expect(page.get_by_role("button", name=f"Undo {changes[-1]}")).to_be_focused()
    # The last entry leaves the list.
    press(page, f"Undo {changes[1]}")
    finish(page, "Undo")
    expect(page.locator(".history")).to_be_focused()


def test_locks_and_sessions_have_names(node, top, enter):
    opened = eventually(
        lambda: node.http.post("/v1/sessions", {"timeout": "10m"}, **BOB).expect(201).json,
        "a session",
    )
    node.http.post(
        "/v1/locks" + quote(top + "/lock"), {"value": MARKUP}, Aviary_Session=opened["token"], **BOB
    ).expect(201)
    expect(enter("live").get_by_role("row", name="active")).to_contain_text(MARKUP + "bob")
    page = enter("live", "bob")
    expect(page.get_by_role("row", name="10 min")).to_contain_text("bob")
    press(page, "Release")
    finish(page, "Release")
    expect(page.get_by_text("No lock is held")).to_be_visible()


@pytest.mark.long
def test_ten_tabs(node, top, browser):
    with browser.new_context(viewport=DESKTOP) as context:
        for _ in range(10):
            page = context.new_page()
            page.goto(f"http://127.0.0.1:{node.seat.http}/#/tree{quote(top)}/db/pool")
            expect(page.get_by_role("dialog")).to_be_visible()
            sign_in(page, token_of("alice"))
            expect(page.locator("pre.value")).to_have_text("20")
        node.http.put(znode(f"{top}/db/pool"), "21", **BOB).expect(200)
        for page in context.pages:
            expect(page.locator("pre.value")).to_have_text("21")
        eventually(
            lambda: len(node.http.get("/v1/watchers", **BOB).json["watchers"]) <= 2, "two stream"
        )


def test_an_outage_is_told_truly_and_stays_in_the_timeline(make_ensemble, visit):
    ensemble = make_ensemble()
    ensemble[1].http.put(znode("/a"), "old").expect(201)

    def policy():
        return ensemble[1].http.get("/").headers["Content-Security-Policy"]

    # Without a leader, the page tries the others. A node lists them a moment after their start.
    eventually(lambda: all(f":{each.seat.http}" in policy() for each in ensemble), "all are listed")
    page = visit(ensemble[1], "tree/a")
    sign_in(page)
    press(page, "Edit")
    type_value(page, "new")
    for number in (2, 3):
        ensemble[number].kill()
    expect(page.locator("#connection")).to_contain_text("No leader")
    press(page, "Review")
    press(page, "Save")
    expect(page.locator("dialog [role=alert]")).to_contain_text(
        "There is no leader. Nothing was changed."
    )
    page.on("dialog", lambda dialog: dialog.accept())
    page.get_by_role("dialog").get_by_role("link", name="See what is wrong").click()
    page.get_by_role("link", name="page on recovery").first.click()
    expect(
        page.get_by_role("heading", name="Disaster recovery: a majority is lost")
    ).to_be_visible()
    examine(page, "help")
    ensemble.start(2, 3).wait_ready()
    page = visit(ensemble[1])
    for text in ("Node 2 has stopped.", "There is no leader.", "Node 3 is back."):
        expect(page.locator(".timeline")).to_contain_text(text)
    page.locator(".plot").first.hover()
    expect(page.locator("figcaption").first).to_contain_text(re.compile(r"at \d\d:\d\d:\d\d"))
    expect(page.locator(".member").last).to_contain_text(
        re.compile(r"CPU\d+ %Memory[\d.]+ MiBUptime.*Backupnone")
    )


def test_a_new_znode_gets_an_acl_and_its_undo_a_warning(node, top, enter):
    page = enter("tree" + top)
    press(page, "New znode")
    page.get_by_role("textbox", name="Name").fill("secret")
    page.get_by_text("Protect it with an ACL").click()
    press(page, "Add an entry")
    page.get_by_label("Identity").fill("127.0.0.1")
    examine(page, "new-znode-with-acl")
    finish(page, "Create")
    readers = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["read"]}]
    assert node.http.get(acl(f"{top}/secret"), **BOB).json == readers
    press(page, "History")
    page.get_by_role("button", name="Undo").click()
    expect(page.get_by_role("dialog")).to_contain_text(f"delete{top}/secret")
