"""Aviary as it is deployed: the settings of a node with TLS, and what the Python client sends."""

import hashlib
import random
import subprocess
from collections.abc import Mapping
from pathlib import Path

HOST = "127.0.0.1"
TOKEN = "0123456789abcdef" * 4
# The header fields of a first attempt. A write also has an Idempotency-Key, usually of a slot.
CLIENT_FIELDS = {
    "Accept": "*/*",
    "User-Agent": "aviary-client (Python)",
    "Authorization": f"Bearer {TOKEN}",
    "Request-Timeout": "1000ms",
}
GET_QUERY = "?raw=true&consistency=linearizable"
PUT_QUERY = "?parents=true"


def make_certificates(binary: Path, folder: Path) -> None:
    """All members have the same address, so they share one certificate."""
    command = [str(binary), "certificates", str(folder), "--nodes", HOST]
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
    with (folder / "tokens").open("a") as tokens:
        tokens.write(f"bench write {hashlib.sha256(TOKEN.encode()).hexdigest()}\n")


def secure_settings(certificates: Path) -> list[str]:
    """What `aviary certificates` has written about TLS and tokens."""
    wanted = ("http.anonymous", "http.tokens", "http.tls.", "ssl")
    lines = (certificates / f"{HOST}.cfg").read_text().splitlines()
    return [line for line in lines if line.startswith(wanted)]


def message(method: str, target: str, fields: Mapping[str, str], body: bytes = b"") -> bytes:
    lines = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    length = "" if method == "GET" else f"Content-Length: {len(body)}\r\n"
    return f"{method} {target} HTTP/1.1\r\nHost: {HOST}:7181\r\n{lines}{length}\r\n".encode() + body


def document(size: int) -> dict[str, str]:
    """Settings that gzip shortens to about a quarter."""
    chance = random.Random(size)
    return {
        f"setting_{i:05}": f"https://host-{chance.getrandbits(64):016x}.example.org:{8000 + i % 99}"
        for i in range(size)
    }
