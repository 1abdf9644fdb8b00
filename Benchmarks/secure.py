"""Aviary, etcd and Consul with TLS everywhere. Members check each other's certificates."""

import functools
import ssl
import urllib.request
from pathlib import Path
from typing import Any

from consul import Consul
from cost.deployment import CLIENT_FIELDS, HOST, make_certificates, secure_settings
from systems import AVIARY, Aviary, Etcd


class TokenHandler(urllib.request.BaseHandler):
    def https_request(self, request: urllib.request.Request) -> urllib.request.Request:
        # Consul ignores a token, but etcd, at /v3, does not.
        if not request.selector.startswith("/v3/"):
            request.add_header("Authorization", CLIENT_FIELDS["Authorization"])
        return request


@functools.cache
def certificates(parent: Path) -> Path:
    """The folder with the certificates of a run. Makes `systems.http` use them, and the token."""
    folder = parent / "certificates"
    make_certificates(AVIARY, folder)
    context = ssl.create_default_context(cafile=folder / "ca.pem")
    https = urllib.request.HTTPSHandler(context=context)
    urllib.request.install_opener(urllib.request.build_opener(https, TokenHandler))
    return folder


class SecureAviary(Aviary):
    scheme = "https"

    def __init__(self, folder: Path, *more: str) -> None:
        super().__init__(folder, settings=[*secure_settings(certificates(folder.parent)), *more])


class SecureEtcd(Etcd):
    scheme = "https"

    def __init__(self, folder: Path) -> None:
        self.certificates = certificates(folder.parent)
        super().__init__(folder)

    def configure(self) -> list[list[str]]:
        # With --trusted-ca-file, etcd would require certificates from clients.
        options = [
            f"--{name}-file={self.certificates}/{HOST}.pem"
            for name in ("cert", "key", "peer-cert", "peer-key")
        ]
        options += [f"--peer-trusted-ca-file={self.certificates}/ca.pem", "--peer-client-cert-auth"]
        return [
            [str(word).replace("http://", "https://") for word in command] + options
            for command in super().configure()
        ]


class SecureConsul(Consul):
    scheme = "https"

    def __init__(self, folder: Path) -> None:
        self.certificates = certificates(folder.parent)
        super().__init__(folder)

    def more_settings(self) -> dict[str, Any]:
        return {
            "ca_file": f"{self.certificates}/ca.pem",
            "cert_file": f"{self.certificates}/{HOST}.pem",
            "key_file": f"{self.certificates}/{HOST}.pem",
            "verify_incoming_rpc": True,
            "verify_outgoing": True,
        }
