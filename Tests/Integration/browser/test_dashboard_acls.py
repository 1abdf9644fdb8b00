"""ACLs, passwords and the sign-in of the dashboard."""

from urllib.parse import quote

from harness.access import only_for, token_of
from harness.client import acl, znode
from playwright.sync_api import expect

from .dashboard import examine, finish, press, sign_in
from .team import BOB
from .team import enter as enter
from .team import node as node
from .team import top as top

PASSWORD = "sésame: €"


def review(page, scheme, identity):
    page.get_by_label("Scheme").select_option(scheme)
    page.get_by_label("Identity").fill(identity)
    press(page, "Review")
    expect(page.locator("dialog .diff")).to_be_visible()


def test_locking_yourself_out_needs_consent(node, top, enter):
    page = enter(f"tree{top}/db/pool")
    expect(page.get_by_role("treeitem", selected=True)).to_have_text("pool20")
    press(page, "ACL")
    press(page, "Edit ACL")
    for scheme, identity, warnings in (
        ("ip", "127.0.0.0/9", 0),
        ("ip", "127.128.0.0/9", 1),
        ("ip", "::1", 1),
        ("x509", "CN=billing", 1),
        ("digest", "carol:typed", 1),
    ):
        review(page, scheme, identity)
        expect(page.get_by_text("This locks you out")).to_have_count(warnings)
    expect(page.locator("ins")).to_contain_text(only_for("carol", "typed")[0]["id"])
    page.get_by_label("Identity").fill("carol")
    press(page, "Review")
    expect(page.get_by_role("alert")).to_contain_text("needs a user and a password")
    page.get_by_label("Password").fill(PASSWORD)
    press(page, "Review")
    expect(page.locator("del")).to_contain_text("world anyone")
    examine(page, "lock-out")
    press(page, "Save")
    expect(page.get_by_label("Lock me out")).to_be_focused()
    page.get_by_label("Lock me out").check()
    finish(page, "Save")
    assert node.http.get(acl(f"{top}/db/pool"), **BOB).json == only_for("carol", PASSWORD)
    expect(page.locator("main table")).to_have_count(0)
    expect(page.get_by_role("treeitem", selected=True)).not_to_contain_text("20")


def test_hashes_are_right_at_each_length(node, visit):
    passwords = ["p" * length for length in range(140)]
    script = """async passwords => {
        const { digestOf } = await import('/dashboard/digest.js')
        return passwords.map(password => digestOf('u:' + password))
    }"""
    assert visit(node).evaluate(script, passwords) == [
        only_for("u", each)[0]["id"] for each in passwords
    ]


def test_passwords_open_protected_znodes(node, top, visit):
    path = f"{top}/db/pool"
    node.http.put(acl(path), only_for("carol", PASSWORD), **BOB).expect(200)
    page = visit(node, "tree" + quote(path))
    page.get_by_text("Add a password").click()
    page.get_by_label("User").fill("carol")
    page.get_by_label("Password").fill(PASSWORD)
    sign_in(page, token_of("alice"))
    page.locator("button.mask").click()
    for value in ("21", "22", "23"):
        node.http.put(znode(path), value, **BOB).expect(200)
        expect(page.locator("pre.value")).to_have_text(value)
    press(page, "ACL")
    press(page, "Edit ACL")
    page.get_by_label("write").uncheck()
    press(page, "Review")
    expect(page.locator("dialog .notice")).to_have_text("You lose these permissions: write.")
    node.http.put(acl(path), only_for("carol", PASSWORD) + only_for("dan", "x"), **BOB).expect(200)
    press(page, "Save")
    expect(page.get_by_role("alert")).to_contain_text("Another client was faster")
    press(page, "Review")
    expect(page.locator("del").last).to_contain_text("digest dan:")
    finish(page, "Save")


def test_the_sign_in_survives_a_reload_only_on_request(enter):
    page = enter("ensemble")
    page.reload()
    page.get_by_label("Keep me signed in").check()
    sign_in(page, token_of("alice"))
    page.reload()
    assert page.evaluate("localStorage.length + document.cookie.length") == 0
    press(page, "Sign out alice")
    assert page.evaluate("sessionStorage.length") == 0
