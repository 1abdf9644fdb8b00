import contextlib
import os

import pytest
from harness.networked import ManagedEnsemble


@pytest.fixture(params=range(int(os.environ.get("AVIARY_RUNS", "1"))))
def run_number():
    """Each run is a test of its own, which must pass."""


@pytest.fixture
def managed(make_networked_ensemble, tmp_path):
    """An ensemble that `init` and `join` can found, if this machine can make networks."""
    with contextlib.closing(ManagedEnsemble(tmp_path)) as ensemble:
        yield ensemble
        assert not ensemble.differences()
