"""The status page of the guide "From any language"."""

import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import aviary
from harness.cleanup import cleanup as cleanup
from harness.client import znode
from harness.recommended import RecommendedEnsemble, start
from harness.web_names import add_certificate, web_name
from harness.web_names import public as public
from playwright.sync_api import expect

from .public_ca import page as page


@pytest.fixture
def origin():
    handler = partial(SimpleHTTPRequestHandler, directory=aviary.ROOT / "examples/any-language")
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def connect(page, nodes, token=""):
    page.get_by_label("Nodes").fill(",".join(nodes))
    page.get_by_label("Token").fill(token)
    page.get_by_role("button", name="Connect").click()


def shows(page, **texts):
    for name, text in texts.items():
        expect(page.locator(f"#{name}")).to_contain_text(text, timeout=30_000)


def open_status(page, origin):
    """The page begins with the ports of `aviary local`, which are not this test's."""
    page.route(lambda url: ":718" in url, lambda route: route.abort())
    page.goto(f"{origin}/status.html")
    shows(page, age="No values yet.")


@pytest.mark.long
def test_the_page_on_an_open_ensemble(make_ensemble, browser, origin, cleanup):
    ensemble = make_ensemble(settings={"http.cors.origins": origin})
    ensemble[1].http.put(znode("/app/config", parents=True), "blue").expect(201)
    page = cleanup.enter_context(browser.new_page())
    open_status(page, origin)
    frozen = ensemble.followers()[0]
    others = [member for member in ensemble if member is not frozen]
    connect(page, [f"127.0.0.1:{member.seat.http}" for member in (frozen, *others)])
    shows(page, values="/app/config: blue", ensemble="3 of 3", age="are current")
    shows(page, ensemble=": ok. Node")
    frozen.process.pause()
    others[0].http.put(znode("/app/config"), "green").expect(200)
    shows(page, values="/app/config: green", age="are current")
    frozen.kill()


@pytest.mark.long
def test_the_page_on_members_from_init(nodes, public, page, origin, tmp_path):
    def prepare(node):
        add_certificate(node, public, web_name(node))
        node.configure({"http.cors.origins": origin})

    members = nodes[:3]
    ensemble = RecommendedEnsemble(members, tmp_path / "alice").found(prepare)
    ensemble.run("set", "/app/config", "<b>blue</b>")
    errors = []
    page.on("pageerror", lambda error: errors.append(error))
    open_status(page, origin)
    names = [f"{web_name(node)}:{node.port}" for node in members]
    connect(page, names, "wrong")
    shows(page, ensemble="token", age="No values yet.")
    connect(page, names, ensemble.run("access", "add", "page", "read:/app"))
    shows(page, values="/app/config: <b>blue</b>", ensemble="3 of 3", age="are current")

    used = next(node for node in members if web_name(node) in page.inner_text("#ensemble"))
    second, third = (node for node in members if node is not used)
    used.process.kill()
    ensemble.run("set", "/app/config", "green")
    shows(page, values="/app/config: green", ensemble="2 of 3", age="are current")

    second.process.kill()
    shows(page, ensemble="down. There is no leader.", age="are old", values="/app/config: green")
    start(second)
    shows(page, age="are current")

    for node in (second, third):
        node.process.kill()
    shows(page, ensemble="failed", age="are old", values="/app/config: green")
    assert errors == []
