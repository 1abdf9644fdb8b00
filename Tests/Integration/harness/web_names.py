"""Members' web names, with a certificate of a public CA."""

import pytest

from . import tls

NAMES = "subjectAltName=DNS:*.web.example.org"


@pytest.fixture
def public(tmp_path):
    authority = tls.Authority(tmp_path / "public")
    authority.issue("web", NAMES)
    return authority


def add_certificate(node, public, name):
    with (node.folder / "aviary.cfg").open("a") as file:
        file.write(f"http.web.hosts={name}\nhttp.web.certificate={public.folder}/web.crt\n")
        file.write(f"http.web.key={public.folder}/web.key\n")


def web_name(node):
    return f"{node.folder.name}.web.example.org"
