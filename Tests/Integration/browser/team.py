"""A node on which alice owns /team, with markup in names and values. bob is the administrator."""

from urllib.parse import quote

import pytest
from harness.access import bearer, token_of, write_tokens
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import sign_in

ODD = "<img src=x onerror=alert(1)> '\"&#?%"
MARKUP = "</textarea><script>alert(2)</script>"
BOB = bearer(token_of("bob"))


@pytest.fixture(scope="module")
def node(make_shared_ensemble, tmp_path_factory):
    tokens = write_tokens(
        tmp_path_factory.mktemp("tokens") / "tokens", alice="owner /team", bob="admin"
    )
    return make_shared_ensemble(("aviary",), {"http.tokens": tokens})[1]


@pytest.fixture
def top(node, request):
    path = f"/team/{request.node.name.split('_')[1]} {ODD}"
    content = {"db": {"host": MARKUP, "pool": 20}, ODD: '{"limit":5}'}
    node.http.put("/v1/documents" + quote(path), content, **BOB).expect(200)
    return path


@pytest.fixture
def enter(node, visit):
    def open_page(address, name="alice"):
        page = visit(node, quote(address))
        expect(page.get_by_role("dialog")).to_be_visible()
        sign_in(page, token_of(name))
        return page

    return open_page


def document(node, path):
    answer = node.http.get(f"/v1/documents{quote(path)}?values=text", **BOB)
    return answer.json if answer.status == 200 else None


def patch(node, path, content):
    return node.http.patch("/v1/documents" + quote(path), content, **BOB).expect(200)


def open_session(node):
    return eventually(
        lambda: node.http.post("/v1/sessions", {"timeout": "10m"}, **BOB).expect(201).json,
        "a session",
    )
