"""Strangers who send odd TLS handshakes, and clients that change their keys."""

import base64
import contextlib
import math
import select
import socket
import subprocess
import time

import pytest
from harness import tls
from harness.tls import Authority
from harness.waiting import eventually

HANDSHAKE = b"\x16\x03\x01"


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("tls") / "own", "--clients", "billing")


@pytest.fixture(scope="module")
def node(make_shared_ensemble, authority):
    ensemble = make_shared_ensemble(start=False)
    member = tls.secure(ensemble, authority, authority).start().wait_ready()[1]

    def is_idle():
        before = member.process.cpu_seconds()
        time.sleep(1)
        return member.process.cpu_seconds() - before < 0.05

    # For ten seconds after an election, the members poll each other ten times a second. Each poll
    # is a handshake, and the tests must not count its CPU time.
    eventually(is_idle, "the member is idle", 60)
    return member


@pytest.mark.parametrize("port", ["http", "election"])
def test_a_hello_of_16_mib_is_refused_early(node, port):
    with socket.create_connection(("127.0.0.1", getattr(node.seat, port)), timeout=5) as stranger:
        stranger.sendall(HANDSHAKE + b"\0\4" + b"\1\xff\xff\xff")
        # The buffers of the kernel take some megabytes.
        with pytest.raises(ConnectionError):
            for _ in range(900):
                stranger.sendall(HANDSHAKE + b"\x40\0" + bytes(16_384))


@pytest.mark.parametrize("port", ["http", "election"])
@pytest.mark.timing
def test_a_certificate_that_is_hard_to_parse_costs_little(node, authority, port):
    authority.issue("huge", subject="/O=a" * 2_400)
    before = node.process.cpu_seconds()
    for _ in range(5):
        with contextlib.suppress(OSError):
            with tls.connect(getattr(node.seat, port), authority.context("huge")) as connection:
                connection.recv(1)
    assert node.process.cpu_seconds() - before < 0.5


def _slow_key():
    """A valid RSA key as PEM, whose public exponent has 6,000 bytes."""

    def encoded(tag, content):
        length = len(content)
        return bytes([tag, length] if length < 128 else [tag, 0x82, *divmod(length, 256)]) + content

    def prime():
        while (number := int(tls.tool("openssl", "prime", "-generate", "-bits", 1536))) % 65537 == 1:
            pass
        return number

    p, q = prime(), prime()
    order = math.lcm(p - 1, q - 1)
    d = pow(65537, -1, order)
    numbers = [0, p * q, 65537 + (order << 45_000), d, p, q, d % (p - 1), d % (q - 1), pow(q, -1, p)]
    fields = [each.to_bytes(each.bit_length() // 8 + 1, "big") for each in numbers]
    # A length below 256 must not have a leading zero in DER, but OpenSSL accepts it.
    key = encoded(0x30, b"".join(encoded(2, field) for field in fields))
    text = base64.encodebytes(key).decode()
    return f"-----BEGIN RSA PRIVATE KEY-----\n{text}-----END RSA PRIVATE KEY-----\n"


@pytest.mark.parametrize("port", ["http", "election"])
@pytest.mark.timing
def test_the_key_of_a_stranger_is_never_used(node, authority, port, tmp_path):
    key, pem = tmp_path / "slow.key", tmp_path / "slow.pem"
    key.write_text(_slow_key())
    certificate = tls.tool("openssl", "req", "-x509", "-key", key, "-subj", "/CN=slow")
    pem.write_text(certificate + key.read_text())
    context = tls.client_context(authority.ca, pem)
    before = node.process.cpu_seconds()
    for _ in range(5):
        with pytest.raises(tls.REFUSED, match="(?i)certificate|reset|pipe|EOF"):
            with tls.connect(getattr(node.seat, port), context) as connection:
                connection.recv(1)
    assert node.process.cpu_seconds() - before < 0.5


def test_a_stranger_cannot_send_a_large_body(node, authority):
    with node.client(tls=authority.context()) as stranger:
        stranger.request("GET", "/livez", bytes(500_000)).problem(413, "too-large")


@pytest.mark.timing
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
