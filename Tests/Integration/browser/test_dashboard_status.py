"""What the pages Access and Recovery say about members from `init` and `join`."""

import json

import pytest
from harness.procedures import ORDER_PATHS, hold
from playwright.sync_api import expect

from .dashboard import DESKTOP, examine, sign_in

pytestmark = pytest.mark.long


@pytest.fixture
def enter(busy, browser):
    pages, errors = [], []

    def open_page(address, token):
        page = browser.new_page(viewport=DESKTOP, ignore_https_errors=True)
        pages.append(page)
        page.on("pageerror", errors.append)
        page.goto(f"https://127.0.0.1:{busy.members[0].port}/#/{address}")
        expect(page.get_by_role("dialog")).to_be_visible()
        sign_in(page, token)
        return page

    yield open_page
    for page in pages:
        page.close()
    assert not errors


def test_open_dashboards_are_no_busy_anonymous_client(busy, enter):
    def anonymous_requests():
        with busy.client() as http:
            clients = http.get("/v1/clients").expect(200).json["clients"]
        return sum(each["requests"] for each in clients if each["name"] == "(anonymous)")

    before = anonymous_requests()
    for _ in range(2):
        page = enter("access", busy.token)
        expect(page.locator(".clients")).to_contain_text("app")
    preflight = {"Origin": page.url.split("/#")[0], "Access-Control-Request-Method": "GET"}
    with busy.members[1].client(busy.token) as http:
        http.request("OPTIONS", "/v1/cluster", headers=preflight).expect(204)
    # Before the sign-in, each page asks for /v1/whoami, /v1/cluster and /v1/sign-in.
    assert anonymous_requests() - before <= 2 * 3


def test_a_held_node_shows_its_stake_and_a_rescue_needs_no_import(busy, enter):
    node = hold(busy)
    report = node.get("/v1/recovery/report").json
    writes = sum(row["writes"] for row in report["writesByPath"])
    assert writes >= len(ORDER_PATHS)
    reader = busy.run("access", "add", "wall", "read:/other")
    for name, token in (("reader", reader), ("admin", busy.token)):
        page = enter("recovery", token)
        card = page.locator(".recovering", has_text=f"Node {node.number}").last
        expect(card.locator("dd").nth(0)).to_have_text(f"{report['lost']:,} transactions")
        expect(card.locator("dd").nth(1)).to_have_text(f"{writes:,}")
        expect(card.locator("pre")).to_be_in_viewport()
        examine(page, f"held-{name}")
    with busy.members[0].client(reader) as http:
        assert "orders" not in json.dumps(http.get("/v1/cluster").expect(200).json)

    node.run("recovery", "rescue", "--yes")
    node.run("recovery", "approve", "--yes")
    node.wait_until_current()
    notice = busy.members[0].wait_for_notice("has set aside")
    assert notice["action"].startswith("Unless you have rescued")
    expect(card.locator("dd")).to_have_count(0)
