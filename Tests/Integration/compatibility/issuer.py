"""An issuer whose keys are recorded, because a JWT lasts at most a day.

Unlike `harness.issuer`, it has a fixed address, and needs only the packages of `make test`.
"""

import base64
import contextlib
import json
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

from harness import tls

_PORT = 9752
URL = f"https://127.0.0.1:{_PORT}"


def _encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Issuer:
    """`folder` is one of `make_lasting_authority`. Its key also signs the tokens."""

    def __init__(self, folder):
        self.folder, self.ca, self._key = folder, folder / "ca.pem", folder / "ca.key"

    def key_set(self, key_id="first"):
        line = tls.tool("openssl", "rsa", "-in", self._key, "-noout", "-modulus")
        modulus = _encoded(bytes.fromhex(line.removeprefix("Modulus=")))
        return {"keys": [{"kty": "RSA", "kid": key_id, "n": modulus, "e": "AQAB"}]}

    def token(self, key_id="first", **claims):
        usual = {"iss": URL, "aud": "prod", "sub": "7", "exp": int(time.time()) + 3600}
        parts = [{"alg": "RS256", "kid": key_id}, usual | claims]
        text = ".".join(_encoded(json.dumps(part).encode()) for part in parts)
        sign = ["openssl", "dgst", "-sha256", "-sign", self._key]
        return f"{text}.{_encoded(subprocess.check_output(sign, input=text.encode()))}"

    @contextlib.contextmanager
    def serving(self, key_id="first"):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.ca, self._key)
        with HTTPServer(("127.0.0.1", _PORT), _Handler) as server:
            server.socket = context.wrap_socket(server.socket, server_side=True)
            server.key_set = self.key_set(key_id)
            threading.Thread(target=server.serve_forever).start()
            try:
                yield
            finally:
                server.shutdown()


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        discovery = {
            "issuer": URL,
            "jwks_uri": f"{URL}/keys",
            "authorization_endpoint": f"{URL}/authorize",
            "token_endpoint": f"{URL}/token",
        }
        body = json.dumps(self.server.key_set if self.path == "/keys" else discovery).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
