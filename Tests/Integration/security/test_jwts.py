"""What nodes do with JWTs, and with their issuer."""

import json
from types import SimpleNamespace

from harness import tls
from harness.access import bearer
from harness.issuer import issuer as issuer
from harness.issuer import node as node
from harness.managed import refused
from harness.waiting import eventually

COLOR = "/v1/znodes/app/color"


def stream(node, token):
    member = SimpleNamespace(
        seat=SimpleNamespace(http=node.port), tls=tls.client_context(node.folder / "ca.pem")
    )
    opened = tls.SecureStream(member, "/v1/events?path=/app/color", **bearer(token))
    assert opened.status == 200
    return opened


def failed_check(answer):
    return answer.expect(401).json["check"]


def test_a_token_has_the_rights_of_its_rules_and_a_name(node, issuer):
    token = issuer.token()
    node.run("set", "/app/color", "red", "--token", token)
    node.get("/v1/znodes/kept", token).expect(403)
    assert "corp:ann" in node.run("history", "/app/color")
    assert "corp:ann" in node.run("clients")
    assert "groups=web" in node.run("access", "list")
    (line,) = eventually(lambda: tls.audit_lines(node, "refusals"), "the refusal is logged")
    assert (line["who"], line["sub"], line["rules"]) == ("corp:ann", "ann", ["web"])

    assert "is empty" in refused(node.attempt("whoami", "--token", "@/dev/null"))
    stranger = issuer.token(groups=["guests"])
    assert "no rule matches" in refused(node.attempt("get", "/app/color", "--token", stranger))
    assert 'groups=["guests"]' in node.run("whoami", "--token", stranger)
    assert failed_check(node.get(COLOR, issuer.token(aud="other"))) == "audience"
    for _ in range(30):
        assert failed_check(node.get(COLOR, issuer.token(seconds=-1))) == "expired"

    with stream(node, token) as opened:
        node.run("access", "revoke", "web")
        assert b"event: bye" in opened.rest()
    node.get(COLOR, token).expect(403)
    node.run("access", "distrust", "corp")
    node.get(COLOR, token).expect(401)


def test_expiry_ends_a_stream_and_a_known_connection(node, issuer):
    token = issuer.token(seconds=6)
    with stream(node, token) as opened, node.client(token) as http:
        http.get(COLOR).expect(200)
        assert b"event: bye" in opened.rest()
        assert failed_check(http.get(COLOR)) == "expired"


def test_new_keys_an_outage_a_restart_and_a_restore(node, three, issuer):
    first, second, third = members = three[:3]
    old = issuer.token()
    issuer.add_key("ES256")
    assert second.run("get", "/app/color", "--token", issuer.token(), "--timeout=30s") == "blue"
    with stream(third, old) as opened:
        del issuer.keys[0]
        issuer.add_key()
        eventually(lambda: first.get(COLOR, issuer.token()).expect(200), "the new key works")
        assert b"event: bye" in opened.rest()
    eventually(lambda: failed_check(third.get(COLOR, old)) == "key", "the old key is refused")
    forged = issuer.token(header={"kid": "unknown", "jku": f"{issuer.url}/forged"})
    eventually(lambda: failed_check(second.get(COLOR, forged)) == "key", "a fetch refutes the key")
    assert "/forged" not in issuer.paths

    issuer.fault = "empty"
    for member in members:
        member.process.kill()
    for member in members:
        member.process.start()
    eventually(lambda: "keys of an issuer" in first.attempt("status").stdout, "status warns")
    assert [each.run("get", "/app/color", "--token", issuer.token()) for each in members] == [
        "blue"
    ] * 3

    for member in members:
        member.process.terminate()
    preview = first.run("restore", "--yes")
    assert f"corp is {issuer.url}" in preview
    assert "web gives owner:/app to tokens of corp with groups=web" in preview
    first.start().get(COLOR, issuer.token()).expect(200)


def test_a_bad_issuer_changes_nothing(node, issuer):
    causes = {"redirect": "302", "huge": "more than", "empty": "no key", "trickle": "in time"}
    for fault, cause in causes.items():
        issuer.fault = fault
        assert cause in refused(node.attempt("access", "trust", "corp", *issuer.options))
    assert "/elsewhere" not in issuer.paths
    assert "--issuer-ca" in refused(node.attempt("access", "trust", "corp", *issuer.options[:3]))
    node.get(COLOR, issuer.token(header={"kid": "new"})).expect(503)
    node.get(COLOR, issuer.token()).expect(200)
    assert node.process.terminate() == 0


def test_given_keys_need_no_call_and_outlast_a_rollback(founded, issuer, tmp_path):
    node = founded[0]
    before = node.get("/v1/znodes/kept").headers["Aviary-Zxid"]
    (tmp_path / "keys").write_text(json.dumps(issuer.key_set()), encoding="utf-16")
    node.run("access", "trust", "far", *issuer.options[:3], "--keys", tmp_path / "keys")
    node.run("access", "add", "ann", "admin", "--issuer", "far", "--claim", "sub=ann")
    node.run("set", "/kept", "two")
    node.run("rollback", "/", "--to", before, "--yes", "--token", issuer.token())
    assert node.run("get", "/kept", "--token", issuer.token()) == "one"
    assert failed_check(node.get(COLOR, issuer.token(header={"kid": "new"}))) == "key"
    assert issuer.paths == []
