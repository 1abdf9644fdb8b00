"""An issuer for tests, which can change its keys and fail."""

import base64
import contextlib
import hashlib
import json
import secrets
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlencode, urlsplit

import jwt
import pytest
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from . import tls

SKEW = 60


class Issuer(ThreadingHTTPServer):
    def __init__(self, authority):
        super().__init__(("127.0.0.1", 0), _Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(authority.pem("node1"))
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False
        )
        self.url = f"https://localhost:{self.server_port}"
        self.options = (self.url, "--audience", "aviary", "--issuer-ca", authority.ca)
        self.closing = threading.Event()
        self.fault = None
        self.paths = []
        self.keys = []
        # The arguments of `token` for the next sign-in, and the requests by their codes.
        self.person = {}
        self.questions = {}
        self.add_key()

    def add_key(self, algorithm="RS256"):
        key = (
            rsa.generate_private_key(65537, 2048)
            if algorithm == "RS256"
            else ec.generate_private_key(ec.SECP256R1())
        )
        self.keys.append((secrets.token_hex(8), algorithm, key))

    def key_set(self):
        return {
            "keys": [
                jwt.get_algorithm_by_name(algorithm).to_jwk(key.public_key(), as_dict=True)
                | {"kid": name}
                for name, algorithm, key in self.keys
            ]
        }

    def token(self, seconds=3600, header=None, **claims):
        """A token that nodes accept for this long."""
        name, algorithm, key = self.keys[-1]
        usual = {"iss": self.url, "aud": "aviary", "sub": "ann", "groups": ["web"]}
        usual |= {"exp": int(time.time()) + seconds - SKEW, "jti": secrets.token_hex(8)}
        return jwt.encode(usual | claims, key, algorithm, {"kid": name} | (header or {}))


class _Handler(BaseHTTPRequestHandler):
    def handle(self):
        # A node leaves in the middle of a bad answer.
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self):
        issuer = self.server
        address = urlsplit(self.path)
        issuer.paths.append(address.path)
        if address.path == "/authorize":
            question = dict(parse_qsl(address.query))
            code = secrets.token_hex()
            issuer.questions[code] = question
            answer = urlencode({"code": code, "state": question["state"], "session_state": "x"})
            self._answer({}, 302, Location=f"{question['redirect_uri']}?{answer}")
        elif address.path != "/keys":
            paths = {
                "jwks_uri": "/keys",
                "authorization_endpoint": "/authorize",
                "token_endpoint": "/token",
                "issuer": "",
            }
            self._answer({name: issuer.url + path for name, path in paths.items()})
        elif issuer.fault == "trickle":
            self._answer({})
            while not issuer.closing.wait(0.5):
                self.wfile.write(b" ")
        elif issuer.fault == "redirect":
            self._answer({}, 302, Location=f"{issuer.url}/elsewhere")
        else:
            bodies = {None: issuer.key_set(), "empty": {"keys": []}, "huge": "x" * 100_000}
            self._answer(bodies[issuer.fault])

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        question = self.server.questions.pop(form["code"])
        challenge = base64.urlsafe_b64encode(
            hashlib.sha256(form["code_verifier"].encode()).digest()
        )
        assert challenge.decode().rstrip("=") == question["code_challenge"]
        self._answer(
            {"id_token": self.server.token(**{"nonce": question["nonce"]} | self.server.person)}
        )

    def _answer(self, body, status=200, **fields):
        self.send_response(status)
        fields |= {"Access-Control-Allow-Origin": "*", "Cross-Origin-Opener-Policy": "same-origin"}
        for name, value in fields.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


@pytest.fixture
def issuer(tmp_path):
    with Issuer(tls.Authority(tmp_path / "issuer")) as server:
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.closing.set()
        server.shutdown()


@pytest.fixture
def node(founded, issuer):
    """A member that trusts the issuer, whose usual tokens own /app."""
    node = founded[0]
    node.run("access", "trust", "corp", *issuer.options, "--sign-in")
    node.run("access", "add", "web", "owner:/app", "--issuer", "corp", "--claim", "groups=web")
    node.run("set", "/app/color", "blue")
    return node
