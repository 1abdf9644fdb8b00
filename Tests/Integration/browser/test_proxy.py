"""Pages and the dashboard through `aviary proxy`."""

import functools
import http.server
import threading

import pytest
from harness import documents
from harness.client import znode
from harness.nginx import nginx
from harness.proxy import RunningProxy, name_at
from harness.proxy import ensemble as ensemble
from harness.proxy import proxy as proxy
from harness.relay import Relay
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import DESKTOP, finish, press


def test_a_revoked_login_is_named(ensemble, tmp_path, browser):
    token = ensemble.run("access", "add", "carol", "read")
    with RunningProxy(tmp_path, ensemble.login_variables, "--token", token) as proxy:
        eventually(lambda: name_at(proxy.http) == "carol", "the token works")
        ensemble.run("access", "revoke", "carol")
        refused = eventually(lambda: proxy.http.get(znode("/")).expect(401), "it is revoked")
        assert refused.json["detail"].startswith("The proxy's login is refused.")
        proxy.http.get("/readyz").expect(200)
        with browser.new_page() as page:
            page.goto(proxy.url)
            expect(page.get_by_role("dialog")).to_contain_text("start the proxy again")


@pytest.fixture
def foreign_port(tmp_path):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield server.server_port
        server.shutdown()


@pytest.mark.parametrize("host", ["remote.test", "127.0.0.1"])
def test_a_foreign_page_gets_nothing(proxy, browser, foreign_port, host):
    proxy.http.put(znode("/secret"), "sesame").expect(200, 201)
    statuses = []
    with browser.new_page() as page:
        page.goto(f"http://{host}:{foreign_port}/")
        page.on("response", lambda response: statuses.append(response.status))
        page.evaluate(
            """async url => {
              await fetch(url + '/secret', { method: 'POST', body: 'x', mode: 'no-cors' })
              await fetch(url + '/secret', { mode: 'no-cors' }).catch(() => {})
              await fetch(url + '/secret', { method: 'DELETE' }).catch(() => {})
            }""",
            proxy.url + "/v1/znodes",
        )
        assert statuses and set(statuses) <= {401, 403}
        with page.expect_response(proxy.url + "/v1/znodes/secret") as followed:
            page.evaluate("url => { location = url }", proxy.url + "/v1/znodes/secret")
        assert followed.value.status == 401
    assert proxy.http.get(znode("/secret")).json["stat"]["numChildren"] == 0


def test_the_dashboard_shows_whose_login_it_uses(proxy, browser):
    proxy.http.put(znode("/color"), "blue").expect(200, 201)
    with Relay(proxy.port) as tunnel, browser.new_page(viewport=DESKTOP) as page:
        page.goto(f"http://localhost:{tunnel.port}/#/tree/color")
        expect(page.get_by_role("button", name="alice, through the proxy")).to_be_visible()
        expect(page.locator("pre.value")).to_have_text("blue")
        proxy.http.put(znode("/color"), "green").expect(200)
        expect(page.locator("pre.value")).to_have_text("green")
        press(page, "Delete")
        finish(page, "Delete")
        eventually(lambda: proxy.http.get(znode("/color")).expect(404), "the page has deleted it")
        expect(page.locator(".proxy")).to_have_count(0)


def test_the_wall_board(ensemble, proxy, browser, tmp_path):
    def block(language):
        return documents.blocks("docs/guides/proxy.md", language=language)[0].text

    (tmp_path / "index.html").write_text(block("html"))
    token = ensemble.run("access", "add", "board", "read:/status")
    inside = "\n".join(block("nginx").splitlines()[2:-1]).replace("/srv/board", str(tmp_path))
    inside = inside.replace("http://127.0.0.1:7180", proxy.url).replace("TOKEN", token)
    proxy.http.put(znode("/status/build", parents=True), "red").expect(201)
    with nginx(tmp_path / "nginx", inside) as board, browser.new_page() as page:
        page.goto(f"http://localhost:{board.seat.http}/")
        expect(page.locator("pre")).to_contain_text("red")
        proxy.http.put(znode("/status/build"), "green").expect(200)
        expect(page.locator("pre")).to_contain_text("green")
        with board.client() as http:
            http.put(znode("/status/build"), "blue", Host="localhost").expect(403)
            http.get(znode("/status"), Host="remote.test").expect(421)
