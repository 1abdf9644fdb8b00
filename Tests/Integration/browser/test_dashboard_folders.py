"""Folders in the dashboard: their documents, quotas and registrations, and the search."""

import re
from urllib.parse import quote

from harness.client import acl, znode
from playwright.sync_api import expect

from .dashboard import examine, finish, press, type_value
from .team import BOB, MARKUP, ODD, document, open_session, patch
from .team import enter as enter
from .team import node as node
from .team import top as top


def test_values_are_live_and_edited_in_place(node, top, enter):
    page = enter("tree" + top)
    expect(page.locator(".key a")).to_have_text([ODD, "db/", "host", "pool"])
    expect(page.locator("button.leaf")).to_have_text(['{"limit":5}', MARKUP, "20"])
    expect(page.locator("pre.value")).to_have_count(0)
    press(page, "20 number")
    field = page.get_by_label(f"Value of {top}/db/pool")
    field.fill("30")
    patch(node, top, {ODD: None, "a": "one\r\ntwo", "db": {".": "own", "pool": 25}})
    expect(page.locator("button.leaf")).to_have_text([r"one\r\ntwo", "own", MARKUP])
    expect(field).to_be_focused()
    field.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("Another client has changed")
    expect(page.locator(".diff > *")).to_have_text(["- 25", "+ 30"])
    assert document(node, top)["db"]["pool"] == "25"
    examine(page, "folder")
    field.press("Enter")
    expect(page.get_by_role("button", name="30")).to_be_focused()
    page.keyboard.press("Enter")
    field.fill("40")
    field.press("Escape")
    page.get_by_title(f"Edit {top}/a").click()
    expect(page.get_by_role("dialog")).to_contain_text("Windows line ends are kept")
    finish(page, "Cancel")
    assert document(node, top)["db"] == {".": "own", "host": MARKUP, "pool": "30"}


def test_the_rest_of_a_folder_is_shown_and_edited(node, top, enter):
    patch(node, top, {"secrets": {"pw": "s3cret"}})
    rights = [
        {"scheme": "right", "id": f"read:{top}/secrets", "perms": ["read"]},
        {"scheme": "right", "id": f"write:{top}/secrets", "perms": ["read", "write"]},
    ]
    for path in ("secrets", "secrets/pw"):
        node.http.put(acl(f"{top}/{path}"), rights, **BOB).expect(200)
    page = enter("tree" + top)
    expect(page.locator(".contents")).to_contain_text(f"You need the right read:{top}/secrets")
    expect(page.locator("button.leaf")).to_have_text(['{"limit":5}', MARKUP, "20"])
    examine(page, "hidden-part")
    press(page, "Edit as document")
    type_value(page, '{"db": {"pool": 21}}')
    press(page, "Review")
    finish(page, "Save")
    assert document(node, top) == {"db": {"pool": "21"}, "secrets": {"pw": "s3cret"}}

    page = enter(f"tree{top}/secrets", "bob")
    expect(page.get_by_label("Znode", exact=True)).to_contain_text(
        f"Reading needs the right read:{top}/secrets. Writing needs the right write:{top}/secrets."
    )
    expect(page.get_by_text("s3cret")).to_have_count(0)
    examine(page, "protected-folder")


def test_large_folders_list_their_children(node, top, enter):
    patch(node, top, {"many": {f"{n:04}": "x" for n in range(1001)}})
    page = enter("tree" + top)
    expect(page.get_by_text("too large to show as a document")).to_be_visible()
    page.get_by_role("link", name="many/").click()
    expect(page.get_by_text("its first 100 children")).to_be_visible()
    patch(node, top, {"many": {"0000": "changed"}})
    expect(page.locator(".leaf").first).to_have_text("changed")


def test_quota_of_a_folder_and_of_its_parent(node, top, enter):
    node.http.put("/v1/quotas" + quote(top), {"maxZnodes": 6, "maxBytes": 1024}, **BOB).expect(200)
    page = enter("tree" + top)
    expect(page.locator(".quota")).to_contain_text("5 of 6")
    patch(node, top, {"last": ""})
    expect(page.locator(".quota")).to_contain_text("6 of 6 full")
    examine(page, "quota")
    page.get_by_role("link", name="db/").click()
    expect(page.locator(".quota")).to_contain_text(f"Quota of {top}")


def test_search_finds_paths_and_values(node, top, enter):
    patch(node, top, {"cache": {"server": "Redis-1"}, "mail": {"server": "smtp"}})
    page = enter("tree" + top)
    cache, mail = f"{top}/cache/server", f"{top}/mail/server"
    for text, paths in {
        "cache/server": [cache],
        "AIL/ser": [mail],
        "search*/*/server": [cache, mail],
        "cache/": [cache],
        mail: [mail],
    }.items():
        page.get_by_role("searchbox").fill(text)
        expect(page.locator(".matches a")).to_have_text(paths)
    page.get_by_role("searchbox").fill("redis")
    expect(page.get_by_text("No path contains this")).to_be_visible()
    page.get_by_label("Search in").select_option("value")
    expect(page.locator(".matches > *")).to_have_text([cache, "Redis-1"])


def test_services_come_and_go(node, top, enter):
    page = enter("services")
    page.get_by_label("Registrations below").fill(top)
    press(page, "Show")
    expect(page.get_by_text(f"Nothing is registered below {top}")).to_be_visible()
    session = open_session(node)
    headers = {"Aviary-Session": session["token"], **BOB}
    node.http.post("/v1/locks" + quote(f"{top}/lock"), {}, **headers).expect(201)
    patch(node, top, {"mail": {"fixed": "https://mail.test"}})
    for name, value in {
        "web/1": "10.0.0.7:80",
        "web/2": '{"address": "10.0.0.8", "port": 81}',
        f"worker/{ODD}": "",
    }.items():
        node.http.put(
            znode(f"{top}/{name}", mode="ephemeral", parents=True), value, **headers
        ).expect(201)
    expect(page.get_by_role("heading", level=2)).to_have_text(["mail", "web", "worker"])
    expect(page.locator("td:nth-child(2)")).to_have_text(
        ["https://mail.test:443 persistent", "10.0.0.7:80", "10.0.0.8:81", "none"]
    )
    expect(page.locator("td").last).to_have_text(re.compile(r"^\d+ s$"))
    examine(page, "services")
    node.http.delete(f"/v1/sessions/{session['id']}", **headers).expect(204)
    expect(page.locator("main .pill")).to_have_text(
        ["0 instances", "1 instance", "0 instances", "0 instances"]
    )


def test_a_key_keeps_its_type_and_its_name(node, top, enter):
    def edit(name, text):
        page.get_by_title(f"Edit {top}/{name}").click()
        page.get_by_label(f"Value of {top}/{name}").fill(text)
        page.keyboard.press("Enter")

    target = f"/v1/documents{quote(top)}?values=exact"
    body = {"on": True, "zip": "01234", "pin": "1234", "a/b": "x"}
    node.http.put(target, body, **BOB, **{"If-Match": "*"}).expect(200)
    page = enter("tree" + top)
    expect(page.locator(".key a")).to_have_text(["a/b", "on", "pin", "zip"])
    edit("zip", "10115")
    expect(page.locator("[data-type=string]")).to_have_text(["1234", "10115"])
    edit("on", "False")
    expect(page.get_by_role("alert")).to_contain_text("true or false. Save again to change")
    expect(page.locator("body")).not_to_contain_text("/note")
    examine(page, "types")
    page.keyboard.press("Escape")
    page.locator(".key a", has_text="pin").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(f"{top}/pin")
    press(page, "Move")
    page.get_by_label("New path").fill(f"{top}/code")
    finish(page, "Move")
    wanted = {"on": True, "zip": "10115", "code": "1234", "a/b": "x"}
    assert node.http.get(target, **BOB).json == wanted
    page.get_by_label("Search", exact=True).fill("a/b")
    expect(page.locator(".matches")).to_contain_text(f'{top}/"a/b"')


def test_retyping_needs_a_second_save(node, top, enter):
    page = enter(f"tree{top}/db")
    page.get_by_title(f"Edit {top}/db/pool").click()
    page.get_by_label(f"Value of {top}/db/pool").fill("1.10")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("Save again to make it a string")
    page.keyboard.press("Enter")
    expect(page.locator("[data-type=string]")).to_have_text(["1.10"])
