"""A real nginx in front of a node."""

import contextlib
import os
import shutil
import socket
from types import SimpleNamespace

import pytest

from .client import Client
from .ports import free_port
from .processes import Process
from .waiting import eventually


class Proxy:
    """Can be given to `Held` and `Stream` in the place of a member."""

    def __init__(self, port):
        self.seat = SimpleNamespace(http=port)

    def client(self, **options):
        return Client(self.seat.http, **options)


@contextlib.contextmanager
def nginx(folder, location, upstream=""):
    """Runs nginx on loopback with one `location` block. All its files are in a new folder."""
    program = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
    if program is None:
        pytest.skip("nginx is not installed")
    folder.mkdir()
    port = free_port()
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    temporary = " ".join(f"{kind}_temp_path {kind};" for kind in kinds)
    # It is a single process, so no worker is left when it is killed.
    (folder / "nginx.conf").write_text(
        "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}\n"
        f"http {{ access_log off; {temporary} {upstream}\n"
        f"server {{ listen 127.0.0.1:{port};\n{location}\n}} }}\n"
    )
    command = [program, "-p", folder, "-c", "nginx.conf"]
    process = Process("nginx", command, folder / "log").start()
    try:
        eventually(lambda: _accepts(port), "nginx listens")
        yield Proxy(port)
    finally:
        process.kill()
        print(process.tail())


def _accepts(port):
    with socket.create_connection(("127.0.0.1", port), timeout=2):
        return True
