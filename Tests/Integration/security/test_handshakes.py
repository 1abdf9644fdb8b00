"""Strangers who send odd TLS handshakes, and clients that change their keys."""

import contextlib
import select
import socket
import subprocess
import time

import pytest
from harness import tls
from harness.tls import Authority

HANDSHAKE = b"\x16\x03\x01"


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("tls") / "own", "--clients", "billing")


@pytest.fixture(scope="module")
def node(make_shared_ensemble, authority):
    ensemble = make_shared_ensemble(start=False)
    return tls.secure(ensemble, authority, authority).start().wait_ready()[1]


@pytest.mark.parametrize("port", ["http", "election"])
def test_a_hello_of_16_mib_is_refused_early(node, port):
    with socket.create_connection(("127.0.0.1", getattr(node.seat, port)), timeout=5) as stranger:
        stranger.sendall(HANDSHAKE + b"\0\4" + b"\1\xff\xff\xff")
        # The buffers of the kernel take some megabytes.
        with pytest.raises(ConnectionError):
            for _ in range(900):
                stranger.sendall(HANDSHAKE + b"\x40\0" + bytes(16_384))


@pytest.mark.parametrize("port", ["http", "election"])
def test_a_certificate_that_is_hard_to_parse_costs_little(node, authority, port):
    authority.issue("huge", subject="/O=a" * 2_400)
    before = node.process.cpu_seconds()
    for _ in range(5):
        with contextlib.suppress(OSError):
            with tls.connect(getattr(node.seat, port), authority.context("huge")) as connection:
                connection.recv(1)
    assert node.process.cpu_seconds() - before < 0.5


def test_stalled_handshakes_use_no_cpu(node):
    with contextlib.ExitStack() as stack:
        for _ in range(900):
            stranger = stack.enter_context(socket.create_connection(("127.0.0.1", node.seat.http)))
            stranger.sendall(HANDSHAKE[:1])
        node.wait_ready()
        before = node.process.cpu_seconds()
        time.sleep(2)
        assert node.process.cpu_seconds() - before < 0.4


def test_a_request_that_arrives_together_with_new_keys_is_answered(node):
    """The test passes on the bytes of openssl, so that it can join two records."""
    with socket.create_server(("127.0.0.1", 0)) as relay:
        command = ["openssl", "s_client", "-connect", f"127.0.0.1:{relay.getsockname()[1]}"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        with subprocess.Popen(command, bufsize=0, **pipes) as openssl, contextlib.ExitStack() as on:
            on.callback(openssl.kill)
            client = on.enter_context(relay.accept()[0])
            server = on.enter_context(socket.create_connection(("127.0.0.1", node.seat.http), 10))
            while ready := select.select([client, server], [], [], 1)[0]:
                (server if ready[0] is client else client).sendall(ready[0].recv(65_536))
            records = b""
            for line in (b"k\n", b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"):
                openssl.stdin.write(line)
                records += client.recv(65_536)
            server.sendall(records)
            assert len(server.recv(65_536)) > 100
