"""A browser cannot use a token as a password, which it would remember."""

import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness.access import basic, bearer
from harness.single import TOKEN
from harness.single import closed as closed


@pytest.fixture
def proxy(closed):
    """Asks for a login, so that a browser remembers it. Lists the node's answers to that login."""
    answers = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            status, body = 200, b"<html></html>"
            if self.path.startswith("/v1/"):
                status = 401
                if self.headers["Authorization"] == basic("a", TOKEN)["Authorization"]:
                    with closed.client() as client:
                        answer = client.request(self.command, self.path, None, dict(self.headers))
                    status, body = answer.status, answer.body
                    answers.append((self.command, status))
            self.send_response(status)
            self.send_header("WWW-Authenticate", 'Basic realm="proxy"')
            self.end_headers()
            self.wfile.write(body)

        def do_POST(self):
            self.do_GET()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield server.server_port, answers
        server.shutdown()


def test_chromium_gets_nothing_with_a_remembered_login(closed, proxy, browser):
    port, answers = proxy
    address = f"127.0.0.1:{port}/v1/znodes/secret"
    with browser.new_context() as context:
        page = context.new_page()
        for login in (f"a:{TOKEN}@", ""):
            page.goto(f"http://{login}{address}?raw=text")
            assert "A browser must send" in page.content()
        for method in ("GET", "POST"):
            page.goto(f"http://remote.test:{port}/")
            page.set_content(f'<form method="{method}" action="http://{address}"><button>Go')
            with page.expect_navigation():
                page.click("button")
            assert "sesame" not in page.content()
    assert answers == [("GET", 403)] * 3 + [("POST", 403)]
    assert not closed.http.get("/v1/children/secret", **bearer(TOKEN)).json["children"]
