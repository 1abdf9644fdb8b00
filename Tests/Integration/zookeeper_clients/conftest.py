"""Ensembles whose nodes serve ZooKeeper's clients."""

import itertools

import pytest
from harness.zookeeper import SUPER_DIGEST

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
