"""A CA that stays valid for a century."""

from . import tls


def make_lasting_authority(folder):
    """Writes `ca.pem` and `ca.key`, which can also serve HTTPS on loopback."""
    folder.mkdir(parents=True)
    tls.tool(
        *("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", 36_500),
        *("-subj", "/CN=Test", "-addext", "subjectAltName=IP:127.0.0.1"),
        *("-out", folder / "ca.pem", "-keyout", folder / "ca.key"),
    )
