"""Certificates as operators have them."""

import pytest
from harness import tls
from harness.single import node as node


@pytest.fixture
def authority(tmp_path):
    return tls.Authority(tmp_path / "tls", "--nodes", "node1")


def lines(settings):
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def test_an_alternative_name_gets_a_role(node, authority):
    authority.tokens.write_text("web write URI:spiffe://example.org/web\n")
    node.tls = authority.context()
    node.save(lines(tls.https_settings(authority, "node1"))).serve()
    for name, role in (("web", "write"), ("other", "none")):
        authority.issue(
            name, f"subjectAltName=critical,URI:spiffe://example.org/{name}", subject="/"
        )
        assert node.client(tls=authority.context(name)).get("/v1/whoami").json["role"] == role


@pytest.mark.parametrize("command", ["pkcs12 -export", "pkcs8 -topk8"])
def test_an_encrypted_key(node, authority, command):
    pem, key = authority.pem("node1"), node.folder / "key"
    tls.tool("openssl", *command.split(), "-in", pem, "-out", key, "-passout", "pass:secret")
    files = lines({"http.tls.certificate": key if "12" in command else pem, "http.tls.key": key})
    assert "http.tls.password" in node.save(files).refusal()
    node.tls = authority.context()
    node.save(files + "http.tls.password=secret").serve()


def test_the_check_fails_if_the_members_would_refuse_the_certificate(node, authority):
    settings = {"myid": 1, "sslQuorum": "true", "server.1": "127.0.0.9:2888:3888"}
    checked = node.save(lines(settings | tls.store_settings(authority, "node1"))).check()
    assert checked.returncode == 1 and "add 127.0.0.9 to the certificate" in checked.stderr
