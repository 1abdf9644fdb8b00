"""A JWT as large as one of Kubernetes, and the key that has signed it."""

import base64
import functools
import json
import subprocess
import tempfile
import time
from typing import NamedTuple

RULE = {"name": "jwt", "issuer": "bench", "claims": {"sub": "bench"}, "rights": ["write:/bench"]}


class Issued(NamedTuple):
    token: str
    # The body of PUT /v1/issuers/bench.
    issuer: str

    @property
    def ordinary(self) -> str:
        return "a" * len(self.token)


def _encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


@functools.cache
def issued() -> Issued:
    claims = {"iss": "bench", "aud": "aviary", "sub": "bench", "exp": int(time.time()) + 80_000}
    parts = [{"alg": "RS256", "kid": "one"}, claims | {"pod": "x" * 350}]
    message = ".".join(_encoded(json.dumps(part).encode()) for part in parts)
    with tempfile.NamedTemporaryFile() as key:
        subprocess.run(["openssl", "genrsa", "-out", key.name, "2048"], check=True)
        shown = subprocess.check_output(
            ["openssl", "rsa", "-in", key.name, "-noout", "-modulus"], text=True
        )
        signature = subprocess.check_output(
            ["openssl", "sha256", "-sign", key.name], input=message.encode()
        )
    public = {
        "kid": "one",
        "kty": "RSA",
        "e": "AQAB",
        "n": _encoded(bytes.fromhex(shown.partition("=")[2])),
    }
    issuer = {"url": "bench", "audience": "aviary", "keys": [public]}
    return Issued(f"{message}.{_encoded(signature)}", json.dumps(issuer))
