import threading

import pytest
from harness import tls
from harness.issuer import Issuer
from operations.conftest import founded, nodes, three

__all__ = ["founded", "nodes", "three"]


@pytest.fixture
def issuer(tmp_path):
    with Issuer(tls.Authority(tmp_path / "issuer")) as server:
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.closing.set()
        server.shutdown()


@pytest.fixture
def node(founded, issuer):
    """A member that trusts the issuer, whose usual tokens own /app."""
    node = founded[0]
    node.run("access", "trust", "corp", *issuer.options, "--sign-in")
    node.run("access", "add", "web", "owner:/app", "--issuer", "corp", "--claim", "groups=web")
    node.run("set", "/app/color", "blue")
    return node


@pytest.fixture
def page(browser):
    # The nodes check the issuer's certificate, and test_web_pages.py checks theirs.
    context = browser.new_context(
        ignore_https_errors=True, permissions=["clipboard-read", "clipboard-write"]
    )
    yield context.new_page()
    context.close()
