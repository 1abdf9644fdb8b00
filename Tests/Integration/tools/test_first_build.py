"""What `make` says on a machine without the right Swift, Python or system."""

import os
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


@pytest.mark.parametrize(
    ("system", "is_old"),
    [("debian 11", True), ("ubuntu 22.04", True), ("debian 12", False), ("ubuntu 26.04", False)]
    + [("debian ", False), ("fedora 9", False)],
)
def test_an_older_system_gets_one_line(tmp_path, system, is_old):
    (tmp_path / "release").write_text('ID={}\nVERSION_ID="{}"\n'.format(*system.split(" ")))
    ended = run_with(None, tmp_path, "scripts/check-system", tmp_path / "release")
    assert ended.returncode == 0
    assert [system.title() in line for line in ended.stderr.splitlines()] == [True] * is_old


def test_an_older_python_is_named_before_the_build(tmp_path):
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    (tmp_path / "Tests").symlink_to(ROOT / "Tests")
    for name in ("Makefile", "Package.swift"):
        shutil.copy(ROOT / name, tmp_path)
    (tmp_path / "python3").write_text("#!/bin/sh\n[ $1 != --version ] || echo Python 3.10.12\n")
    (tmp_path / "python3").chmod(0o755)
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    ended = subprocess.run(
        ["make", "test"], cwd=tmp_path, env=variables, capture_output=True, text=True
    )
    assert ended.returncode != 0 and not (tmp_path / ".build").exists()
    assert ended.stderr.splitlines()[0].endswith("python3 is Python 3.10.12.")
