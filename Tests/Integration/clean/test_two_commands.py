"""Clones the last commit, and runs `make run`, the README's curl lines, and `make test`."""

import contextlib
import os
import shutil
import time

import pytest
from harness import debian, documents
from harness.aviary import ROOT
from harness.processes import Process
from harness.waiting import eventually

from .system import SUITES, System

pytestmark = pytest.mark.clean

READY = "The ensemble is up"


@contextlib.contextmanager
def timed(what):
    start = time.monotonic()
    yield
    print(f"{what}: {time.monotonic() - start:.0f} s")


@pytest.fixture(params=SUITES)
def system(request, tmp_path):
    assert os.geteuid() == 0, "debootstrap needs root"
    system = System(tmp_path / "root")
    system.root.mkdir()
    try:
        with timed(f"installing {request.param}"):
            system.install(request.param)
        yield system
    finally:
        shutil.rmtree(system.root)


def test_the_two_commands(system, tmp_path):
    debian.output("git", "clone", "-q", "--bare", ROOT, system.root / "aviary.git")
    system.run("git clone -q /aviary.git")

    nodes = Process("make run", system.command("cd aviary; make run"), tmp_path / "log").start()
    try:
        with timed("make run"):
            # An open port could be that of another ensemble, which the test must not write to.
            eventually(lambda: READY in nodes.output() or not nodes.alive, "it runs", 3600, 0.2)
        assert nodes.alive
        examples = documents.blocks("README.md", language="console")
        documents.run(None, examples, tmp_path, shell=system.command)
    finally:
        nodes.kill()
        print(nodes.tail())

    with timed("make test"):
        system.run("cd aviary; make test")
    system.run('cd aviary; git status --short; test -z "$(git status --short)"')

    # CI has only one version of Node and of Python.
    system.run("""
        cd aviary; node --version; python3 --version
        python=$(scripts/python basic)
        $python -m pytest -q Tests/Integration/client_contract -k 'javascript or python'
    """)
