"""The JavaScript client in pages of another origin."""

import pytest
from harness import documents
from harness.access import bearer, token_of, write_tokens
from harness.aviary import ROOT
from harness.client import znode
from harness.nginx import nginx
from harness.ports import free_port
from harness.waiting import eventually
from playwright.sync_api import expect

BOSS = bearer(token_of("boss"))
EXAMPLE = (ROOT / "examples/live-config.html").read_text()
# For tests that let the first address fail.
ORDERED = EXAMPLE.replace("nodes: '", "keepOrder: true, nodes: '")


@pytest.fixture
def site(make_ensemble, browser, tmp_path):
    """The ensemble, and a function that opens the example in another tab."""
    with (
        nginx(tmp_path / "nginx", f"location / {{ root {tmp_path}; }}") as server,
        browser.new_context() as context,
    ):
        tokens = write_tokens(tmp_path / "tokens", page="read /app", boss="admin")
        ensemble = make_ensemble(
            start=False,
            settings={
                "http.tokens": tokens,
                "http.cors.origins": f"http://127.0.0.1:{server.seat.http}",
            },
        ).start()
        eventually(lambda: all(put(member, "blue") for member in ensemble), "all nodes work", 60)
        (tmp_path / "index.html").write_text(documents.on(ensemble, ORDERED))

        def tab(host="127.0.0.1", name="page"):
            page = context.new_page()
            page.errors = []
            page.on("pageerror", lambda error: page.errors.append(error.message))
            page.on("dialog", lambda dialog: dialog.accept(token_of(name)))
            page.goto(f"http://{host}:{server.seat.http}/")
            return page

        yield ensemble, tab


def put(member, value, path="/app/color"):
    return member.http.put(znode(path, parents=True), value, **BOSS).expect(200, 201)


def shows(page, value):
    expect(page.locator("pre")).to_have_text(f'{{"color":"{value}"}}', timeout=60_000)


def test_the_manual_shows_the_examples():
    shown = [block.text for block in documents.blocks("docs/guides/clients.md")]
    for name in (
        "live-config.html",
        "live-config.mjs",
        "live_config.py",
        "swift/Sources/LiveConfig/main.swift",
    ):
        assert (ROOT / "examples" / name).read_text() in shown


def test_ten_tabs_follow_and_outlive_their_node(site):
    ensemble, tab = site
    pages = [tab() for _ in range(10)]
    for value in ("<b>green", "red"):
        eventually(lambda value=value: put(ensemble[2], value), "it is written")
        for page in pages:
            shows(page, value)
        ensemble[1].kill()


def test_only_an_allowed_origin_may_send_headers_of_its_own(site):
    ensemble, tab = site
    ensemble[1].http.put("/v1/access", **BOSS).expect(200)
    ensemble[1].http.put("/v1/public/app", **BOSS).expect(200)
    read = (
        "([url, headers]) => fetch(url, { headers }).then(answer => answer.status, () => 'refused')"
    )
    url = f"http://127.0.0.1:{ensemble[1].seat.http}/v1/documents/app"
    allowed, foreign = tab(), tab(host="localhost")
    assert foreign.evaluate(read, [url, {"Request-Id": "1"}]) == 200
    for name in ("Cache-Control", "X-Requested-With", "traceparent", "sentry-trace"):
        assert allowed.evaluate(read, [url, {name: "no-cache", **BOSS}]) == 200
        assert foreign.evaluate(read, [url, {name: "no-cache"}]) == "refused"


def test_a_wrong_origin_or_token_is_an_error_and_a_502_is_none(site, tmp_path):
    ensemble, tab = site
    for page, word in ((tab(host="localhost"), "http.cors.origins"), (tab(name="nobody"), "token")):
        eventually(lambda page=page: page.wait_for_timeout(50) or page.errors, "it fails")
        assert word in page.errors[0]
    with nginx(
        tmp_path / "proxy", f"location / {{ proxy_pass http://127.0.0.1:{free_port()}; }}"
    ) as proxy:
        text = documents.on(ensemble, ORDERED).replace(
            "nodes: '", f"nodes: '127.0.0.1:{proxy.seat.http},"
        )
        (tmp_path / "index.html").write_text(text)
        shows(tab(), "blue")


def test_subscriptions_share_one_connection(site, tmp_path):
    ensemble, tab = site
    more = """window.seen = {}
        const paths = Array.from({ length: 20 }, (_, n) => `/app/${n}`)
        for (const path of ['/secret', ...paths]) (async () => {
            for await (seen[path] of aviary.live(path));
        })().catch(error => seen[path] = error.code)
        for await"""
    (tmp_path / "index.html").write_text(documents.on(ensemble, EXAMPLE).replace("for await", more))
    page = tab()

    def streams():
        page.wait_for_timeout(50)
        return [
            len(each["paths"])
            for member in ensemble
            for each in member.http.get("/v1/watchers", **BOSS).json["watchers"]
        ]

    eventually(lambda: streams() == [21], "there is one stream")
    put(ensemble[3], "x", "/app/7/a")
    page.wait_for_function("seen['/app/7']?.a === 'x' && seen['/secret'] === 'forbidden'")
