"""scripts/check-layers finds imports that point upward, and its own stale lists."""

import shutil
import subprocess

import pytest
from harness.aviary import ROOT


@pytest.fixture
def sources(tmp_path):
    """The real groups and targets, without their files."""
    for target in ROOT.glob("Sources/*/*/"):
        (tmp_path / target.relative_to(ROOT)).mkdir(parents=True)
    shutil.copy(ROOT / "Sources/README.md", tmp_path / "Sources")
    return tmp_path / "Sources"


def findings(sources):
    command = [ROOT / "scripts/check-layers", sources.parent]
    ended = subprocess.run(command, capture_output=True, text=True)
    assert ended.returncode == bool(ended.stderr)
    return ended.stderr


def test_the_own_group_and_earlier_ones_may_be_imported(sources):
    (sources / "Member/Node/A.swift").write_text("import Dispatch\nimport Monitoring\nimport Zab\n")
    assert findings(sources) == ""


@pytest.mark.parametrize(
    "line",
    ["import Node  // why", "package import Node", "@_exported import Node", "import enum Node.A"],
)
def test_an_import_of_a_later_group(sources, line):
    (sources / "Rules/Routes/A.swift").write_text(f"import Jute\n{line}\n")
    assert "Routes/A.swift imports Node, of the later group Member" in findings(sources)


@pytest.mark.parametrize("line", ["import Foundation", "let now = ContinuousClock.now", "Task {}"])
def test_threads_and_clocks_in_simulated_code(sources, line):
    (sources / "Consensus/Zab/A.swift").write_text(line)
    assert "which the simulation cannot run" in findings(sources)


@pytest.mark.parametrize("folder", ["Consensus/Zab", "Network"])
def test_a_folder_that_is_named_but_missing(sources, folder):
    shutil.rmtree(sources / folder)
    assert f"Sources/{folder} is missing" in findings(sources)


def test_a_folder_that_has_no_place_in_the_order(sources):
    (sources / "Extras").mkdir()
    assert "Sources/Extras is not in Sources/README.md" in findings(sources)
