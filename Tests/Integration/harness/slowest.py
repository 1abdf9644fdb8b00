"""A plugin of pytest, which lists the files that took the most CPU time."""

import gc
import os
from collections import Counter

import pytest

_SHOWN = 20
_seconds = Counter()
_cpu_seconds = Counter()
_cpu_at_start = pytest.StashKey[float]()


def _cpu():
    """That of this worker, and of the processes that it has waited for."""
    return sum(os.times()[:4])


def pytest_collection_finish():
    # Otherwise each full collection of garbage would walk through all collected tests.
    gc.freeze()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    item.stash[_cpu_at_start] = _cpu()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if call.when == "teardown":
        report.cpu_seconds = _cpu() - item.stash.get(_cpu_at_start, _cpu())
    return report


def pytest_runtest_logreport(report):
    file = report.nodeid.partition("::")[0]
    _seconds[file] += report.duration
    _cpu_seconds[file] += getattr(report, "cpu_seconds", 0)


def pytest_terminal_summary(terminalreporter):
    if len(_seconds) > _SHOWN:
        terminalreporter.section(f"the costliest files, of {_cpu_seconds.total():.0f} s of CPU")
        for file, cpu in _cpu_seconds.most_common(_SHOWN):
            terminalreporter.line(f"{_seconds[file]:5.0f} s (CPU {cpu:4.0f} s)  {file}")
