"""Ensembles whose nodes serve ZooKeeper's clients."""

import itertools
import subprocess
from pathlib import Path

import pytest
from harness.zookeeper import SUPER_DIGEST, java_command

SETTINGS = {
    "4lw.commands.whitelist": "*",
    "maxClientCnxns": 0,
    "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
}

_numbers = itertools.count()


def _start(make, kinds=("aviary",) * 3, settings=None, start=True, **options):
    return make(kinds, SETTINGS | (settings or {}), start=start, client_ports=True, **options)


@pytest.fixture
def make_served(make_ensemble):
    return lambda *arguments, **options: _start(make_ensemble, *arguments, **options)


@pytest.fixture
def make_mixed(make_served, java):
    """Member 1 is ZooKeeper, and follows."""

    def make(settings=None, java_options=()):
        ensemble = make_served(["java", "aviary", "aviary"], settings, start=False)
        ensemble[1].process.command[1:1] = java_options
        for node in ensemble.aviaries:
            (node.data / "initialize").touch()
        if ensemble.start().wait_ready().leader() is ensemble[1]:
            ensemble[1].stop()
            ensemble.wait_ready().start(1).wait_ready()
        return ensemble

    return make


@pytest.fixture(scope="module")
def shared(make_shared_ensemble):
    """Three nodes for all tests of a file."""
    return _start(make_shared_ensemble).wait_sessions()


@pytest.fixture
def base(shared):
    """A znode for one test. All nodes have it."""
    path = shared[1].connect().create(f"/test-{next(_numbers)}")
    shared.wait_equal()
    return path


@pytest.fixture(scope="module")
def curator(java):
    """A function that gives a command to programs/Obey.java, and returns the answer."""
    jars = ["guava.jar", *(f"curator-{part}.jar" for part in ("client", "framework", "recipes"))]
    quiet = {"org.slf4j.simpleLogger.defaultLogLevel": "off"}
    start = java_command(Path(__file__).parent / "programs/Obey.java", jars=jars, properties=quiet)
    with subprocess.Popen(start, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as child:

        def ask(command, member, path):
            print(command, member.seat.client, path, file=child.stdin, flush=True)
            answer = child.stdout.readline()
            assert answer, "Curator's program has ended"
            return answer.strip()

        yield ask
        child.kill()
