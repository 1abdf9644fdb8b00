"""The guides' steps through the proxy, with only the address changed."""

import dataclasses
import os
import re

import pytest
from harness import aviary, documents
from harness.client import znode


def through(proxy, page):
    def readdressed(block):
        text = re.sub(r"http://127\.0\.0\.1:(718[\w$]+|\$\(\(.*?\)\))", proxy.url, block.text)
        # A write with a key has more operations in its cursor.
        text = re.sub(r"(?<=[0-9a-f]{16}\.)\d+(?=\.[0-9a-f]{8})", "…", text)
        return dataclasses.replace(block, text=text)

    return [readdressed(block) for block in documents.blocks(page, language="console")]


@pytest.mark.parametrize(
    "page",
    [
        pytest.param("docs/guides/start.md"),
        pytest.param("docs/guides/watches.md", marks=pytest.mark.long),
        pytest.param("docs/guides/locks.md", marks=pytest.mark.long),
        pytest.param("docs/reference/http/events.md", marks=pytest.mark.long),
    ],
)
def test_a_page_gives_its_results(ensemble, proxy, tmp_path, monkeypatch, page):
    for name, value in ensemble.login_variables.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setenv("PATH", f"{aviary.binary().parent}:{os.environ['PATH']}")
    documents.run(None, through(proxy, page), tmp_path)
    for name in ensemble.run("ls", "/").split():
        if name not in ("aviary", "zookeeper"):
            proxy.http.delete(znode(f"/{name}", recursive=True))


def test_the_guide_of_the_proxy(proxy, tmp_path):
    documents.run(None, through(proxy, "docs/guides/proxy.md"), tmp_path)
