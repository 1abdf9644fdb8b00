"""Runs the commands of the pages about recovery and members, with separate nodes."""

import os
import re
import subprocess

import pytest
from harness import documents
from harness.aviary import binary, environment
from harness.ports import free_port

REPLACING = "Tests/Integration/recovery/replacing_a_machine.md"


class Ports:
    """What stands for the ports of the page."""

    def __init__(self, first):
        self.first = first

    def __getitem__(self, number):
        return type("Member", (), {"seat": type("Seat", (), {"http": self.first + number - 1})})


def _four_in_a_row():
    """The first of four neighbouring ports that are free now."""
    while True:
        first = free_port()
        taken = [port for port in range(first + 1, first + 4) if not _is_free(port)]
        if not taken:
            return first


def _is_free(port):
    import socket

    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        return True


@pytest.mark.parametrize(
    "page",
    [
        "Tests/Integration/recovery/open_nodes.md",
        REPLACING,
        "Tests/Integration/recovery/static_members.md",
    ],
)
def test_the_commands_of_a_page(page, tmp_path):
    http, quorum, election = (_four_in_a_row() for _ in range(3))
    folder = tmp_path / "bin"
    folder.mkdir()
    (folder / "aviary").symlink_to(binary())
    shown = documents.blocks(page, language="console")
    replaced = {
        "aviary local --nodes 3": f"aviary local --nodes 3 --http-port {http} "
        f"--quorum-port {quorum} --election-port {election}",
        "127.0.0.1:718$1/": f"127.0.0.1:$(({http} + $1 - 1))/",
    }
    if page == REPLACING:
        replaced |= {
            "127.0.0.1:2891:3891": f"127.0.0.1:{quorum + 3}:{election + 3}",
            "--http-port 7184": f"--http-port {http + 3}",
            "join 127.0.0.1:7181": f"join 127.0.0.1:{http}",
            "--endpoints 127.0.0.1:7181": f"--endpoints 127.0.0.1:{http}",
            **{f"  {2888 + n}         {3888 + n}": "  …" for n in (0, 1, 3)},
        }
    for old, new in replaced.items():
        assert any(old in block.text for block in shown), old
        for block in shown:
            block.text = block.text.replace(old, new)
    work = tmp_path / "work"
    work.mkdir()
    before = os.environ.copy()
    os.environ.clear()
    os.environ.update(environment(), PATH=f"{folder}:{before['PATH']}")
    try:
        documents.run(Ports(http), shown, work, timeout=240)
    finally:
        os.environ.clear()
        os.environ.update(before)
        for pid in work.glob("*-demo/pid?"):
            number = pid.read_text().strip()
            if re.fullmatch(r"[0-9]+", number) and _is_ours(number):
                subprocess.run(["kill", "-9", number], check=False)


def _is_ours(pid):
    try:
        with open(f"/proc/{pid}/cmdline", "rb") as file:
            return b"aviary" in file.read()
    except OSError:
        return False
