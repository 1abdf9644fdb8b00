"""Tests of the Python client alone. They import it from the checkout."""

import re
import subprocess
import sys

import pytest
from harness.aviary import ROOT, environment

sys.path.insert(0, str(ROOT / "clients/python"))


@pytest.fixture(scope="module")
def url(make_shared_ensemble):
    return f"http://127.0.0.1:{make_shared_ensemble(['aviary']).wait_sessions()[1].seat.http}"


@pytest.fixture
def client(url):
    from aviary import Aviary

    with Aviary(url, timeout=60) as made:
        yield made


@pytest.fixture
def path(request):
    return "/" + re.sub(r"\W", "_", request.node.name)


@pytest.fixture
def run(url, path):
    """Runs a program, which must end well and print no error. Its node has a name to resolve."""

    def run(code: str) -> None:
        variables = environment() | {"PYTHONPATH": str(ROOT / "clients/python")}
        variables["AVIARY_ENDPOINTS"] = url.replace("127.0.0.1", "localhost")
        command = [sys.executable, "-Wignore::DeprecationWarning", "-c", f"path = {path!r}\n{code}"]
        ended = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=60)
        assert (ended.returncode, ended.stderr) == (0, ""), ended.stderr

    return run
