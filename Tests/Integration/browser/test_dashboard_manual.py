"""The manual in the dashboard."""

import shutil
import subprocess
from pathlib import Path

import pytest
from harness.access import write_tokens
from harness.aviary import ROOT
from playwright.sync_api import expect

from .dashboard import PHONE, SCREENSHOTS, examine

DASHBOARD = ROOT / "Sources/CDashboard"

# Opens each page, and returns the links that lead to no heading.
BROKEN_LINKS = """async addresses => {
    const places = new Set(addresses)
    const links = []
    for (const address of addresses) {
        location.hash = address
        await new Promise(resolve => addEventListener('hashchange', resolve, { once: true }))
        for (const heading of document.querySelectorAll('[data-anchor]')) {
            places.add(`${address}#${heading.dataset.anchor}`)
        }
        for (const link of document.querySelectorAll('main a[href^="#"]')) {
            links.push([address, link.getAttribute('href')])
        }
    }
    return links.filter(([, target]) => !places.has(target))
}"""

# The words in tables that are spread over two lines.
BROKEN_WORDS = """() => [...document.querySelectorAll('.manual table')].flatMap(table => {
    const broken = []
    const texts = document.createTreeWalker(table, NodeFilter.SHOW_TEXT)
    while (texts.nextNode()) {
        for (const { 0: word, index } of texts.currentNode.data.matchAll(/[A-Za-z]+/g)) {
            const range = new Range()
            range.setStart(texts.currentNode, index)
            range.setEnd(texts.currentNode, index + word.length)
            if (range.getClientRects().length > 1) broken.push(word)
        }
    }
    return broken
})"""


@pytest.fixture(scope="module")
def node(make_shared_ensemble, tmp_path_factory):
    tokens = write_tokens(tmp_path_factory.mktemp("tokens") / "tokens", bob="admin")
    return make_shared_ensemble(("aviary",), {"http.tokens": tokens})[1]


def test_the_list_of_files_is_current():
    wanted = subprocess.check_output([ROOT / "scripts/embed-files"], text=True)
    assert (DASHBOARD / "embedded.h").read_text() == wanted, "run `make docs`"


def test_markdown_links_and_search(tmp_path):
    folder = shutil.copytree(DASHBOARD / "files", tmp_path / "files")
    (folder / "package.json").write_text('{"type": "module"}')
    tests = shutil.copy(Path(__file__).with_name("manual.test.mjs"), folder)
    subprocess.run(["node", tests], check=True, timeout=60)


def test_reading_without_a_token(node, visit):
    page = visit(node, "help/docs/operations/backup.md")
    expect(page.get_by_role("status")).to_have_text("Not signed in")
    expect(page.get_by_role("dialog")).to_have_count(0)
    title = page.get_by_role("heading", level=2).last.inner_text()
    heading = page.get_by_role("heading", name=title, exact=True)
    examine(page, "manual")

    page.get_by_role("link", name="Manual", exact=True).click()
    page.get_by_text("All pages", exact=True).click()
    addresses = page.locator("details a").evaluate_all("links => links.map(link => link.hash)")
    assert len(addresses) == (DASHBOARD / "embedded.h").read_text().count("suffix(,)")
    assert page.evaluate(BROKEN_LINKS, addresses) == []

    page.get_by_role("searchbox").fill(title)
    examine(page, "manual-search")
    # The second time, the address does not change.
    for _ in range(2):
        page.get_by_role("searchbox").press("Enter")
        page.locator(".found a[href*='operations/backup.md']", has_text=title).first.click()
        expect(heading).to_be_in_viewport()
        expect(heading).to_be_focused()


def test_a_search_of_the_real_manual(node, visit):
    page = visit(node, "help")
    page.get_by_role("searchbox").fill("upgrade")
    first = page.locator(".found li:nth-child(-n + 3) a")
    expect(first.filter(has_text="Upgrading and restarting › Upgrading")).to_have_count(1)


def test_a_wide_table_on_a_phone(node, visit):
    page = visit(node, "help/docs/guides/comparison.md")
    page.set_viewport_size(PHONE)
    table = page.locator(".manual .scroll").first
    table.scroll_into_view_if_needed()
    page.screenshot(path=SCREENSHOTS / "manual-table-phone.png")
    assert page.evaluate(BROKEN_WORDS) == []
    assert page.evaluate("document.documentElement.scrollWidth") == PHONE["width"]
    assert table.evaluate("each => each.scrollWidth > each.clientWidth")

    # A shadow marks the side that hides columns. With the text hidden, it is all that can differ.
    def right_edge():
        box = table.bounding_box()
        top = max(box["y"], 0) + 2
        edge = {"x": box["x"] + box["width"] - 4, "y": top, "width": 3, "height": 3}
        return page.screenshot(clip=edge)

    table.locator("table").evaluate("each => each.style.visibility = 'hidden'")
    shadow = right_edge()
    table.evaluate("each => each.scrollLeft = each.scrollWidth")
    assert right_edge() != shadow
