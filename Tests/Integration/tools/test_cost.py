"""The verdicts of `make cost`."""

import importlib
import subprocess
import sys

import pytest
from harness.aviary import ROOT

ROW = {"instructions": 50_000, "allocations": 20, "system calls": 0}


@pytest.fixture
def judge(monkeypatch):
    monkeypatch.syspath_prepend(ROOT)
    meter = importlib.import_module("Benchmarks.cost.__main__")
    baseline = meter.Figures({"swift": "6.3"}, {"get": ROW})

    def run(change, swift="6.3", name="get"):
        meter.judge(baseline, meter.Figures({"swift": swift}, {name: ROW | change}))

    return run


@pytest.mark.parametrize(
    ("column", "accepted", "refused"),
    [("instructions", 52_499, 52_500), ("allocations", 1, 21), ("system calls", 0.02, 1)],
)
def test_it_fails_at_five_percent(judge, column, accepted, refused):
    judge({column: accepted})
    with pytest.raises(SystemExit, match=f"get: .* {column} instead of"):
        judge({column: refused})


def test_a_new_row_needs_a_baseline(judge):
    with pytest.raises(SystemExit, match="new: the baseline lacks this row"):
        judge({}, name="new")


def test_another_toolchain_is_not_judged(judge, capsys):
    judge({"instructions": 99_000}, swift="7.0")
    assert "swift is 7.0, not 6.3" in capsys.readouterr().out


def test_without_valgrind_it_only_says_so(tmp_path):
    command = [sys.executable, "-m", "Benchmarks.cost", "aviary"]
    output = subprocess.check_output(command, cwd=ROOT, env={"PATH": str(tmp_path)}, text=True)
    assert output.startswith("Not measured: ")
