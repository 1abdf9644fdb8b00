"""The releases' example servers and pages, which need more packages than the guard's scripts."""

import json
import sys
from contextlib import closing
from http.client import HTTPConnection

import pytest
from compatibility import examples
from harness import documents
from harness.access import bearer, token_of
from harness.client import znode
from harness.nginx import nginx
from harness.ports import free_port
from harness.waiting import eventually
from playwright.sync_api import expect


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """The folder and the origin of a web server."""
    folder = tmp_path_factory.mktemp("site")
    with nginx(folder / "nginx", f"location / {{ root {folder}; }}") as server:
        yield folder, f"http://127.0.0.1:{server.seat.http}"


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble, site):
    settings = {"http.token": token_of("boss"), "http.cors.origins": site[1]}
    return make_shared_ensemble(settings=settings)


def colors(ensemble):
    for color in ("green", "red"):
        ensemble[1].http.put(
            znode("/app/color", parents=True), color, **bearer(token_of("boss"))
        ).expect(200, 201)
        yield color


@pytest.mark.parametrize(("language", "code"), examples.recorded("server"))
def test_a_server(ensemble, tmp_path, language, code):
    port = free_port()
    words = examples.command(language, code, tmp_path)
    if language == "python":
        runner = ["flask", "run"] if "Flask" in code else ["uvicorn", "app:app"]
        words = [sys.executable, "-m", *runner, "--port", port]
    nodes = documents.on(ensemble, "127.0.0.1:7181")
    server = examples.started(words, tmp_path, AVIARY_ENDPOINTS=nodes, PORT=str(port))

    def answer():
        with closing(HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
            connection.request("GET", "/")
            return json.load(connection.getresponse())

    try:
        for color in colors(ensemble):
            eventually(lambda c=color: answer() == {"color": c, "current": True}, color)
    finally:
        server.kill()
        print(server.output())


@pytest.mark.parametrize(("language", "code"), examples.recorded("page"))
def test_a_page(ensemble, browser, site, language, code):
    folder, origin = site
    (folder / f"index.{language}").write_text(documents.on(ensemble, code))
    with browser.new_page() as page:
        page.on("dialog", lambda dialog: dialog.accept(token_of("boss")))
        page.goto(origin)
        for color in colors(ensemble):
            expect(page.locator("pre")).to_have_text(f'{{"color":"{color}"}}', timeout=60_000)
