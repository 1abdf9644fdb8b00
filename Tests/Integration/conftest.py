"""Fixtures: ensembles that end with their test, and their logs when it failed."""

import functools
import os
import random
import shutil
from pathlib import Path

import pytest
from harness import CANNOT, aviary, zookeeper
from harness.ensemble import Ensemble
from harness.faults.networks import NetworkedEnsemble, why_no_networks
from harness.libraries import compile_library
from harness.processes import kill_all, take_faults
from harness.seed import SEED

pytest_plugins = ["harness.recommended", "harness.busy", "harness.slowest"]

_failed = pytest.StashKey[bool]()


def pytest_report_header():
    return f"AVIARY_SEED={SEED} AVIARY_BINARY={aviary.chosen_binary()}"


def pytest_runtest_setup(item):
    """A test makes the same choices whichever tests have run before it."""
    random.seed(f"{SEED} {item.nodeid}")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if report.skipped and os.environ.get("AVIARY_REQUIRE_ALL") and CANNOT not in str(report.longrepr):
        report.outcome = "failed"
        report.longrepr = f"skipped, although AVIARY_REQUIRE_ALL is set: {report.longrepr}"
    if report.failed:
        for node in item.listchain():
            node.stash[_failed] = True
    return report


@pytest.fixture(autouse=True)
def _no_process_fails():
    """Every test finds crashes, whatever it is about."""
    yield
    faults = take_faults()
    assert not faults, "\n".join(faults)


def pytest_sessionfinish(session):
    left = kill_all()
    if left:
        print(f"\nkilled at the end, although their tests should have: {', '.join(left)}")


def _ensembles(request, folder):
    """A maker of ensembles which end, and tell of themselves, with the fixture's scope."""
    made = []

    def make(
        kinds=("aviary",) * 3,
        settings=None,
        observers=(),
        start=True,
        networked=False,
        named=False,
        client_ports=False,
    ):
        own = folder / f"ensemble{len(made)}"
        if networked:
            ensemble = NetworkedEnsemble(own, len(kinds), settings, named)
        else:
            ensemble = Ensemble(own, list(kinds), settings, observers, client_ports)
        made.append(ensemble)
        if start:
            ensemble.start().wait_ready()
            if not ensemble.javas:
                ensemble.wait_announced()
        return ensemble

    yield make
    differences = {}
    for ensemble in made:
        differences.update(ensemble.differences())
        ensemble.close()
        if request.node.stash.get(_failed, False) or differences:
            print(ensemble.tails())
    assert not differences, f"nodes have different states: {differences}"


@pytest.fixture
def make_ensemble(request, tmp_path):
    yield from _ensembles(request, tmp_path)


@pytest.fixture
def make_networked_ensemble(make_ensemble):
    """As `make_ensemble`, with a network between the members that can be broken."""
    reason = why_no_networks()
    if reason:
        pytest.skip(f"{CANNOT} make networks: {reason}")
    return functools.partial(make_ensemble, networked=True)


@pytest.fixture(scope="module")
def browser():
    """Chromium, for which the name remote.test means loopback."""
    # Not at the top, because `make test` does not install it.
    from playwright.sync_api import sync_playwright

    # The headless shell is Chromium without its windows, which take half of the browser's time.
    names = ["chromium-headless-shell", "chromium", "google-chrome"]
    executable = next(filter(None, map(shutil.which, names)), None)
    if executable is None:
        pytest.skip("neither chromium nor google-chrome is installed")
    arguments = ["--host-resolver-rules=MAP remote.test 127.0.0.1", "--no-proxy-server"]
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=executable, args=arguments)


@pytest.fixture(scope="session")
def faults(tmp_path_factory):
    """The library that makes disks and clocks obey: harness/faults/preload.c."""
    source = Path(__file__).parent / "harness/faults/preload.c"
    return compile_library(source, tmp_path_factory.mktemp("faults") / "faults.so")


@pytest.fixture
def make_faulty_ensemble(make_ensemble, faults):
    """Three members, which obey the files `sync`, `snapshot` and `clock` in their folders."""

    def make(settings, start=True):
        ensemble = make_ensemble(settings=settings, start=False)
        for member in ensemble:
            environment = member.process._env
            environment["LD_PRELOAD"] = str(faults)
            environment["TEST_FAULT_SYNC"] = str(member.folder / "sync")
            environment["TEST_FAULT_SNAPSHOT"] = str(member.folder / "snapshot")
            environment["TEST_FAULT_CLOCK"] = str(member.folder / "clock")
        return ensemble.start().wait_ready().wait_announced() if start else ensemble

    return make


@pytest.fixture(scope="module")
def make_shared_ensemble(request, tmp_path_factory):
    yield from _ensembles(request, tmp_path_factory.mktemp("shared"))


@pytest.fixture(scope="session")
def java():
    """ZooKeeper is installed."""
    absent = zookeeper.missing()
    if absent:
        pytest.skip(f"Apache ZooKeeper is not installed (no {', '.join(absent)})")
