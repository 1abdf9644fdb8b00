"""The guide "Web pages", with a browser that trusts only a public CA."""

import os
import shutil
import ssl
import subprocess
import sys
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import aviary, documents, tls
from harness.managed import NO_DISK_ALARM, succeeded
from harness.recommended import RecommendedEnsemble
from harness.waiting import eventually
from harness.web_names import NAMES, add_certificate, web_name
from harness.web_names import public as public
from playwright.sync_api import expect
from tools.test_dashboard import examine, press, sign_in

GUIDE = "docs/guides/web-pages.md"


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


def use_wrong_key(public):
    public.issue("other", NAMES)
    shutil.copy(public.folder / "other.key", public.folder / "web.key")


def test_a_bad_certificate_costs_only_the_web_names(nodes, public):
    node = nodes[0]
    node.run("init", *node.place)
    node.configure(NO_DISK_ALARM)
    add_certificate(node, public, web_name(node))
    use_wrong_key(public)
    node.start().run("set", "/kept", "one")
    node.wait_for_notice("cannot use the files of http.web.certificate")
    assert "aviary config check" in node.run("status")
    context = public.context()
    context.server_name = web_name(node)
    with pytest.raises(ssl.SSLCertVerificationError):
        tls.shown_certificate(node.port, context)

    repaired = tls.certificate_in(public.issue("web", NAMES))
    eventually(lambda: tls.shown_certificate(node.port, context) == repaired, "it is in use")
    eventually(lambda: not node.cluster()["notices"], "the notice ends")


def test_the_check_names_what_browsers_would_refuse(nodes, public):
    node = nodes[0]
    node.run("init", *node.place)
    add_certificate(node, public, web_name(node))

    def check(is_usable):
        ended = aviary.run("config", "check", node.folder / "aviary.cfg")
        assert (ended.returncode == 0) == is_usable, ended.stderr
        return ended.stdout + ended.stderr

    assert "has no chain" in check(is_usable=True)
    with (public.folder / "web.crt").open("a") as chain:
        chain.write(public.ca.read_text())
    assert "http.web.certificate" not in check(is_usable=True)
    public.issue("web", NAMES, days=-1)
    assert "has expired" in check(is_usable=True)
    use_wrong_key(public)
    assert "web.key" in check(is_usable=False)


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
