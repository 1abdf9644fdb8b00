"""A CA that the operator brings, and its replacement."""

import shutil
import subprocess

import pytest
from harness import aviary, tls
from harness.client import Client
from harness.managed import is_open, refused, succeeded
from harness.ports import free_port
from harness.waiting import eventually
from kazoo.client import KazooClient

EC = "ecparam -name secp384r1 -genkey -out ca.key"


def openssl_ca(folder, key=EC, *options):
    folder.mkdir()
    request = ["req", "-x509", "-key", "ca.key", "-subj", "/CN=Company", "-out", "ca.pem"]
    for words in (key.split(), [*request, "-days", "20", *options]):
        subprocess.run(["openssl", *words], cwd=folder, check=True)
    return folder


@pytest.mark.parametrize("key", [EC, "genrsa -out ca.key 2048"], ids=["EC", "RSA"])
def test_a_ca_of_openssl(nodes, tmp_path, key):
    a, b, *_ = nodes
    ca, port = openssl_ca(tmp_path / "ca", key), free_port()
    a.run("init", *a.place, "--ca", ca, "--secure-client-port", port)
    succeeded(aviary.run("certificates", ca, "--clients", "billing", "--rights", "read"))
    a.configure({"http.tokens": ca / "tokens"})
    joined = b.attempt("join", a.start().invitation(), *b.place)
    assert f"secureClientPort={port}" in joined.stderr
    assert "CA certificate that ends within" in b.start().attempt("status").stdout
    assert 'expiry_timestamp_seconds{use="ca"}' in a.get("/metrics").text
    other = a.attempt("init", *a.place, "--ca", openssl_ca(tmp_path / "other"))
    assert other.returncode == 0 and "--ca is not used" in other.stderr

    a.run("access", "enable", "--yes")
    own = str(ca / "billing.pem")
    client = KazooClient(
        f"127.0.0.1:{port}", use_ssl=True, ca=str(ca / "ca.pem"), certfile=own, keyfile=own
    )
    client.start()
    try:
        assert client.exists("/aviary")
    finally:
        client.stop()
        client.close()

    signing = ("-in", ca / "ca.pem", "-signkey", ca / "ca.key", "-days", -1)
    (a.data / "ca/ca.pem").write_text(tls.tool("openssl", "x509", *signing))
    assert "has expired" in refused(aviary.run("config", "check", a.folder / "aviary.cfg"))


@pytest.mark.parametrize(
    ("extension", "cause"),
    [
        ("basicConstraints=CA:FALSE", "is no CA certificate"),
        ("keyUsage=digitalSignature", "is refused"),
        ("nameConstraints=permitted;DNS:example.org", "is refused"),
    ],
)
def test_a_useless_ca_changes_nothing(nodes, tmp_path, extension, cause):
    a = nodes[0]
    ca = openssl_ca(tmp_path / "ca", EC, "-addext", extension)
    assert cause in refused(a.attempt("init", *a.place, "--ca", ca))
    assert not a.folder.exists()


def test_moving_over_and_a_stolen_ca(nodes, tmp_path):
    a, old, company, port = nodes[0], tmp_path / "old", tmp_path / "company", free_port()
    for folder in (old, company):
        succeeded(aviary.run("certificates", folder, "--nodes", "localhost"))
    a.folder.mkdir()
    (a.folder / "both.pem").write_text(
        (old / "ca.pem").read_text() + (company / "ca.pem").read_text()
    )
    (a.folder / "ca.pem").write_text((old / "ca.pem").read_text())
    (a.folder / "aviary.cfg").write_text(f"""
        dataDir=data
        myid=1
        server.1={a.place[1]};{port}
        clientPortAddress=127.0.0.1
        clients.insecure=true
        http.port={a.port}
        http.tokens={old}/tokens
        http.tls.certificate={old}/localhost.pem
        http.tls.clientCA=both.pem
    """)
    a.start().wait_until_current()
    eventually(lambda: a.get("/v1/znodes/aviary/members/1").expect(200), "it has a secret")
    a.process.terminate()
    preview = a.run("restore", "--ca", old, "--dry-run")
    assert "server.1, http.tls.certificate" in preview and "Access:    admin." in preview
    a.run("restore", "--ca", old, "-y")

    def role(folder):
        context = tls.client_context(a.folder / "ca.pem", folder / "admin.pem")
        with Client(a.port, tls=context) as client:
            return client.get("/v1/whoami").json["role"]

    a.start()
    assert is_open(port) and role(old) == "admin"
    a.run("snapshot", tmp_path / "before")
    a.process.terminate()
    assert "clientCA still trusts CN=Aviary authority" in a.run("restore", "--new-ca", "-y")
    a.start().run("snapshot", tmp_path / "after")
    assert (
        "/aviary/secret"
        in aviary.run("data", "diff", tmp_path / "before", tmp_path / "after").stdout
    )
    assert role(company) == "admin"
    pytest.raises(OSError, role, old)

    a.process.kill()
    shutil.rmtree(a.data)
    restored = a.attempt("restore", tmp_path / "after", "--new-ca", *a.place, "-y")
    assert "http.tls.clientCA is dropped" in restored.stderr
    a.start()
