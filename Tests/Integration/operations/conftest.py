import contextlib
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.machine import SYSTEMD, booted
from harness.managed import Node
from harness.recommended import RecommendedEnsemble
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


@pytest.fixture
def nodes(tmp_path):
    made = [Node(tmp_path / name) for name in "abcd"]
    yield made
    for node in made:
        if node.process.alive:
            node.process.kill()
        if node.folder.with_suffix(".log").exists():
            print(node.process.tail(15))


@pytest.fixture
def founded(nodes):
    nodes[0].run("init", *nodes[0].place, "--name", "prod", "--aliases", "lb.example.org")
    nodes[0].start().run("set", "/kept", "one")
    return nodes


@pytest.fixture
def three(founded):
    a, b, c, _ = founded
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: node.run("join", a.invitation(), *node.place), (b, c)))
    b.start()
    c.start().wait_for_voters(1, 2, 3)
    return founded


@pytest.fixture
def recommended(nodes, tmp_path):
    """The ensemble for tests of commands: three managed members, and an administrator's login."""
    return RecommendedEnsemble(nodes[:3], tmp_path / "alice").found()
