"""A wall board, while the members return after all have died."""

from harness.recommended import start
from playwright.sync_api import expect

from .dashboard import DESKTOP, sign_in


def test_the_first_node_that_returns_says_that_there_is_no_leader(recommended, browser):
    first, *others = recommended.members
    with browser.new_page(viewport=DESKTOP, ignore_https_errors=True) as page:
        page.goto(f"https://127.0.0.1:{first.port}/")
        expect(page.get_by_role("dialog")).to_be_visible()
        sign_in(page, recommended.token)
        title = page.get_by_role("heading", level=1)
        expect(title).to_have_text("Healthy")
        for node in recommended.members:
            node.process.kill()
        expect(title).to_have_text("No node answers")
        first.process.start()
        expect(title).to_have_text("There is no leader")
        start(*others)
        expect(title).to_have_text("Healthy")
        expect(page.locator(".timeline")).to_contain_text("Too few nodes were running")
