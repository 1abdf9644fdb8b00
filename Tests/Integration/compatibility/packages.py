"""Debian packages that each release's own scripts make, and a machine that installs them."""

import contextlib
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import CANNOT
from harness.aviary import ROOT
from harness.machine import SYSTEMD, Machine, booted
from harness.waiting import eventually

# The commit of each release that has a package, by version.
COMMITS = {
    "0.2.0": "2af00509",
    "0.3.0": "4cecbe40",
    "0.4.0": "e01a2121",
    "0.5.0": "38845cf0",
    "0.6.0": "146a9b74",
    "0.7.0": "7995897a",
    "0.8.0": "97195da0",
    "0.9.0": "635a8de6",
}
CONFIGURATION = "/etc/aviary/aviary.cfg"


def make_todays(executable: Path, folder: Path) -> None:
    _run(ROOT / "scripts/package", "--fast", executable, folder)


def make_earlier(version: str, executable: Path, folder: Path) -> None:
    """Packs any executable with the scripts of this release, and under its version."""
    commit = COMMITS[version]
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", commit], check=False).returncode != 0:
        pytest.skip(f"{CANNOT} make the package of {version}: Git's history lacks {commit}")
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        _run("git", "-C", ROOT, "archive", "--output", work / "sources.tar", commit)
        _run("tar", "-xf", work / "sources.tar", "-C", work)
        script = work / "scripts/package"
        asking = 'version=$("$executable" --version)'
        assert asking in script.read_text()
        script.write_text(script.read_text().replace(asking, f"version={version}"))
        _run(script, "--fast", executable, folder)


@contextlib.contextmanager
def opened(folder: Path, packages: Path) -> Iterator[Machine]:
    """A machine without a terminal, whose dpkg has no answers to its own questions."""
    with booted(folder, packages, SYSTEMD) as machine:
        eventually(lambda: machine.run("systemctl is-active systemd-journald"), "systemd runs")
        forced = machine.run("dpkg --force-help").partition("Currently enabled options:")[2]
        assert forced and "conf" not in forced
        machine.run("ip address add 10.7.0.1/32 dev lo; echo 10.7.0.1 a.example.org >>/etc/hosts")
        try:
            yield machine
        finally:
            print(machine.run("journalctl -q -u aviary -n 30"))


def install(machine: Machine, name: str) -> None:
    """Installs the package in this subfolder of the packages."""
    machine.run(f"apt-get install -y -qq --reinstall /shared/{name}/aviary_*.deb")
    assert machine.run("dpkg-query -W -f '${Status}' aviary") == "install ok installed"


def make_member(machine: Machine) -> bytes:
    """Runs `init`, edits the configuration as an operator would, and returns it."""
    machine.run(f"""
        aviary init --address a.example.org
        aviary set /kept yes
        echo backup.keep=5 >>{CONFIGURATION}
    """)
    return machine.path(CONFIGURATION).read_bytes()


def check_member(machine: Machine, configuration: bytes) -> None:
    """The member of `make_member` has its file, and serves its data with TLS."""
    assert machine.path(CONFIGURATION).read_bytes() == configuration
    read = """
        curl -fsS --cacert /etc/aviary/ca.pem https://a.example.org:7181/v1/znodes/kept?raw \\
            -H "Authorization: Bearer $(cat /var/lib/aviary/admin-token)"
    """
    assert eventually(lambda: machine.run(read), "the member serves", pause=0.2) == "yes"
    # An executable that was replaced under its process has another name.
    running = machine.run("readlink /proc/$(systemctl show --value -p MainPID aviary)/exe")
    assert running == "/usr/bin/aviary"


def check_purge(machine: Machine) -> None:
    """A purge removes the configuration, and dpkg's copies of it."""
    machine.run("apt-get purge -y -qq aviary")
    assert machine.run("find /etc -name 'aviary.cfg*'") == ""


def _run(*command: str | Path) -> None:
    subprocess.run(command, check=True)
