import contextlib

import pytest
from harness.busy import BusyEnsemble
from harness.proxy import RunningProxy


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    """Three members from `init` and `join`, and the login of alice."""
    with contextlib.closing(BusyEnsemble(tmp_path_factory.mktemp("ensemble"))) as made:
        yield made.found(lambda node: node.configure({"preAllocSize": 1024}))


@pytest.fixture
def proxy(ensemble, tmp_path):
    with RunningProxy(tmp_path, ensemble.login_variables) as running:
        yield running
