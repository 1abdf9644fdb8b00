"""`init`, `invite`, `join`, `login` and `restore`, with --dir."""

import json
import shutil
import time

from harness import aviary, tls
from harness.access import token_of, write_tokens
from harness.client import Client
from harness.managed import code_in, forged, is_open, refused, shorten_certificate, succeeded
from harness.waiting import eventually


def number(node):
    return int((node.data / "myid").read_text())


def as_member(node, certificate):
    context = tls.client_context(node.folder / "ca.pem", certificate, as_member=True)
    return Client(node.port, tls=context)


def is_shut_out(client):
    try:
        client.get("/v1/node")
    except OSError:
        return True
    return False


def test_init_keeps_the_data_of_a_single_node_and_join_refuses_them(nodes):
    a, b, *_ = nodes
    for node in (a, b):
        node.folder.mkdir()
        (node.folder / "aviary.cfg").write_text(
            f"dataDir=data\nhttp.port={node.port}\nhttp.anonymous=write\n"
        )
        node.process.start()
        succeeded(
            aviary.run("set", "/kept", "old", "-e", f"127.0.0.1:{node.port}", "--timeout=20s")
        )
    assert "stop it first" in refused(a.attempt("init", *a.place))
    a.process.terminate()
    a.run("init", *a.place)
    assert a.start().run("get", "/kept") == "old" and "/kept" in a.run("history", "/kept")
    with Client(a.port, tls=tls.client_context(a.folder / "ca.pem")) as stranger:
        stranger.get("/v1/znodes/kept").expect(401)
    assert "Nothing was changed" in a.run("init", *a.place)
    assert "set up already" in refused(a.attempt("init", *b.place))
    assert "do not belong" in refused(b.attempt("join", a.invitation(), *b.place))


def test_a_key_in_the_file_of_the_ca_is_never_published(nodes, tmp_path):
    a, given = nodes[0], tmp_path / "given"
    succeeded(aviary.run("certificates", given, "--nodes", "a"))
    certificate = (given / "ca.pem").read_text()
    (given / "ca.pem").write_text(certificate + (given / "ca.key").read_text())
    a.run("init", *a.place, "--ca", given)
    assert (a.folder / "ca.pem").read_text() == certificate
    # Version 0.4 saved the whole file.
    shutil.copy(given / "ca.pem", a.data / "ca")
    assert a.start().get("/v1/cluster/ca").text == certificate


def test_invitations_and_a_login(founded, tmp_path):
    a, b, c, _ = founded
    code = a.invitation()
    for bad, cause in (
        (forged(code, "secret"), "does not know this invitation"),
        (forged(code, "fingerprint"), "the invitation was not sent"),
        (a.invitation("--expires", "1ms"), "has expired"),
        (code[:-9], "incomplete"),
    ):
        assert cause in refused(b.attempt("join", bad, *b.place))
    assert "in use" in refused(b.attempt("join", code, *b.place[:2], "--http-port", a.port))
    b.run("join", code, *b.place)
    a.run("set", "/kept", "no quorum needs the new node yet")
    assert "has been used" in refused(c.attempt("join", code, *c.place))
    # As after an interruption before the last step.
    (b.data / "aviary.members").unlink()
    b.run("join", code, *b.place)
    b.start().wait_for_voters(1, 2)
    assert "already" in b.run("join", code, *b.place)
    assert "lb.example.org" in tls.tool("openssl", "x509", "-text", "-in", b.data / "member.pem")
    eventually(lambda: list(b.folder.glob("backups/*.sha256")), "the new member makes backups")

    home = {"HOME": str(tmp_path), "XDG_CONFIG_HOME": ""}
    login = code_in(a.run("access", "add", "alice", "owner:/app", "--login"))
    assert "alice" in succeeded(aviary.run("login", login, env=home))
    assert (tmp_path / ".config/aviary/contexts.json").stat().st_mode & 0o777 == 0o600
    succeeded(aviary.run("set", "/app", "x", env=home))
    b.run("access", "revoke", "alice")
    assert aviary.run("get", "/app", "--context", "prod", env=home).returncode == 77


def test_removed_members_and_balancers_are_no_members(three, tmp_path):
    a, b, c, d = three
    copy = shutil.copytree(a.data / "ca", tmp_path / "ca")
    succeeded(aviary.run("certificates", copy, "--nodes", "lb.example.org"))
    with as_member(a, copy / "lb.example.org.pem") as balancer:
        assert is_shut_out(balancer)
    with as_member(a, c.data / "member.pem") as connected:
        connected.get("/v1/node").expect(200)
        c.process.kill()
        d.join(a, "--replace", number(c)).wait_for_voters(1, number(b), 4)
        eventually(lambda: is_shut_out(connected), "the open connection ends")
    c.process.start()
    c.wait_for_log("was removed from the ensemble")
    assert "was removed" in refused(c.attempt("status")) and not is_open(c.port)
    d.wait_until_current()
    d.run("members", "lead", 4)
    # The handover has waited for one follower, and the removal needs both.
    for staying in (a, b):
        staying.wait_until_current()
    d.run("members", "remove", 4)
    d.wait_for_log("was removed from the ensemble")


def test_an_emptied_disk_waits_and_joins_again(three):
    a, b, *_ = three
    a.process.kill()
    shutil.rmtree(a.data)
    a.process.start()
    a.wait_for_log("will not begin a new ensemble")
    for command in (("status",), ("init", *a.place)):
        assert "aviary invite" in refused(a.attempt(*command))
    assert a.process.alive
    a.process.terminate()
    assert "--replace 1" in refused(a.attempt("join", b.invitation(), *a.place))
    assert a.join(b, "--replace", 1).run("get", "/kept") == "one"
    assert "Nothing was changed" in a.run("join", b.invitation(), *a.place, "--replace", 1)


def test_certificates_are_renewed_with_their_key(founded):
    a = founded[0]
    file = a.data / "member.pem"
    key = tls.tool("openssl", "x509", "-pubkey", "-noout", "-in", file)
    shorten_certificate(a.data, 20)
    eventually(lambda: tls.expiry_of(file) > time.time() + 300 * 86400, "it is renewed")
    a.process.terminate()
    shorten_certificate(a.data, -1)
    assert a.start().run("get", "/kept") == "one"
    assert tls.tool("openssl", "x509", "-pubkey", "-noout", "-in", file) == key


def test_a_survivor_is_restored_with_its_history(three):
    a, b, c, d = three
    token, code = a.run("access", "add", "alice", "write"), a.invitation()
    with a.client(token) as alice:
        secret = alice.put("/v1/znodes/password", "secret").json["zxid"]
        alice.delete("/v1/znodes/password").expect(204)
        eventually(lambda: a.run("forget", "/password", "--dry-run"), "all members are announced")
        a.run("forget", "/password", "-y")
        session = alice.post("/v1/sessions", {"timeout": "1h"}).json["token"]
        before = alice.put("/v1/znodes/mine?mode=ephemeral", "x", Aviary_Session=session).json[
            "zxid"
        ]
        assert "stop it first" in refused(a.attempt("restore", "-y"))
        # Two followers could commit the write before the survivor has it in its log.
        c.process.kill()
        alice.put("/v1/znodes/kept", "two").expect(200)
    a.process.kill()
    assert "answers at" in refused(a.attempt("restore", "-y"))
    b.process.kill()
    assert "add --yes" in refused(a.attempt("restore"))
    assert "alice" in a.run("restore", "-y")
    a.start().wait_for_voters(1)
    assert a.get("/v1/znodes/kept?raw", token).text == "two"
    assert "alice" in a.run("history", "/kept")
    assert a.get(f"/v1/znodes/kept?raw&at={before}").text == "one"
    assert a.get(f"/v1/znodes/mine?raw&at={before}").text == "x"
    a.get("/v1/znodes/mine").expect(404)
    a.get(f"/v1/znodes/password?at={secret}").problem(410, "forgotten")
    assert "does not know" in refused(d.attempt("join", code, *d.place))

    for old in (b, c):
        old.process.start()
    for old in (b, c):
        old.wait_for_log("a restored ensemble has replaced")
        old.process.terminate()
        old.join(a)
    a.wait_for_voters(1, 2, 3)
    assert c.get("/v1/znodes/kept?raw", token).text == "two"


def test_a_backup_is_restored_at_a_new_address(founded, tmp_path):
    a, b, _, d = founded
    token = a.run("access", "add", "alice", "read")
    a.run("snapshot", tmp_path / "backup")
    a.process.kill()
    key = (a.data / "ca/ca.key").read_bytes().splitlines()[2]
    assert not any(secret in (tmp_path / "backup").read_bytes() for secret in (key, token.encode()))
    assert "--new-ca" in refused(d.attempt("restore", tmp_path / "backup", *d.place, "-y"))
    d.run("restore", tmp_path / "backup", *d.place, "--ca", a.data / "ca", "-y")
    assert (d.folder / "ca.pem").read_text() == (a.folder / "ca.pem").read_text()
    assert b.join(d.start()).get("/v1/znodes/kept?raw", token).text == "one"
    assert json.loads(b.attempt("status", "--json").stdout)["id"] == "prod"


def test_a_restore_raises_zxids_and_refuses_old_cursors(founded, tmp_path):
    a, *_, d = founded
    before_backup = a.get("/v1/events?path=/kept").json["next"]
    a.run("snapshot", tmp_path / "backup")
    a.run("set", "/kept", "two")
    old_zxid = a.get("/v1/znodes/kept").zxid
    after_backup = a.get("/v1/events?path=/kept").json["next"]
    a.process.kill()
    d.run("restore", tmp_path / "backup", *d.place, "--ca", a.data / "ca", "-y")
    d.start().run("set", "/kept", "three")
    new_zxid = d.get("/v1/znodes/kept").zxid
    assert int(new_zxid, 16) > int(old_zxid, 16)
    for cursor in (before_backup, after_backup):
        d.get(f"/v1/events?path=/kept&since={cursor}").problem(410, "cursor-diverged")


def test_a_tokens_file_and_a_separate_log(nodes, tmp_path):
    a, b, *_ = nodes
    write_tokens(tmp_path / "tokens", old="read")
    a.run(
        "init", *a.place, "--http-tokens", tmp_path / "tokens", "--data-log-dir", tmp_path / "log"
    )
    a.start().run("set", "/kept", "one")
    a.process.terminate()
    a.run("restore", "-y")
    a.start().run("set", "/kept", "two")
    a.process.terminate()
    (earlier,) = a.data.glob("set-aside/*")
    assert "was restored before" in a.run("restore", earlier, "-y")
    a.start()
    eventually(
        lambda: [entry["source"] for entry in a.get("/v1/access").json["entries"]] == ["ensemble"],
        "the founder has taken over its tokens file",
    )
    assert b.join(a).get("/v1/znodes/kept?raw", token_of("old")).text == "one"
    assert (
        a.get("/v1/node").json["setUp"]["tokensDigest"]
        == b.get("/v1/node").json["setUp"]["tokensDigest"]
    )
