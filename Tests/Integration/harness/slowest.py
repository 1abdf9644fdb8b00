"""A plugin of pytest, which lists the files that took longest."""

from collections import Counter

_SHOWN = 20
_seconds = Counter()


def pytest_runtest_logreport(report):
    _seconds[report.nodeid.partition("::")[0]] += report.duration


def pytest_terminal_summary(terminalreporter):
    if len(_seconds) > _SHOWN:
        terminalreporter.section(f"the slowest files, of {_seconds.total():.0f} s in all workers")
        for file, seconds in _seconds.most_common(_SHOWN):
            terminalreporter.line(f"{seconds:5.0f} s  {file}")
