"""Going back, editing and deleting in Chromium, with a person who reads each question for 3 s."""

import json
import re

import pytest
from harness.application import CACHE, CONFIG, COUNTER, HEARTBEAT, QUEUE, RESULT, SETTINGS
from harness.busy import busy_ensemble
from harness.client import document, znode
from playwright.sync_api import expect

from .dashboard import DESKTOP, examine, finish, press, sign_in, type_value

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    with busy_ensemble(tmp_path_factory.mktemp("busy")) as running:
        yield running


@pytest.fixture
def http(ensemble):
    with ensemble.members[0].client(ensemble.token) as client:
        client.put(document(CONFIG), SETTINGS, If_Match="*").expect(200)
        yield client
    ensemble.app.check()


@pytest.fixture
def enter(ensemble, http, browser):
    page = browser.new_page(viewport=DESKTOP, ignore_https_errors=True)
    errors = []
    page.on("pageerror", errors.append)

    def open_page(path):
        page.goto(f"https://127.0.0.1:{ensemble.members[0].port}/#/tree{path}")
        expect(page.get_by_role("dialog")).to_be_visible()
        sign_in(page, ensemble.token)
        return page

    yield open_page
    page.close()
    assert not errors


def read(page):
    page.wait_for_timeout(3000)


def settings(http):
    return http.get(document(CONFIG, consistency="linearizable")).expect(200).json


def ask_to_roll_back_a_mistake(page, http):
    press(page, "History")
    newest = page.locator("article").first
    expect(newest).to_be_visible()
    http.put(znode(f"{CONFIG}/color"), "red").expect(200)
    read(page)
    newest.get_by_role("button", name="Back to this state").click()
    expect(page.get_by_role("dialog")).to_contain_text(f"{CONFIG}/color")


def test_the_history_holds_still(enter):
    page = enter("/app")
    press(page, "History")
    undo = page.get_by_role("button", name="Undo").first
    seen = (undo.get_attribute("aria-label"), undo.bounding_box())
    read(page)
    newer = page.get_by_role("button", name=re.compile(r"^[\d,+]+ newer changes$"))
    expect(newer).to_be_visible()
    assert (undo.get_attribute("aria-label"), undo.bounding_box()) == seen
    examine(page, "busy-history")
    newer.click()
    expect(undo).not_to_have_attribute("aria-label", seen[0])


def test_a_narrow_rollback(enter, http):
    page = enter(CONFIG)
    ask_to_roll_back_a_mistake(page, http)
    read(page)
    finish(page, "Roll back")
    assert settings(http) == SETTINGS


def test_a_rollback_leaves_out_what_is_ticked(enter, http):
    page = enter("/app")
    ask_to_roll_back_a_mistake(page, http)
    in_use = page.get_by_role("group", name="In use")
    for text in (QUEUE, COUNTER, "by "):
        expect(in_use).to_contain_text(text)
    examine(page, "busy-rollback")
    for path in (COUNTER, HEARTBEAT, QUEUE, RESULT):
        page.get_by_label(f"Leave out {path}", exact=True).first.check()
    read(page)
    press(page, "Roll back")
    # Each new key of the cache has another name.
    expect(page.get_by_role("alert").locator(".path")).to_have_text([CACHE])
    page.get_by_role("alert").get_by_label(f"Leave out {CACHE}").check()
    read(page)
    finish(page, "Roll back")
    assert settings(http) == SETTINGS


def test_a_rollback_names_what_has_changed_and_offers_to_leave_it_out(enter, http):
    page = enter("/app")
    ask_to_roll_back_a_mistake(page, http)
    read(page)
    press(page, "Roll back")
    changed = page.get_by_role("alert")
    expect(changed.locator(".path")).to_have_text([CACHE, COUNTER, HEARTBEAT, QUEUE, RESULT])
    assert settings(http)["color"] == "red"
    changed.get_by_role("button", name="Leave them all out").click()
    expect(page.get_by_role("dialog")).to_contain_text("creates 0, changes 1 and deletes 0")
    expect(page.locator("dialog .edits .path").first).to_have_text(f"{CONFIG}/color")
    examine(page, "busy-rollback-again")
    read(page)
    finish(page, "Roll back")
    assert settings(http) == SETTINGS


def test_an_undo_among_the_noise(enter, http):
    page = enter("/app")
    expect(page.get_by_role("button", name="Edit as document")).to_be_visible()
    mistake = http.put(znode(f"{CONFIG}/color"), "red").expect(200).zxid
    press(page, "History")
    articles = page.locator("article")
    expect(articles.first).to_be_visible()
    while not articles.filter(has_text=mistake).count():
        count = articles.count()
        press(page, "Older changes")
        expect(articles).not_to_have_count(count)
    read(page)
    press(page, f"Undo {mistake}")
    read(page)
    finish(page, "Undo")
    assert settings(http) == SETTINGS


def test_an_undo_lists_the_ephemerals_that_it_skips(enter, http):
    session = http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]
    instance = f"{CONFIG}/db/instance"
    http.put(znode(instance, mode="ephemeral"), "x", Aviary_Session=session).expect(201)
    mistake = http.delete(znode(f"{CONFIG}/db", recursive=True)).expect(204).zxid
    page = enter(CONFIG)
    press(page, "History")
    press(page, f"Undo {mistake}")
    expect(page.locator("dialog .change").last).to_have_text(f"skip{instance}")
    examine(page, "undo-skips")
    read(page)
    finish(page, "Undo")
    assert settings(http) == SETTINGS


def test_an_edit_of_the_whole_document(enter, http):
    page = enter("/app")
    press(page, "Edit as document")
    expect(page.locator(".CodeMirror")).to_be_visible()
    edited = json.loads(page.locator(".CodeMirror").evaluate("each => each.CodeMirror.getValue()"))
    edited["config"] = {"color": "green", "db": {"host": "a"}}
    type_value(page, json.dumps(edited))
    press(page, "Review")
    read(page)
    changes = page.locator("dialog .change")
    expect(changes).to_have_text([f"delete{CONFIG}/db/pool", f"set{CONFIG}/color"])
    finish(page, "Save")
    assert settings(http) == edited["config"]


def test_the_deletion_of_a_key_that_keeps_changing(enter, http):
    before = http.get(znode(HEARTBEAT)).expect(200).json["stat"]["czxid"]
    page = enter(HEARTBEAT)
    press(page, "Delete")
    read(page)
    press(page, "Delete")
    expect(page.locator("dialog ins")).to_contain_text("beat")
    examine(page, "delete-anyway")
    assert http.get(znode(HEARTBEAT)).expect(200).json["stat"]["czxid"] == before
    read(page)
    finish(page, "Delete anyway")
    after = http.get(znode(HEARTBEAT)).expect(200, 404)
    assert after.status == 404 or after.json["stat"]["czxid"] > before


def test_the_deletion_of_a_quiet_folder(enter, http):
    page = enter(f"{CONFIG}/db")
    press(page, "Delete")
    page.get_by_label("To confirm").fill("db")
    read(page)
    finish(page, "Delete")
    assert settings(http) == {"color": "blue"}
