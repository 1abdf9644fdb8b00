"""The guide "Web pages", with a browser that trusts only a public CA."""

import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import documents
from harness.recommended import RecommendedEnsemble
from harness.waiting import eventually
from harness.web_names import add_certificate, web_name
from harness.web_names import public as public
from playwright.sync_api import expect

from .dashboard import examine, press, sign_in
from .public_ca import page as page

GUIDE = "docs/guides/web-pages.md"


@pytest.fixture
def site(tmp_path):
    handler = partial(SimpleHTTPRequestHandler, directory=tmp_path)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://shop.test:{server.server_port}/"
        server.shutdown()


def test_a_page_follows_a_flag_and_a_person_signs_in(three, public, page, site, tmp_path):
    a, *_ = members = three[:3]
    html = documents.blocks(GUIDE, language="html")[0].text
    for node in members:
        name = f"{node.folder.name}.web.example.org"
        add_certificate(node, public, name)
        node.process.terminate()
        node.start()
        html = html.replace(f"{name}:7181", f"{name}:{node.port}")
    (tmp_path / "index.html").write_text(html)
    a.run("set", "/flags/banner", "true")
    a.run("access", "public", "/flags")
    # A lost request must not look like a refused origin.
    page.route("**/v1/documents/**", lambda route: route.abort(), times=3)
    page.goto(site)
    expect(page.locator("#banner")).to_be_visible()
    used = eventually(
        lambda: next(n for n in members if n.get("/v1/watchers").json["watchers"]), "it waits"
    )
    used.process.kill()
    other = next(node for node in members if node is not used)
    other.run("set", "/flags/banner", "false")
    expect(page.locator("#banner")).to_be_hidden()

    page.goto(f"https://{other.folder.name}.web.example.org:{other.port}/#/access")
    expect(page.get_by_role("dialog")).to_be_visible()
    sign_in(page, other.run("access", "add", "alice", "admin", "--login"))
    expect(page.get_by_role("region", name="Clients")).to_contain_text("alice")
    expect(page.locator("main")).to_contain_text("Anybody can read /flags.")
    assert page.title().startswith("prod · Aviary")
    examine(page, "clients")
    with pytest.raises(Exception, match="ERR_CERT_AUTHORITY_INVALID"):
        page.goto(f"https://127.0.0.1:{other.port}/")


def open_recovery(page, node, token):
    page.goto(f"https://{web_name(node)}:{node.port}/#/recovery")
    expect(page.get_by_role("dialog")).to_be_visible()
    sign_in(page, token)


def test_the_dashboard_shows_a_held_node_and_moves_to_a_web_name(nodes, public, page, tmp_path):
    a, b, held, _ = nodes
    ensemble = RecommendedEnsemble([a, b, held], tmp_path / "alice")
    ensemble.found(lambda node: add_certificate(node, public, web_name(node)))
    held.configure({"recovery.maxLostTransactions": 1})
    ensemble.diverge(held, [f"/order-{number}" for number in range(5)])
    eventually(lambda: "held" in a.cluster()["alarms"], "the node is held")
    eventually(lambda: web_name(b) in a.get("/").headers["Content-Security-Policy"], "b is known")
    errors = []
    page.on("pageerror", lambda error: errors.append(error))
    states = page.locator(".recovering .pill")

    # The held node's own token shows the report, but no other member accepts it.
    open_recovery(page, held, (held.data / "admin-token").read_text().strip())
    expect(page.get_by_text("/order-4")).to_be_visible()
    expect(states).to_have_text(["healthy", "healthy", "held"])
    press(page, "Rescue these writes")
    expect(page.get_by_role("dialog")).to_contain_text("aviary recovery rescue")

    # As behind a forwarded port, the browser reaches only one node.
    def is_elsewhere(url):
        return web_name(a) not in url

    page.route(is_elsewhere, lambda route: route.abort())
    open_recovery(page, a, ensemble.token)
    expect(states).to_have_text(["healthy", "healthy", "held"])
    commands = page.locator(".recovering pre").inner_text().splitlines()
    examine(page, "recovery-commands")
    page.unroute(is_elsewhere)
    for command in commands:
        held.run(*command.split()[1:], "--yes")
    expect(states).to_have_text(["healthy"] * 3)

    a.process.kill()
    expect(states).to_have_text(["down", "healthy", "healthy"])
    expect(page.get_by_role("status")).not_to_contain_text("via node 1")
    page.get_by_role("link", name="Ensemble").click()
    expect(page.locator(".notice code").filter(has_text="aviary import")).to_be_visible()
    examine(page, "lost-writes")
    assert not errors
