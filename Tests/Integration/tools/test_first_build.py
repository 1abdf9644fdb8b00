"""What `make` says on a machine without the right Swift."""

import shutil
import subprocess

import pytest
from harness.aviary import ROOT


def run_with(swift, folder, *command):
    """Runs a command with a PATH that has only a few tools, and this script as `swift`."""
    for tool in ("bash", "dirname", "make", "sed", "sort"):
        (folder / tool).symlink_to(shutil.which(tool))
    if swift:
        (folder / "swift").write_text(f"#!/bin/sh\n{swift}\n")
        (folder / "swift").chmod(0o755)
    return subprocess.run(
        command, cwd=ROOT, env={"PATH": str(folder)}, capture_output=True, text=True
    )


@pytest.mark.parametrize("target", ["run", "test", "install"])
@pytest.mark.parametrize(
    ("swift", "cause"),
    [
        (None, "no `swift` on your PATH"),
        ("echo 'Swift version 5.10.1 (swift-5.10.1-RELEASE)'", "is version 5.10.1"),
        ("echo python-swiftclient 4.1.0", "says: python-swiftclient"),
        ("echo libncurses is missing >&2; exit 127", "says: libncurses is missing"),
    ],
)
def test_make_says_what_to_install(tmp_path, target, swift, cause):
    ended = run_with(swift, tmp_path, "make", target)
    assert ended.returncode != 0
    assert cause in ended.stderr and "swift.org/install" in ended.stderr


@pytest.mark.parametrize("version", ["6.3", "6.3.1", "6.10-dev", "7.0"])
def test_a_newer_swift_is_accepted(tmp_path, version):
    ended = run_with(f"echo Swift version {version}", tmp_path, "scripts/require-swift")
    assert (ended.returncode, ended.stderr) == (0, "")
