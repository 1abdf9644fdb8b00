"""With replicated access, a certificate has the same rights on ZooKeeper's port as over HTTP."""

import contextlib
import shutil

import pytest
from harness import aviary
from harness.managed import Node, refused, succeeded
from harness.ports import free_port
from harness.waiting import eventually
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.handlers.threading import KazooTimeoutError

RIGHTS = {"reader": "read:/billing", "writer": "write:/apps/billing", "all": "write"}


@pytest.fixture
def node(tmp_path):
    node = Node(tmp_path / "a")
    yield node
    if node.process.alive:
        node.process.kill()


@pytest.fixture
def connect(node, tmp_path):
    """Connects to a managed node with the certificate of a name."""
    port, folder = free_port(), tmp_path / "tls"
    node.run("init", *node.place, "--secure-client-port", port)
    shutil.copytree(node.data / "ca", folder)
    for name, rights in RIGHTS.items():
        succeeded(aviary.run("certificates", folder, "--clients", name, "--rights", rights))
    shutil.copy(folder / "tokens", node.folder)
    succeeded(aviary.run("certificates", folder, "--clients", "unlisted"))
    node.configure({"http.tokens": node.folder / "tokens", "ssl.clientAuth": "want"})
    node.start().run("access", "enable", "--yes")
    for path in ("/billing/rate", "/payroll", "/apps"):
        node.run("set", path, "1")

    @contextlib.contextmanager
    def connect(name, timeout=15):
        pem = name and str(folder / f"{name}.pem")
        client = KazooClient(
            f"127.0.0.1:{port}", use_ssl=True, ca=str(folder / "ca.pem"), certfile=pem, keyfile=pem
        )
        try:
            client.start(timeout)
            yield client
        finally:
            client.stop()
            client.close()

    return connect


def test_rights_and_revocations_apply(node, connect):
    with connect("reader") as reader, connect("writer") as writer:
        assert reader.get("/billing/rate")[0] == b"1"
        writer.ensure_path("/apps/billing/jobs")
        with writer.Lock("/apps/billing/lock"):
            writer.create("/apps/billing/jobs/", sequence=True)
        for attempt in (
            lambda: reader.set("/billing/rate", b"2"),
            lambda: reader.set("/payroll", b"2"),
            lambda: reader.get("/payroll"),
            lambda: reader.exists("/payroll"),
            lambda: reader.get_children("/"),
            lambda: writer.get("/apps"),
            lambda: writer.delete("/payroll"),
            lambda: writer.create("/apps/billing", sequence=True),
        ):
            with pytest.raises(NoAuthError):
                attempt()
        both = writer.transaction()
        both.set_data("/apps/billing", b"2")
        both.set_data("/payroll", b"2")
        assert isinstance(both.commit()[1], NoAuthError)
        assert node.run("get", "/payroll") == "1"

        states = []
        writer.add_listener(states.append)
        node.run("access", "revoke", "writer")
        eventually(lambda: "SUSPENDED" in states, "the revoked client loses its connection")
        node.wait_for_log("it has no rights")
        assert "CONNECTED" not in states and reader.get("/billing/rate")

    with connect("all") as client, pytest.raises(NoAuthError):
        client.create("/zookeeper/quota/payroll")
    for stranger in ("unlisted", None):
        with pytest.raises(KazooTimeoutError), connect(stranger, timeout=1):
            pass


def test_a_certificate_opens_what_its_right_protects(node, connect):
    node.run("protect", "/billing", "--yes")
    with connect("reader") as reader, connect("all") as other:
        assert reader.get("/billing/rate")[0] == b"1"
        with pytest.raises(NoAuthError):
            other.get("/billing/rate")


@pytest.mark.parametrize(
    ("settings", "address"),
    [
        ({}, "127.0.0.1"),
        ({"clients.insecure": "true"}, "0.0.0.0"),
        ({"clientPortAddress": "127.0.0.2"}, "127.0.0.2"),
    ],
)
def test_a_plain_port_must_be_opened_on_purpose(node, settings, address):
    node.run("init", *node.place)
    node.configure({"clientPort": free_port(), **settings})
    file = node.folder / "aviary.cfg"
    message = refused(aviary.run("config", "check", file))
    assert f"{file}:" in message
    assert f"clients.insecure=true and clientPortAddress={address}" in message
    node.configure({"clients.insecure": "true", "clientPortAddress": address})
    succeeded(aviary.run("config", "check", file))


def test_replicated_access_is_not_enabled_beside_a_plain_port(make_ensemble):
    node = make_ensemble(["aviary"], {"clientPort": free_port()})[1]
    ended = aviary.run("access", "enable", "--yes", "-e", f"127.0.0.1:{node.seat.http}")
    assert "clients.insecure=true and clientPortAddress=127.0.0.1" in refused(ended)
