"""Signing in at an issuer, in Chromium."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from harness import aviary, tls
from harness.documents import blocks
from harness.issuer import issuer as issuer
from harness.issuer import node as node
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import examine, type_value


def button(page, name):
    return page.get_by_role("button", name=name, exact=True)


def test_a_code_counts_only_from_the_chosen_issuer(node, page):
    page.goto(f"https://127.0.0.1:{node.port}/")
    decide = """async query => {
        const { codeIn } = await import('/dashboard/code-flow.js')
        try {
            return codeIn(new URLSearchParams(query), { name: 'corp', url: 'https://id.test' })
        } catch (error) {
            return error.message
        }
    }"""
    results = {
        "code=c1": "c1",
        "code=c1&iss=https://id.test": "c1",
        "code=c1&iss=https://id.test/": "Another issuer has answered.",
        "error=access_denied&iss=https://other.test": "Another issuer has answered.",
        "error=access_denied": "corp refuses the sign-in: access_denied",
        "error=invalid_scope&error_description=No+groups": "corp refuses the sign-in: No groups",
    }
    assert {query: page.evaluate(decide, query) for query in results} == results


@pytest.mark.long
def test_refusals_are_explained_and_an_edit_outlasts_its_token(node, issuer, page):
    page.goto(f"https://127.0.0.1:{node.port}/#/tree/app/color")
    causes = {"nonce": "another sign-in", "aud": "another audience", "groups": "no rule gives"}
    for claim, cause in causes.items():
        issuer.person = {claim: "other"}
        button(page, "Sign in with corp").click()
        expect(page.get_by_role("dialog")).to_contain_text(cause)

    issuer.person = {"seconds": 20}
    button(page, "Sign in with corp").click()
    button(page, "Edit").click()
    type_value(page, "green")
    expect(page.get_by_role("dialog", name="Sign in")).to_contain_text("expired", timeout=60_000)
    issuer.person = {}
    button(page, "Sign in with corp").click()
    button(page, "Review").click()
    button(page, "Save").click()
    eventually(lambda: node.run("get", "/app/color") == "green", "the edit is saved")
    assert page.context.pages == [page]


def test_an_administrator_sees_rules_and_gets_a_login(node, issuer, page, tmp_path):
    node.run("access", "add", "ops", "admin", "--issuer", "corp", "--claim", "sub=ann")
    page.goto(f"https://127.0.0.1:{node.port}/#/access")
    button(page, "Sign in with corp").click()
    expect(page.get_by_role("row", name="groups=web")).to_contain_text("owner:/app")
    examine(page, "issuers")
    button(page, "Revoke web").click()
    button(page, "Revoke").click()
    expect(page.get_by_role("row", name="groups=web")).to_have_count(0)

    button(page, "Identity").click()
    button(page, "Copy aviary login").click()
    expect(page.get_by_role("dialog")).to_have_count(0)
    words = page.evaluate("navigator.clipboard.readText()").split()[1:]
    said = subprocess.check_output([aviary.binary(), *words], env={"HOME": tmp_path}, text=True)
    assert "Logged in as corp:ann" in said


@pytest.mark.long
def test_the_recipe_with_a_real_provider(founded, page, tmp_path):
    node = founded[0]
    authority = tls.Authority(tmp_path / "provider")
    tls.tool("openssl", "genrsa", "-out", tmp_path / "signing.key", 2048)
    port = free_port()
    dashboard = f"https://127.0.0.1:{node.port}"
    command = [
        sys.executable,
        "-m",
        "gunicorn",
        "--preload",
        "--threads=8",
        f"--bind=127.0.0.1:{port}",
    ]
    command += [
        f"--certfile={authority.pem('node1')}",
        f"--pythonpath={Path(__file__).parent}",
        "provider",
    ]
    provider = Process(
        "provider", command, tmp_path / "log", os.environ | {"TEST_DASHBOARD": dashboard}, tmp_path
    ).start()
    try:
        eventually(lambda: "Booting worker" in provider.output(), "the provider runs", 90)
        (recipe,) = blocks("docs/operations/security.md", "A company login", "sh")
        own = f"https://localhost:{port}/o --issuer-ca {authority.ca}"
        for line in recipe.text.replace("https://id.example.org", own).splitlines():
            node.run(*line.split()[1:])
        page.goto(f"{dashboard}/#/access")
        with page.expect_popup() as opened:
            button(page, "Sign in with corp").click()
        form = opened.value
        form.get_by_label("Username").fill("ann")
        form.get_by_label("Password").fill("secret")
        button(form, "Log in").click()
        button(form, "Authorize").click(no_wait_after=True)
        expect(button(page, "Sign out corp:ann@example.org")).to_be_visible()
        expect(page.get_by_role("row", name="groups=ops")).to_contain_text("admin")
    finally:
        provider.terminate(60)
        print(provider.tail())


@pytest.fixture
def page(browser):
    # The nodes check the issuer's certificate, and test_web_pages.py checks theirs.
    context = browser.new_context(
        ignore_https_errors=True, permissions=["clipboard-read", "clipboard-write"]
    )
    yield context.new_page()
    context.close()
