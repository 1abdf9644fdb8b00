"""The guide "Web pages", with a browser that trusts only a public CA."""

import os
import shutil
import subprocess
import sys
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import CANNOT, aviary, documents, earlier, tls
from harness.waiting import eventually
from playwright.sync_api import expect
from tools.test_dashboard import examine, sign_in

from .managed import refused, succeeded

GUIDE = "docs/guides/web-pages.md"
NAMES = "subjectAltName=DNS:*.web.example.org"


@pytest.fixture
def public(tmp_path):
    authority = tls.Authority(tmp_path / "public")
    authority.issue("web", NAMES)
    return authority


def add_certificate(node, public, name):
    with (node.folder / "aviary.cfg").open("a") as file:
        file.write(f"http.web.hosts={name}\nhttp.web.certificate={public.folder}/web.crt\n")
        file.write(f"http.web.key={public.folder}/web.key\n")


@pytest.fixture
def page(browser, public, tmp_path):
    store = tmp_path / "home/.pki/nssdb"
    store.mkdir(parents=True)
    tls.tool("certutil", "-d", f"sql:{store}", "-N", "--empty-password")
    tls.tool("certutil", "-d", f"sql:{store}", "-A", "-t", "C,,", "-n", "public", "-i", public.ca)
    own = browser.browser_type.launch(
        executable_path=shutil.which("chromium") or shutil.which("google-chrome"),
        args=["--host-resolver-rules=MAP * 127.0.0.1", "--no-proxy-server"],
        env=os.environ | {"HOME": str(tmp_path / "home")},
    )
    yield own.new_page()
    own.close()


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


def test_the_certificate_reloads_and_leaves_members_alone(founded, public):
    a, b, *_ = founded
    a.process.terminate()
    config = a.folder / "aviary.cfg"
    plain = config.read_text()
    for name, cause in [
        ("localhost", "member's address"),
        ("10.0.0.1", "only by a name"),
        ("x.test", "not valid for"),
    ]:
        add_certificate(a, public, name)
        ended = aviary.run("config", "check", config)
        assert ended.returncode and cause in ended.stdout + ended.stderr
        config.write_text(plain)
    context = public.context()
    context.server_name = "a.web.example.org"
    add_certificate(a, public, context.server_name)
    b.join(a.start())
    renewed = tls.certificate_in(public.issue("web", NAMES))
    eventually(lambda: tls.shown_certificate(a.port, context) == renewed, "it is renewed")
    public.issue("web", "subjectAltName=DNS:other.test")
    a.wait_for_log("not valid for a.web.example.org")
    assert tls.shown_certificate(a.port, context) == renewed


def test_a_restore_shows_and_keeps_a_public_subtree(founded):
    a = founded[0]
    assert "does not exist yet" in a.attempt("access", "public", "/kpet").stderr
    a.run("access", "public", "/kept")
    a.process.terminate()
    assert "anybody can read /kept" in a.run("restore", "-y")
    assert "read:/kept" in a.start().run("access", "list")
    stranger = ("-e", f"127.0.0.1:{a.port}", "--cacert", a.folder / "ca.pem")
    assert succeeded(aviary.run("get", "/kept", *stranger)) == "one"


@pytest.mark.parametrize("has_other_ca", [False, True])
def test_a_login_reaches_python_and_node(founded, public, tmp_path, has_other_ca):
    variables = aviary.environment() | {"HOME": str(tmp_path), "XDG_CONFIG_HOME": str(tmp_path)}
    variables["NODE_EXTRA_CA_CERTS"] = str(public.ca) if has_other_ca else ""
    code = founded[0].run("access", "add", "alice", "read", "--login")
    succeeded(aviary.run("login", code, env=variables))
    script = f"import('{aviary.ROOT}/clients/javascript/client.js')"
    script += ".then(async m => console.log((await new m.Aviary().get('/kept')).text))"
    for program in [
        ["node", "-e", script],
        [sys.executable, "-c", "import aviary; print(aviary.Aviary().get('/kept').text)"],
    ]:
        command = [aviary.binary(), "context", "run", "--", *program]
        assert (
            subprocess.check_output(command, env=variables, cwd=aviary.ROOT / "clients/python")
            == b"one\n"
        )


@pytest.mark.old_binary
def test_an_older_member_gets_no_message_and_no_public_subtree(three):
    a, _, c, d = three
    old = os.environ["AVIARY_OLD_BINARY"]
    if not aviary.run("--version", executable=old).stdout.startswith("0.4"):
        pytest.skip(f"{CANNOT} run this with another release than 0.4")
    a.run("access", "public", "/kept")
    earlier.runs(d, old)
    assert "Aviary 0.5" in refused(d.attempt("join", a.invitation(), *d.place))
    c.process.terminate()
    earlier.runs(c, old)
    c.process.start()
    a.wait_for_log("a public subtree needs Aviary 0.5")
    a.run("access", "public", "/kept", "--withdraw")
    eventually(
        lambda: "not stored" in a.attempt("set", "/kept", "two", "-m", "why").stderr,
        "the old member is back",
    )
    assert "why" not in a.run("history", "/kept", "-n", "1")
    assert "Aviary 0.5" in refused(a.attempt("access", "public", "/kept"))
    assert "are missing" in a.attempt("clients").stderr
