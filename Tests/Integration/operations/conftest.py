import contextlib
import subprocess

import pytest
from harness import aviary
from harness.machine import SYSTEMD, booted
from harness.waiting import eventually

from .machines import wait_for_status


@pytest.fixture
def machines(tmp_path):
    """The machines a to d, each with the package. Only a runs a single node."""
    packages = tmp_path / "packages"
    subprocess.run(
        [aviary.ROOT / "scripts/package", "--fast", aviary.binary(), packages], check=True
    )
    with contextlib.ExitStack() as stack:
        switch = stack.enter_context(booted(tmp_path, packages))
        switch.run("ip link add bridge up type bridge")
        made = [stack.enter_context(booted(tmp_path, packages, SYSTEMD)) for _ in range(4)]
        for number, machine in enumerate(made, 1):
            machine.connect(switch, number)
            eventually(lambda m=machine: m.run("systemctl is-active systemd-journald"), "it runs")
            machine.run("""
                printf '10.7.0.%s %s.example.org\\n' 1 a 2 b 3 c 4 d 1 aviary 3 renamed >>/etc/hosts
                dpkg --install /shared/aviary_*.deb
            """)
        made[0].run("systemctl enable --now aviary")
        wait_for_status(made[0], "Node 1 leads")
        yield made
        for machine in made:
            print(machine.run("journalctl -q -u aviary -n 30"))
