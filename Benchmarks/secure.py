"""Aviary, etcd and Consul with TLS everywhere. Members check each other's certificates."""

import functools
import ssl
import urllib.request
from pathlib import Path
from typing import Any

from consul import Consul
from cost.deployment import CLIENT_FIELDS, HOST, make_certificates, secure_settings
from systems import AVIARY, Aviary, Etcd, free_ports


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

    def __init__(self, folder: Path, *more: str, prefix: tuple[str, ...] = ()) -> None:
        settings = [*secure_settings(certificates(folder.parent)), *more]
        super().__init__(folder, prefix, settings=settings)


class SecureEtcd(Etcd):
    """gRPC has a port of its own, as etcd advises. `servers` are the ports for HTTP."""

    scheme = "https"

    def __init__(self, folder: Path, prefix: tuple[str, ...] = ()) -> None:
        self.certificates = certificates(folder.parent)
        super().__init__(folder, prefix)

    def configure(self) -> list[list[str]]:
        # With --trusted-ca-file, etcd would require certificates from clients.
        options = [
            f"--{name}-file={self.certificates}/{HOST}.pem"
            for name in ("cert", "key", "peer-cert", "peer-key")
        ]
        options += [f"--peer-trusted-ca-file={self.certificates}/ca.pem", "--peer-client-cert-auth"]
        commands = super().configure()
        grpc_servers = self.servers
        self.servers = [f"{HOST}:{port}" for port in free_ports(len(commands))]
        self.grpc_servers = dict(zip(self.servers, grpc_servers, strict=True))
        return [
            [str(word).replace("http://", "https://") for word in command]
            + [*options, f"--listen-client-http-urls=https://{server}"]
            for command, server in zip(commands, self.servers, strict=True)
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
