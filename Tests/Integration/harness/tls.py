"""Certificates for tests, ensembles that use them, and clients that wait over TLS."""

import http.client
import json
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

import pytest

from . import aviary
from .events import Held, Stream

# A member asks for this server name at the HTTP port of another member.
MEMBER_NAME = "member.aviary.invalid"

# What a client notices when the other side ends a handshake. With TLS 1.3, a client learns that its
# certificate was refused only when it reads. A timeout is not a refusal.
REFUSED = (ssl.SSLError, ConnectionError)


def tool(name, *arguments, timeout=60):
    """Runs a program such as `openssl`, and returns its output. Skips the test without it."""
    if shutil.which(name) is None:
        pytest.skip(f"{name} is not installed")
    ended = subprocess.run(
        [name, *map(str, arguments)],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
        text=True,
        timeout=timeout,
    )
    assert ended.returncode == 0, f"{name} {arguments}: {ended.stdout}{ended.stderr}"
    return ended.stdout


class Authority:
    """A folder of `aviary certificates`, with the nodes node1 to node3 and the client `admin`."""

    def __init__(self, folder, *arguments):
        self.folder = Path(folder)
        self.ca = self.folder / "ca.pem"
        self.tokens = self.folder / "tokens"
        nodes = () if "--nodes" in arguments else ("--nodes", "node1,node2,node3")
        self.run(*nodes, *arguments)

    def run(self, *arguments):
        """Runs `aviary certificates` for this folder, and returns its output."""
        ended = aviary.run("certificates", self.folder, *arguments)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout

    def pem(self, name):
        """The file with the certificate and the key of a node or a client."""
        return self.folder / f"{name}.pem"

    def issue(self, name, *extensions, subject=None, days=30, key="ec"):
        """Makes a certificate that `aviary certificates` would not make, with `openssl`.

        `extensions` are lines of openssl's configuration. `key` is `ec`, or such as `rsa:2048`.
        """
        start = self.folder / name
        Path(f"{start}.ext").write_text("\n".join(["basicConstraints=CA:FALSE", *extensions]))
        curve = ["-pkeyopt", "ec_paramgen_curve:P-256"] if key == "ec" else []
        request = ["req", "-new", "-newkey", key, *curve, "-nodes", "-keyout", f"{start}.key"]
        tool("openssl", *request, "-subj", subject or f"/CN={name}", "-out", f"{start}.csr")
        sign = ["x509", "-req", "-CA", self.ca, "-CAkey", self.folder / "ca.key", "-days", days]
        sign += ["-in", f"{start}.csr", "-extfile", f"{start}.ext", "-out", f"{start}.crt"]
        tool("openssl", *sign)
        parts = [Path(f"{start}.{ending}").read_text() for ending in ("crt", "key")]
        self.pem(name).write_text("".join(parts))
        return self.pem(name)

    def context(self, name=None, **options):
        """For a client that trusts this authority, and has this certificate of it, or none."""
        return client_context(self.ca, name and self.pem(name), **options)


class _Context(ssl.SSLContext):
    """Can ask for another server name than the host to which it connects."""

    server_name = None

    def wrap_socket(self, sock, server_hostname=None, **options):
        name = self.server_name or server_hostname
        return super().wrap_socket(sock, server_hostname=name, **options)


def client_context(ca, certificate=None, version=None, ciphers="DEFAULT", as_member=False):
    """For a client that also allows weak algorithms, so that every refusal is the server's.

    With `as_member`, it asks an HTTP port for `MEMBER_NAME`.
    """
    context = _Context(ssl.PROTOCOL_TLS_CLIENT)
    context.set_ciphers(f"{ciphers}:@SECLEVEL=0")
    context.load_verify_locations(ca)
    if certificate:
        context.load_cert_chain(certificate)
    if version:
        context.minimum_version = context.maximum_version = version
    if as_member:
        context.check_hostname = False
        context.server_name = MEMBER_NAME
    return context


def https_settings(authority, node):
    return {
        "http.anonymous": "none",
        "http.tokens": authority.tokens,
        "http.tls.certificate": authority.pem(node),
        "http.tls.clientCA": authority.ca,
    }


def store_settings(authority, node):
    return {
        "ssl.quorum.keyStore.location": authority.pem(node),
        "ssl.quorum.trustStore.location": authority.ca,
    }


def secure(ensemble, https=None, quorum=None, settings=None):
    """Configures TLS in an ensemble that does not run yet.

    `https` is the authority for the HTTP ports; `member.client()` is then its client `admin`.
    `quorum` is the authority for the connections between members. `settings` are applied last.
    """
    for member in ensemble:
        node = f"node{member.id}"
        if https:
            member.configure(https_settings(https, node))
            member.tls = https.context("admin")
        if quorum:
            member.configure({"sslQuorum": "true", **store_settings(quorum, node)})
        member.configure(settings or {})
    return ensemble


def connect(port, context, timeout=20, **options):
    """A socket after the handshake; a plain socket if `context` is None."""
    raw = socket.create_connection(("127.0.0.1", port), timeout=timeout)
    return context.wrap_socket(raw, server_hostname="127.0.0.1", **options) if context else raw


def shown_certificate(port, context):
    """The certificate that a new connection gets, in the format DER."""
    with connect(port, context) as connection:
        return connection.getpeercert(binary_form=True)


def certificate_in(file):
    """The first certificate of a PEM file, in the format DER."""
    text = Path(file).read_text()
    return ssl.PEM_cert_to_DER_cert(text[: text.index(ssl.PEM_FOOTER)] + ssl.PEM_FOOTER)


def expiry_of(file):
    """When the first certificate of a PEM file ends, in seconds since 1970."""
    line = tool("openssl", "x509", "-in", file, "-noout", "-enddate")
    return ssl.cert_time_to_seconds(line.strip().removeprefix("notAfter="))


def replace(file, content):
    """Gives a file new content in one step."""
    new = file.with_name(file.name + ".new")
    new.write_bytes(content)
    new.replace(file)


def wait_closed(connection):
    """Reads until the other side closes the connection. Fails after the timeout of the socket."""
    try:
        while connection.recv(4_096):
            pass
    except REFUSED:
        pass


def audit_lines(member, name):
    """The complete lines of one of a member's audit logs, such as `refusals`."""
    file = member.data / "audit" / f"{name}.log"
    text = file.read_text() if file.exists() else ""
    return [json.loads(line) for line in text.split("\n")[:-1]]


def _send(member, method, target, timeout, headers):
    connection = http.client.HTTPSConnection(
        "127.0.0.1", member.seat.http, timeout=timeout, context=member.tls
    )
    named = {name.replace("_", "-"): str(value) for name, value in headers.items()}
    connection.request(method, target, headers=named)
    return connection


class SecureHeld(Held):
    """`Held` over TLS."""

    def __init__(self, member, target, method="GET", timeout=60, **headers):
        self._connection = _send(member, method, target, timeout, headers)

    def notify(self):
        """Ends TLS with the alert `close_notify`, and leaves the socket open."""
        self._connection.sock.setblocking(False)
        try:
            self._connection.sock.unwrap()
        except ssl.SSLWantReadError:
            # The alert was sent. The server's own alert has not arrived yet.
            pass


class SecureStream(Stream):
    """`Stream` over TLS."""

    def __init__(self, member, target, timeout=30, **headers):
        headers = {"Accept": "text/event-stream", **headers}
        self._socket = _send(member, "GET", target, timeout, headers)
        self._response = self._socket.getresponse()
