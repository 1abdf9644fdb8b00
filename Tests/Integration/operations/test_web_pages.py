"""What the guide "Web pages" needs of the nodes: web certificates, public subtrees and logins."""

import shutil
import ssl
import subprocess
import sys

import pytest
from harness import aviary, tls
from harness.managed import NO_DISK_ALARM, succeeded
from harness.waiting import eventually
from harness.web_names import NAMES, add_certificate, web_name
from harness.web_names import public as public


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
